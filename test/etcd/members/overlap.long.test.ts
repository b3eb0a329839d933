import { expect, it, vi } from "vitest";
import { memberId } from "../../../src/paxos/ids.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import type { DurableWriter } from "../../../src/engine/storage/interface.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { freeUrl, PATIENCE, start } from "../peer-port/members.ts";
import { add, change, initialMember, joining, list, started } from "./in-process.ts";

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
  const a = await initialMember({ fileSystem });
  for (const name of "12345678")
    await a.service.membership.place({ id: memberId(name.repeat(32)), name, address: `127.0.0.1:${name}` });
  const [own, ...learners] = await list(a);
  fileSystem.syncMs = 200;
  await Promise.all(learners.map(({ ID }) => change(a, "remove", { ID })));
  expect(await list(a)).toEqual([own]);
});

it("an update does not stop halfway when its caller leaves", async () => {
  const fileSystem = new SlowDisk();
  const a = await initialMember({ fileSystem });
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

it("the leader can be removed although its successor has yet to hear from a distant voter", async () => {
  const a = await initialMember();
  const join = async (name: string) => {
    const url = await freeUrl("http");
    await add(a, url);
    return started(await start(url, joining(name, url, a.url)));
  };
  const [near, far] = [await join("near"), await join("far")];
  const member = far.service.member as StoreMember;
  const receive = member.receive.bind(member);
  vi.spyOn(member, "receive").mockImplementation((...given) => void setTimeout(() => receive(...given), 250));
  await a.etcd("kv/put", { key: btoa("key") });
  await change(near, "remove", { ID: (await list(a))[0].ID });
  expect(await list(near)).toMatchObject([{ name: "near" }, { name: "far" }]);
});
