import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import type { LeaseStatus, QueryResult } from "../../../src/store/queries.ts";
import type { LeaseId } from "../../../src/store/records.ts";
import { bytesOfSnapshot, contents, Machine, put, restore } from "../helpers.ts";

const NO_SUCH_LEASE = { type: "refused", code: "SYNOD_ERR_NO_SUCH_LEASE", revision: 0 };

function leaseOf({ state }: Machine, id: LeaseId): { readonly lease: LeaseStatus | null; readonly keys: unknown[] } {
  const { lease, keys } = state.answer({ type: "lease", id, keys: true }) as QueryResult & { readonly type: "lease" };
  return { lease, keys: keys.map((key) => keyToText(key)) };
}

/** Puts keys that belong to a lease, all in one revision. */
function attach(machine: Machine, lease: LeaseId, ...keys: readonly string[]): void {
  machine.run({ then: keys.map((key) => ({ put: key, value: "1", lease })) });
}

/** The keys that were deleted at each revision from `from` on. */
function deletions({ state }: Machine, from: number): Record<number, unknown[]> {
  const byRevision: Record<number, unknown[]> = {};
  for (const { key, revision, record } of state.changes(from))
    if (record === null) (byRevision[revision] ??= []).push(keyToText(key));
  return byRevision;
}

describe("a grant", () => {
  test("creates a lease with its full TTL", () => {
    const machine = new Machine();
    machine.advanceTo(5_000);
    expect(machine.grant(7n, 2_000)).toEqual({ type: "leaseGranted", id: 7n, ttlMs: 2_000, remainingMs: 2_000 });
    expect(machine.state.hasDeadlines).toBe(true);
    expect(machine.state.answer({ type: "leases" })).toEqual({
      type: "leases",
      revision: 1,
      leases: [{ id: 7n, ttlMs: 2_000, remainingMs: 2_000 }],
      more: false,
    });
  });

  test("that is repeated is answered with the time that is left now, and does not renew the lease", () => {
    const machine = new Machine();
    machine.grant(7n, 2_000, 5);
    machine.advanceTo(1_500);
    expect(machine.grant(7n, 2_000, 5)).toEqual({ type: "leaseGranted", id: 7n, ttlMs: 2_000, remainingMs: 500 });
    machine.advanceTo(2_001);
    expect(leaseOf(machine, 7n).lease).toBeNull();
  });

  test("that is repeated after the lease has ended does not bring it back", () => {
    const machine = new Machine();
    machine.grant(7n, 2_000, 5);
    machine.advanceTo(2_001);
    expect(machine.grant(7n, 2_000, 5)).toMatchObject({ type: "refused", code: "SYNOD_ERR_NO_SUCH_LEASE" });
    machine.grant(7n, 2_000, 6);
    expect(machine.grant(7n, 2_000, 5)).toMatchObject({ type: "refused", code: "SYNOD_ERR_NO_SUCH_LEASE" });
  });

  test("with the id of another lease is refused", () => {
    const machine = new Machine();
    machine.grant(7n, 2_000, 5);
    expect(machine.grant(7n, 2_000, 6)).toMatchObject({ type: "refused", code: "SYNOD_ERR_LEASE_EXISTS" });
    expect(machine.grant(-7n, 2_000, 6)).toMatchObject({ type: "leaseGranted", id: -7n });
  });
});

