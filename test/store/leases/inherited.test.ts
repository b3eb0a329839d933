import { expect, test } from "vitest";
import { encodeCommand } from "../../../src/store/commands.ts";
import { withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { bytesOfSnapshot, Machine, restore } from "../helpers.ts";

const INHERITED = { type: "refused", code: "SYNOD_ERR_LEASE_INHERITED" };

/** Lease 7 of 10 s holds a lock with the token 2. A new cluster begins at each of these log times, from a snapshot. */
function inheritedAt(...timesMs: number[]): Machine {
  const machine = new Machine();
  machine.grant(7n);
  machine.run({ then: [{ put: "lock/7", value: "held", lease: 7n }] });
  for (const timeMs of timesMs) {
    machine.advanceTo(timeMs);
    machine.state.beginNewCluster(0);
    machine.state = restore(bytesOfSnapshot(machine.state.snapshot()));
  }
  return machine;
}

function expectEndAfter(machine: Machine, timeMs: number): void {
  machine.advanceTo(timeMs);
  expect(machine.text("lock/7")).toBe("held");
  machine.advanceTo(timeMs + 1);
  expect(machine.text("lock/7")).toBeNull();
}

test("each restore gives a lease one whole TTL", () => {
  expectEndAfter(inheritedAt(9_000), 19_000);
  expectEndAfter(inheritedAt(9_000, 18_000), 28_000);
});

test("neither a renewal nor a grant prolongs an inherited lease", () => {
  const machine = inheritedAt(9_000);
  machine.advanceTo(15_000);
  expect(machine.renew(7n)).toMatchObject(INHERITED);
  expect(machine.apply(encodeCommand({ type: "renewLeases", ids: [7n] }))).toMatchObject({ results: [INHERITED] });
  expect(machine.grant(7n)).toMatchObject(INHERITED);
  expect(machine.grant(7n, 10_000, 2)).toMatchObject({ code: "SYNOD_ERR_LEASE_EXISTS" });
  expectEndAfter(machine, 19_000);
});

test("etcd's API renews an inherited lease, which stays inherited", () => {
  const machine = inheritedAt(9_000);
  machine.advanceTo(15_000);
  machine.apply(withEtcdPrincipal({ user: "", revision: 0 }, encodeCommand({ type: "renewLease", id: 7n })));
  expect(machine.renew(7n)).toMatchObject(INHERITED);
  expectEndAfter(machine, 25_000);
});

test("an inherited lock passes no guard, although its key is unchanged", () => {
  const guarded = { guard: { key: "lock/7", token: 2 }, then: [] };
  expect(inheritedAt().run(guarded).succeeded).toBe(true);
  expect(inheritedAt(0).run(guarded).succeeded).toBe(false);
  expect(inheritedAt(0).run({ if: [{ key: "lock/7", createRevision: 2 }], then: [] }).succeeded).toBe(true);
});

test("an inherited lease can be revoked, and its id is then free", () => {
  const machine = inheritedAt(0);
  expect(machine.revoke(7n)).toMatchObject({ deleted: 1 });
  machine.grant(7n, 10_000, 2);
  expect(machine.renew(7n).type).toBe("leaseRenewed");
});
