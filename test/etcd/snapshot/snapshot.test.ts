import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { hashKeys } from "../../../src/etcd/snapshot/hash.ts";
import { type EtcdSnapshot, readSnapshot } from "../../../src/etcd/snapshot/read-snapshot.ts";
import { writeSnapshot } from "../../../src/etcd/snapshot/write-snapshot.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { StateRestorer } from "../../../src/engine/state/restorer.ts";
import { STORE, type StoreState } from "../../../src/store/store-state.ts";
import { finish } from "../../../src/store/steps.ts";
import { KeyStore } from "../../../src/store/mvcc/key-store.ts";
import { bytes, compact, del, get, grant, key, put, run } from "../builders.ts";
import { comparable } from "../differences.ts";
import { requests } from "../random-requests.ts";
import { type Request, textOf } from "../requests.ts";
import { SynodStore } from "../synod-store.ts";

function stateAfter(list: readonly Request[]): StoreState {
  const store = new SynodStore();
  for (const request of list) store.answer(request);
  return store.state;
}

const save = (state: StoreState): Buffer => Buffer.concat([...finish(writeSnapshot(state.freezeKeyspace())).chunks]);
const read = (file: Buffer): EtcdSnapshot =>
  readSnapshot({ size: file.length, read: (at, length) => file.subarray(at, at + length) });

/** The state that a member has when it starts on the imported directory. */
function imported(file: Buffer): StoreState {
  const { keys, leases } = read(file);
  const restorer = new StateRestorer(STORE);
  for (const chunk of keys.finish(leases).snapshot().chunks()) restorer.push(chunk);
  return restorer.finish();
}

function contents(state: StoreState): string {
  const { compactRevision } = state;
  return textOf([
    compactRevision,
    [0, compactRevision].map((revision) => state.answer(get(ALL_KEYS, { revision }))),
    comparable({ type: "changes", changes: [...state.changes(compactRevision)] }, compactRevision),
    Array.from(state.freezeKeyspace().leases, ({ id }) => state.answer({ type: "lease", id, keys: true })),
  ]);
}

describe("an etcd snapshot", () => {
  it("keeps keys, revisions, history and leases", async () => {
    const survives = (state: StoreState): void => void expect(contents(imported(save(state)))).toBe(contents(state));
    await fc.assert(
      fc.property(requests, (list) => survives(stateAfter(list))),
      { numRuns: 25 },
    );
  });

  it("keeps a delete at the compacted revision, and invents no previous value for it", () => {
    const state = imported(save(stateAfter([run(put("a")), run(del(key("a"))), compact(3)])));
    expect([...state.changes(3)]).toEqual([{ key: bytes("a"), revision: 3, record: null, previous: null }]);
  });

  it("shows one moment while the store changes and is compacted", () => {
    const store = new KeyStore({ slabWords: 256, revision: 2 ** 36 - 500 });
    let writes = 0;
    const change = (count: number, history: number): void => {
      for (const end = writes + count; writes < end; writes++) {
        const name = bytes(`key ${(writes * 7919) % 701}`);
        if (writes % 5 === 0) store.delete(name);
        else store.put(name, bytes(`value ${writes}`), 0n);
        store.commit();
      }
      store.compact(store.revision - history);
      store.reclaim(Infinity);
    };
    change(1_500, 400);
    const keyspace = { store: store.freeze(), leases: [], auth: { enabled: false, revision: 1, users: [], roles: [] } };
    const hash = finish(hashKeys(keyspace.store, store.revision));

    const steps = writeSnapshot(keyspace);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) change(150, 0);
    const file = Buffer.concat(Array.from(step.value.chunks, (chunk) => (change(150, 0), chunk)));
    expect(file.length).toBe(step.value.size);
    const copy = read(file).keys.store;
    expect([copy.size, finish(hashKeys(copy.freeze(), copy.revision))]).toEqual([keyspace.store.size, hash]);
  });
});

describe("a corrupt etcd snapshot", () => {
  const file = save(stateAfter([grant(7n), run(put("a", "value", 7n)), run(put("b")), run(del(key("b"))), compact(2)]));
  const flipped = (at: number): Buffer => Buffer.from(file).fill((file[at] as number) ^ 0x81, at, at + 1);

  it.each([
    ["it is too short", Buffer.alloc(0)],
    ["it is not a bbolt database", Buffer.alloc(8192)],
    ["its header is corrupt", flipped(33)],
    ["its end is missing", file.subarray(0, 16384)],
    ["its checksum does not match", flipped(file.indexOf("value"))],
  ])("is refused if %s", (reason, corrupt) => {
    expect(() => read(corrupt)).toThrow(
      expect.objectContaining({ code: "SYNOD_ERR_BAD_BACKUP", message: expect.stringContaining(reason) }),
    );
  });

  it("causes only coded errors, even without its checksum", () => {
    const errors = new Set<unknown>();
    for (let at = 0; at < file.length - 32; at++) {
      if (file[at] === 0 && file[at - 3] === 0) continue;
      try {
        read(flipped(at).subarray(0, -32));
      } catch (error) {
        errors.add(error instanceof SynodError ? error.code : error);
      }
    }
    expect([...errors]).toEqual(["SYNOD_ERR_BAD_BACKUP"]);
  });
});

it("refuses a password that would keep a member busy, and a protected store without root", () => {
  const readWith = (name: string, cost: number) => () => {
    const users = [{ name, passwordHash: `$2a$${cost}$${"x".repeat(53)}`, passwordRevision: 2, roles: ["root"] }];
    const keyspace = { ...stateAfter([]).freezeKeyspace(), auth: { enabled: true, revision: 2, users, roles: [] } };
    expect(read(Buffer.concat([...finish(writeSnapshot(keyspace)).chunks])).auth).toEqual(keyspace.auth);
  };
  readWith("root", 14)();
  expect(readWith("root", 15)).toThrow("a cost of at most 14");
  expect(readWith("alice", 10)).toThrow("there is no root user");
});