describe("a lease", () => {
  test("ends when log time is later than its end, not a millisecond before", () => {
    const machine = new Machine();
    machine.advanceTo(1_000);
    machine.grant(7n, 2_000);
    attach(machine, 7n, "a");
    machine.advanceTo(3_000);
    expect(leaseOf(machine, 7n)).toEqual({ lease: { id: 7n, ttlMs: 2_000, remainingMs: 0 }, keys: ["a"] });
    expect(machine.advanceTo(3_001)).toEqual({ type: "timeAdvanced" });
    expect(leaseOf(machine, 7n)).toEqual({ lease: null, keys: [] });
    expect([machine.text("a"), machine.state.revision, machine.state.hasDeadlines]).toEqual([null, 3, false]);
  });

  test("does not end by the time of a deposed leader, whose entry follows one of its successor", () => {
    const machine = new Machine();
    const advance = (timeMs: number, round: number): unknown =>
      machine.apply(encodeCommand({ type: "advanceTime", timeMs, ballot: new Uint8Array(23).fill(round) }));
    advance(1_000, 2);
    machine.grant(7n, 300);
    advance(1_900, 1);
    expect(leaseOf(machine, 7n).lease).toMatchObject({ remainingMs: 300 });
    machine.state = restore(bytesOfSnapshot(machine.state.snapshot()));
    advance(1_900, 1);
    expect(leaseOf(machine, 7n).lease).toMatchObject({ remainingMs: 300 });
    advance(1_301, 3);
    expect(leaseOf(machine, 7n).lease).toBeNull();
  });

  test("has its full TTL again after a renewal", () => {
    const machine = new Machine();
    machine.grant(7n, 2_000);
    machine.advanceTo(1_999);
    expect(machine.renew(7n)).toEqual({ type: "leaseRenewed", id: 7n, ttlMs: 2_000 });
    machine.advanceTo(3_999);
    expect(leaseOf(machine, 7n).lease).toMatchObject({ remainingMs: 0 });
    machine.advanceTo(4_000);
    expect(machine.renew(7n)).toEqual(NO_SUCH_LEASE);
  });

  test("is renewed or refused on its own when several are renewed together", () => {
    const machine = new Machine();
    machine.grant(7n, 2_000);
    machine.grant(9n, 3_000);
    machine.advanceTo(1_500);
    expect(machine.apply(encodeCommand({ type: "renewLeases", ids: [9n, 8n, 7n] }))).toEqual({
      type: "leasesRenewed",
      results: [
        { type: "leaseRenewed", id: 9n, ttlMs: 3_000 },
        NO_SUCH_LEASE,
        { type: "leaseRenewed", id: 7n, ttlMs: 2_000 },
      ],
    });
    machine.advanceTo(3_500);
    expect([7n, 8n, 9n].map((id) => leaseOf(machine, id).lease?.remainingMs)).toEqual([0, undefined, 1_000]);
  });

  test("deletes its keys in one revision and in byte order when it is revoked", () => {
    const machine = new Machine();
    machine.grant(7n);
    attach(machine, 7n, "c", "a", "b");
    machine.apply(put("other", "1"));
    expect(machine.revoke(7n)).toEqual({ type: "leaseRevoked", revision: 4, deleted: 3 });
    expect(deletions(machine, 3)).toEqual({ 4: ["a", "b", "c"] });
    expect(machine.revoke(7n)).toEqual(NO_SUCH_LEASE);
    expect(machine.text("other")).toBe("1");
  });

  test("without keys takes no revision when it ends", () => {
    const machine = new Machine();
    machine.grant(7n);
    expect(machine.revoke(7n)).toEqual({ type: "leaseRevoked", revision: 1, deleted: 0 });
    machine.grant(8n, 1_000);
    machine.advanceTo(5_000);
    expect([machine.state.hasDeadlines, machine.state.revision]).toEqual([false, 1]);
  });

  test("can be granted again after its end, without its old keys", () => {
    const machine = new Machine();
    machine.grant(7n, 1_000);
    attach(machine, 7n, "a");
    machine.advanceTo(1_001);
    machine.apply(put("a", "2"));
    expect(machine.grant(7n, 1_000, 2)).toMatchObject({ remainingMs: 1_000 });
    expect(leaseOf(machine, 7n).keys).toEqual([]);
    machine.advanceTo(9_000);
    expect(machine.text("a")).toBe("2");
  });
});

