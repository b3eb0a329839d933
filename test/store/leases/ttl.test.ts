import { describe, expect, test } from "vitest";
import { buildTransaction } from "../../../src/api/transaction-request.ts";
import { encodeCommand, NO_RETRY, validateCommand } from "../../../src/store/commands.ts";
import { ANONYMOUS, withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { encodeOwner, NOBODY, type Owner } from "../../../src/store/owners/owner.ts";
import type { LeaseId } from "../../../src/store/records.ts";
import { bytesOfSnapshot, del, Machine, put, restore, transaction } from "../helpers.ts";

const withTtl = (key: string, ttlMs = 5_000) => ({ put: key, value: "1", ttlMs });
const many = (prefix: string, length: number) => Array.from({ length }, (_, index) => withTtl(`${prefix}/${index}`));
const leaseOf = ({ state }: Machine, key: string): LeaseId => state.get(keyFromText(key))?.lease as LeaseId;
const restart = (machine: Machine): unknown => (machine.state = restore(bytesOfSnapshot(machine.state.snapshot())));
const as = (owner: Partial<Owner>, command: Uint8Array): Uint8Array =>
  Buffer.concat([encodeOwner({ ...NOBODY, name: "app", ...owner }), command]);

/** Puts that grant leases with these ids, as a lock does. The id 0 makes an implicit lease. */
function granting(...ids: LeaseId[]): Uint8Array {
  const built = buildTransaction({ then: many("lock", ids.length) });
  const success = built.success.map((step, index) => ({ ...step, lease: ids[index] as LeaseId }));
  return encodeCommand({ type: "transaction", transaction: { ...built, success }, retry: NO_RETRY });
}

describe.each([
  ["synod's port", (command: Uint8Array) => command],
  ["the etcd port", (command: Uint8Array) => withEtcdPrincipal(ANONYMOUS, command)],
])("on %s", (_, through) => {
  test.each<[string, Uint8Array]>([
    ["a delete", del("lock/0")],
    ["a put", put("lock/0", "2")],
    ["a put with a TTL", transaction({ then: [withTtl("lock/0")] })],
    ["a put with another lease", transaction({ then: [{ put: "lock/0", value: "2", lease: 1n }] })],
    ["a nested delete", transaction({ then: [{ transaction: { then: [{ delete: "lock/0" }] } }] })],
    ["the delete of a range", transaction({ then: [{ delete: { prefix: "lock/" } }] })],
  ])("%s ends the implicit lease of its key, but not the lease of a lock", (_, command) => {
    for (const id of [0n, 7n]) {
      const machine = new Machine();
      machine.grant(1n);
      machine.apply(granting(id));
      const lease = leaseOf(machine, "lock/0");
      restart(machine);
      machine.apply(through(command));
      expect(machine.renew(lease).type).toBe(id === 0n ? "refused" : "leaseRenewed");
    }
  });
});

test("an implicit lease keeps its deadline when a transaction moves it to another key", () => {
  const machine = new Machine();
  machine.advanceTo(1_000);
  machine.run({ then: [withTtl("a")] });
  machine.advanceTo(6_000);
  machine.run({ then: [{ delete: "a" }, { put: "b", value: "1", lease: leaseOf(machine, "a") }] });
  expect([machine.text("b"), machine.state.counts.leases]).toEqual(["1", 1]);
  machine.advanceTo(6_001);
  expect([machine.text("b"), machine.state.counts.leases]).toEqual([null, 0]);
});

test("one delete ends the leases of a thousand keys", () => {
  const machine = new Machine();
  machine.run({ then: many("a", 1_000) });
  machine.run({ then: [{ delete: { prefix: "a" } }] });
  expect(machine.state.counts.leases).toBe(0);
});

test.each<[string, Uint8Array]>([
  ["a condition fails", transaction({ if: [{ key: "a", exists: true }], then: [withTtl("a")] })],
  ["its guard fails", transaction({ guard: { key: "lock", token: 2 }, then: [withTtl("a")] })],
  ["a later step names no lease", transaction({ then: [withTtl("a"), { put: "b", value: "", lease: 9n }] })],
  ["a later step reads the future", transaction({ then: [withTtl("a"), { get: "b", revision: 99 }] })],
  ["an id is taken", granting(0n, 2n, 1n)],
  ["it names an id twice", granting(2n, 2n)],
  ["it exceeds maxLeases", as({ maxLeases: 1 }, granting(2n, 3n))],
  ["it exceeds maxBytes", as({ quotas: [{ prefix: keyFromText("l"), maxBytes: 1 }] }, granting(0n, 2n))],
])("a transaction grants nothing if %s", (_, command) => {
  const machine = new Machine();
  machine.grant(1n);
  machine.apply(command);
  expect(machine.state.counts).toMatchObject({ keys: 0, leases: 1 });
});

test("an implicit lease never gets the id of another lease, also after a restart or a restore", () => {
  const machine = new Machine();
  machine.apply(granting(0n));
  const first = leaseOf(machine, "lock/0");
  machine.apply(del("lock/0"));
  machine.grant(first + 1n);
  const backup = bytesOfSnapshot(machine.state.snapshot());
  restart(machine);
  machine.apply(granting(0n, first + 2n));
  expect(leaseOf(machine, "lock/0")).toBe(first + 3n);
  machine.state = restore(backup);
  machine.state.beginNewCluster(Date.UTC(2030));
  machine.apply(granting(0n));
  expect(leaseOf(machine, "lock/0")).toBeGreaterThan(first + 3n);
});

test("keys with TTLs stay within the memory of an access rule, and leave its leases to locks", () => {
  const machine = new Machine();
  const rule = { maxLeases: 1, quotas: [{ prefix: keyFromText(""), maxBytes: 4 * 2 ** 20 }] };
  for (let batch = 0; batch < 20; batch++) machine.apply(as(rule, transaction({ then: many(`${batch}`, 1_024) })));
  expect(machine.state.counts.leases).toBe(16_384);
  expect(machine.apply(as(rule, granting(7n))).type).toBe("transaction");
});

test("leases that expire together end at a bounded rate, a lock's first, and the same ones on a restarted member", () => {
  const machines = [new Machine(), new Machine()] as const;
  for (const machine of machines) {
    for (let batch = 0; batch < 3; batch++) machine.run({ then: many(`${batch}`, 1_000) });
    machine.grant(2n ** 63n - 1n, 5_000);
    if (machine === machines[1]) restart(machine);
    machine.advanceTo(5_001);
    expect([machine.text("0/998"), machine.text("0/999"), machine.state.nextDeadlineMs()]).toEqual([null, "1", 5_000]);
    const left = [5_001, 5_051, 5_301, 5_551].map((timeMs) => machine.advanceTo(timeMs) && machine.state.counts.leases);
    expect(left).toEqual([1_991, 1_491, 491, 0]);
  }
});

test("a step with a TTL below a second, or with a lease too, is refused before it is proposed", () => {
  expect(() => validateCommand(transaction({ else: [withTtl("a", 999)] }))).toThrow("from 1 second to 30 days");
  expect(() => transaction({ then: [{ ...withTtl("a"), lease: 1n }] })).toThrow("does not go with lease");
});

test("the leader paces a transaction with several TTLs, but not a single put with one", () => {
  const { state } = new Machine();
  expect([1, 16].map((count) => state.weigh(transaction({ then: many("a", count) })) > 0)).toEqual([false, true]);
});
