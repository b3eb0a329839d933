import { expect, it, vi } from "vitest";
import { memberId } from "../../../../src/paxos/ids.ts";
import { NodeFileSystem } from "../../../../src/storage/disk/file-system.ts";
import type { DurableWriter } from "../../../../src/storage/interface.ts";
import { PATIENCE } from "../../peer-port/members.ts";
import { change, founder, list } from "./in-process.ts";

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
  fileSystem.syncMs = 200;
  await Promise.all(learners.map(({ ID }) => change(a, "remove", { ID })));
  expect(await list(a)).toEqual([own]);
});

it("an update does not stop halfway when its caller leaves", async () => {
  const fileSystem = new SlowDisk();
  const a = await founder({ fileSystem });
  const [{ ID }] = await list(a);
  const peerURLs = ["http://127.0.0.1:1"];
  const leaving = new AbortController();
  const write = a.service.write.bind(a.service);
  vi.spyOn(a.service, "write").mockImplementation((...given) => {
    leaving.abort();
    write(...given);
  });
  fileSystem.syncMs = 200;
  const request = { method: "POST", body: JSON.stringify({ ID, peerURLs }), signal: leaving.signal };
  await expect(fetch(`${a.flags["listen-client-urls"]}/v3/cluster/member/update`, request)).rejects.toThrow("abort");
  await expect.poll(() => list(a), PATIENCE).toMatchObject([{ peerURLs }]);
});
