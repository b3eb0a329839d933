// Anybody can write a file with a valid checksum.
import { Readable } from "node:stream";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { reportFailure } from "../../../src/cli/exit-codes.ts";
import { writeBolt } from "../../../src/etcd/snapshot/bolt-writer.ts";
import { readSnapshot } from "../../../src/etcd/snapshot/read-snapshot.ts";
import { encodeLease, encodeRevision, encodeVersion } from "../../../src/etcd/snapshot/records.ts";
import { userBuckets } from "../../../src/etcd/snapshot/users.ts";
import { keyFromText } from "../../../src/store/key.ts";
import type { StoreState } from "../../../src/store/store-state.ts";
import { finish } from "../../../src/store/steps.ts";
import { backupBytes } from "../../../src/api/backup-format.ts";
import { BackupReader, readFactsOnly } from "../../../src/backup/files/backup-reader.ts";
import { put as leasedPut, run } from "../../etcd/builders.ts";
import { SynodStore } from "../../etcd/synod-store.ts";
import { bytesOfSnapshot, del, inSession, Machine, put, restore, withKey } from "../../store/helpers.ts";
import { factsOf } from "./facts.ts";
import { requests } from "../../etcd/random-requests.ts";

const REFUSED = expect.objectContaining({ code: "SYNOD_ERR_BAD_BACKUP" });
const [ESCAPE, LAST] = ["\u001b[2J\u009b2J", Number.MAX_SAFE_INTEGER];

const store = new SynodStore();
const sample = Object.assign(new Machine(), { state: store.state });
sample.grant(7n);
store.answer(run(leasedPut("leased", "v", 7n)));
for (const command of [put("a", "1"), put("a", "2", inSession(sample.openSession(), 1)), put("b", "1"), del("b")])
  sample.apply(command);
const [FACTS, STATE] = [factsOf(sample.state), bytesOfSnapshot(sample.state.snapshot())];

function read(changes: object, state: Buffer = STATE): StoreState {
  const reader = new BackupReader();
  for (const part of backupBytes({ ...FACTS, ...changes }, [state])) reader.push(part);
  return reader.finish().state;
}

const ancestor = { cluster: FACTS.cluster, slot: 1, revision: 1 };
const spoiled = (fields: object): object[] => Object.keys(fields).map((name) => ({ ...fields, [name]: ESCAPE }));

it("refuses a backup with nonsense in any field of its header, also if only the header is read", async () => {
  for (const changes of [
    ...spoiled(FACTS),
    ...spoiled(FACTS.origin).map((origin) => ({ origin })),
    ...spoiled(ancestor).map((one) => ({ origin: { ...FACTS.origin, ancestors: [one] } })),
    { [ESCAPE]: 1 },
    { rules: [{ nonsense: 1 }] },
    { rules: [{ token: "t", may: "write", prefix: "" }] },
  ]) {
    expect(() => read(changes), JSON.stringify(changes)).toThrow(REFUSED);
    await expect(readFactsOnly(Readable.from(backupBytes({ ...FACTS, ...changes }, [])))).rejects.toEqual(REFUSED);
  }
});

it.each(["slot", "revision", "checksum", "keys"] as const)(
  "refuses a backup whose header is wrong about its %s",
  (name) => {
    expect(() => read({ [name]: FACTS[name] + 1 })).toThrow(REFUSED);
  },
);

it("prints no control character that an error quotes from a file", () => {
  using write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  reportFailure(new SynodError("SYNOD_ERR_BAD_BACKUP", `one\n${ESCAPE}`));
  expect(write.mock.calls.join()).toMatch(/^\P{Cc}+one\n\P{Cc}+\n$/u);
});

/** Throws unless a new cluster works on this state. */
function use(state: StoreState): void {
  state.beginNewCluster(Date.UTC(2030));
  const machine = Object.assign(new Machine(), { state: restore(bytesOfSnapshot(state.snapshot())) });
  const { revision } = state;
  machine.apply(put("a", "x", withKey("once")));
  machine.apply(put("a", "y", inSession(machine.openSession(), 1)));
  expect([machine.text("a"), machine.state.revision - revision]).toEqual(["y", 2]);
  machine.renew(7n);
  machine.revoke(7n);
  machine.advanceTo(state.logTimeMs + 10 ** 9);
  while (machine.state.reclaim(1_000));
  restore(bytesOfSnapshot(machine.state.snapshot()));
}

function factsIn(bytes: Buffer): object {
  try {
    return factsOf(restore(bytes));
  } catch {
    return {};
  }
}

it.each([0, LAST])("refuses a backup with the number %i anywhere in its state, unless that state works", (number) => {
  use(read({}));
  const faults: string[] = [];
  for (let at = 0; at + 8 <= STATE.length; at++) {
    const bytes = Buffer.from(STATE);
    bytes.writeBigUInt64LE(BigInt(number), at);
    try {
      use(read(factsIn(bytes), bytes));
    } catch (error) {
      if (!REFUSED.asymmetricMatch(error)) faults.push(`${at}: ${String(error)}`);
    }
  }
  expect(faults).toEqual([]);
});

it("accepts the states that real requests leave", async () => {
  const accepted = fc.property(requests, (list) => {
    const source = new SynodStore();
    for (const request of list) source.answer(request);
    expect(read(factsOf(source.state), bytesOfSnapshot(source.state.snapshot())).checksum).toBe(source.state.checksum);
  });
  await fc.assert(accepted, { numRuns: 25 });
});

function imported({ revision = 5, compacted = 5, createRevision = 2, version = 3, ttlMs = 5_000, users = 1, id = 7n }) {
  const record = { value: keyFromText("v"), createRevision, modRevision: revision, version, lease: 7n };
  const { chunks } = finish(
    writeBolt({
      ...userBuckets({ enabled: false, revision: users, users: [], roles: [] }),
      key: () => [encodeVersion({ key: keyFromText("a"), revision, record }, 0)],
      lease: () => [{ ...encodeLease({ id: 7n, ttlMs }), key: encodeLease({ id, ttlMs }).key }],
      meta: () => [{ key: Buffer.from("finishedCompactRev"), value: encodeRevision(compacted) }],
    }),
  );
  const file = Buffer.concat([...chunks]);
  const { keys, leases } = readSnapshot({ size: file.length, read: (at, length) => file.subarray(at, at + length) });
  return keys.finish(leases);
}

it.each([
  { revision: LAST, compacted: LAST },
  { compacted: LAST },
  { createRevision: 0 },
  { version: LAST },
  { ttlMs: LAST - 1_000 },
  { users: LAST },
  { id: 8n },
])("refuses an etcd snapshot with %o", (fields) => {
  expect(() => imported(fields)).toThrow(REFUSED);
});

it("can back up and restore the highest revision that it imports", () => {
  const machine = Object.assign(new Machine(), { state: imported({ compacted: 2 ** 52 }) });
  machine.apply(put("b", "1"));
  use(read(factsOf(machine.state), bytesOfSnapshot(machine.state.snapshot())));
});