describe("the keys of a lease", () => {
  test("move to another lease, or to none, with their next write", () => {
    const machine = new Machine();
    machine.grant(1n);
    machine.grant(2n);
    attach(machine, 1n, "a", "b", "c", "d");
    attach(machine, 2n, "a");
    machine.apply(put("b", "2"));
    machine.run({ then: [{ delete: "c" }] });
    expect([leaseOf(machine, 1n).keys, leaseOf(machine, 2n).keys]).toEqual([["d"], ["a"]]);
    expect(machine.state.get(keyFromText("b"))?.lease).toBe(0n);
    machine.revoke(1n);
    expect([machine.text("a"), machine.text("b"), machine.text("d")]).toEqual(["1", "2", null]);
    machine.revoke(2n);
    expect([machine.text("a"), machine.text("b")]).toEqual([null, "2"]);
  });

  test("are those of exactly this id, also next to ids with similar bytes", () => {
    const machine = new Machine();
    const ids = [1n, 256n, -1n, 2n ** 63n - 1n, -(2n ** 63n)];
    for (const id of ids) {
      machine.grant(id);
      attach(machine, id, `key of ${id}`, `\u0001${id}`);
    }
    for (const id of ids) expect(leaseOf(machine, id).keys).toEqual([`\u0001${id}`, `key of ${id}`]);
  });
});

describe("several leases that end at the same time", () => {
  test("end in order of expiry time, then of id, each in a revision of its own", () => {
    const machine = new Machine();
    for (const [id, ttlMs] of [
      [3n, 2_000],
      [2n, 3_000],
      [9n, 1_000],
      [4n, 2_000],
    ] as const) {
      machine.grant(id, ttlMs);
      attach(machine, id, `${id}`);
    }
    const { revision } = machine.state;
    machine.advanceTo(10_000);
    expect(deletions(machine, revision)).toEqual({
      [revision + 1]: ["9"],
      [revision + 2]: ["3"],
      [revision + 3]: ["4"],
      [revision + 4]: ["2"],
    });
  });
});

describe("a snapshot", () => {
  test("keeps leases with their keys and expiry times", () => {
    const machine = new Machine();
    machine.grant(1n, 1_000);
    machine.grant(2n, 1_000, 5);
    attach(machine, 1n, "a", "b");
    machine.advanceTo(600);
    machine.renew(2n);
    const restored = new Machine();
    restored.state = restore(bytesOfSnapshot(machine.state.snapshot()));
    for (const each of [machine, restored]) {
      expect(leaseOf(each, 1n)).toEqual({ lease: { id: 1n, ttlMs: 1_000, remainingMs: 400 }, keys: ["a", "b"] });
      expect(each.grant(2n, 1_000, 5)).toMatchObject({ remainingMs: 1_000 });
      each.advanceTo(1_001);
      expect([leaseOf(each, 1n).lease, each.text("a"), leaseOf(each, 2n).lease !== null]).toEqual([null, null, true]);
    }
    expect(restored.state.checksum).toBe(machine.state.checksum);
  });

  test("leads to the same expiry times as no snapshot, whenever leases were granted, renewed and revoked", async () => {
    const id = fc.integer({ min: 1, max: 100 }).map(BigInt);
    const event = fc.tuple(fc.constantFrom("grant", "grant", "renew", "revoke"), id, fc.integer({ min: 0, max: 40 }));
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 300 }), fc.nat(300), (events, restoreAt) => {
        const [steady, restored] = [new Machine(), new Machine()];
        let nowMs = 0;
        events.forEach(([type, lease, laterMs], index) => {
          if (index === restoreAt) restored.state = restore(bytesOfSnapshot(restored.state.snapshot()));
          nowMs += laterMs;
          for (const machine of [steady, restored]) {
            machine.advanceTo(nowMs);
            if (type === "renew") machine.renew(lease);
            else if (type === "revoke") machine.revoke(lease);
            else if (machine.grant(lease, 500, index).type === "leaseGranted") attach(machine, lease, `${lease}`);
          }
          expect(restored.state.checksum).toBe(steady.state.checksum);
        });
        expect(contents(restored.state)).toEqual(contents(steady.state));
        const { leases } = steady.state.answer({ type: "leases" }) as QueryResult & { readonly type: "leases" };
        expect(leases.every(({ remainingMs }) => remainingMs >= 0 && remainingMs <= 500)).toBe(true);
        expect(steady.state.counts).toMatchObject({ leases: leases.length, leasedKeys: leases.length });
      }),
    );
  });
});
