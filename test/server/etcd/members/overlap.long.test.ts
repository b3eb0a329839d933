import { expect, it } from "vitest";
import { memberId } from "../../../../src/paxos/ids.ts";
import { NodeFileSystem } from "../../../../src/storage/disk/file-system.ts";
import type { DurableWriter } from "../../../../src/storage/interface.ts";
import { add, change, founder, list } from "./in-process.ts";

class SlowDisk extends NodeFileSystem {
  syncMs = 0;

  override durableWriter(): DurableWriter {
    const writer = super.durableWriter();
    return {
      write: (file, bytes, position, done) =>
        writer.write(file, bytes, position, (...outcome) => void setTimeout(() => done(...outcome), this.syncMs)),
      close: () => writer.close(),
    };
  }
}

it("a change waits for other changes that take longer than an election", async () => {
  const fileSystem = new SlowDisk();
  const a = await founder({ fileSystem });
  for (const name of "12345678")
    await a.service.membership.place({ id: memberId(name.repeat(32)), name, address: `127.0.0.1:${name}` });
  const [own, ...learners] = await list(a);
  fileSystem.syncMs = 100;
  await Promise.all(learners.map(({ ID }) => change(a, "remove", { ID })));
  expect(await list(a)).toEqual([own]);
});

it("rival updates of one member take effect once each", async () => {
  const fileSystem = new SlowDisk();
  const a = await founder({ fileSystem });
  const ID = await add(a, "http://127.0.0.1:1");
  const before = a.service.roster.version;
  const urls = Array.from({ length: 20 }, (_, index) => `http://127.0.0.1:${index + 2}`);
  await Promise.all(urls.map((url) => change(a, "update", { ID, peerURLs: [url] })));
  expect(a.service.roster.version).toBe(before + urls.length);
});
