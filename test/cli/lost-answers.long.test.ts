import { afterAll, expect, it, vi } from "vitest";
import { Scratch } from "../harness/program.ts";
import { startApi } from "../server/http/fixture.ts";
import { tcpProxy } from "../support/tcp-proxy.ts";
import { runSynod } from "./run-synod.ts";

const scratch = new Scratch();
afterAll(() => scratch.clean());

const SWAP = {
  if: [{ key: "k/a", value: "2" }],
  then: [{ get: "k/b" }, { put: "k/a", value: "3", returnPrevious: true }, { delete: "k/b" }],
};

const EXPORT = [
  { key: "k/a", value: "3" },
  { key: "k/b", value: "3" },
  { exportedKeys: 2, revision: 1 },
];

/** The command, what it prints, how many revisions it writes, and how many leases it leaves. */
it.each([
  ["kv put k/a 3", /^revision 4\n$/, 1, 1],
  ["kv put k/a 3 --prev-revision 3 --lease a --lock-key k/b --fencing-token 2", /^revision 4\n$/, 1, 1],
  ["kv put k/a 3 --idempotency-key 0123456789abcdef", /^revision 4\n$/, 1, 1],
  ["kv put k/a 3 --ttl 60", /^revision 4\n$/, 1, 2],
  ["kv del k/a", /^revision 4\n$/, 1, 1],
  ["kv del k/ --prefix", /^revision 4 \(deleted 2 keys\)\n$/, 1, 1],
  ["kv txn", /^revision 4 \(succeeded\)\nread 1 of 1 key\nk\/b\t2\nwrote 1 key, which was\t2\ndeleted 1 key\n$/, 1, 1],
  ["kv import --yes", /^Imported 2 keys/m, 1, 1],
  ["kv revert k/ --revision 2 --yes", /2 keys/, 1, 1],
  ["compact", /^deleted the revisions before 3\n$/, 0, 1],
  ["lease grant", /^[0-9a-f]+\n$/, 0, 2],
  ["lease renew a", /^ends in 60 s\n$/, 0, 1],
  ["lease revoke a", /^deleted 0 keys\n$/, 0, 0],
  ["lock job -- echo ran", /^ran\n$/, 2, 1],
])("synod %s acts once, although each write loses its first answer", async (line, printed, revisions, leases) => {
  const { port, service } = await startApi();
  for (const value of ["1", "2"]) service.change(["k/a", "k/b"], value);
  service.execute({ type: "grantLease", id: 0xan, ttlMs: 60_000, nonce: 0, retry: { kind: "none" } });
  const input = JSON.stringify(line.includes("import") ? EXPORT : SWAP);
  const { calls } = vi.spyOn(service, "write").mock;
  const lost = new Set<string>();
  const proxy = await tcpProxy(port, () => {
    const { size } = lost;
    for (const [command] of calls) lost.add(command.join());
    return lost.size > size;
  });
  const directory = line.includes("revert") ? ["--directory", scratch.directory()] : [];
  const { code, output, errors } = await runSynod(proxy.url, [...line.split(" "), ...directory], input);
  expect(code, errors).toBe(0);
  expect(output.toString()).toMatch(printed);
  expect(calls.length).toBeGreaterThan(lost.size);
  expect([service.state.revision, service.state.counts.leases]).toEqual([3 + revisions, leases]);
});

it("says how a repeated transaction has ended, although a compaction has taken what it read", async () => {
  const { url, service } = await startApi();
  service.change(["k/a", "k/b"], "2");
  const swap = () => runSynod(url, ["kv", "txn", "--idempotency-key", "swap"], JSON.stringify(SWAP));
  await swap();
  service.execute({ type: "compact", revision: 3, retry: { kind: "none" } });
  expect((await swap()).errors).toMatch(/^SYNOD_ERR_RESULT_LOST.*\nIt ran the steps in "then". Do not repeat it.\n$/);
});
