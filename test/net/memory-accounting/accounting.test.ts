import { Socket } from "node:net";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type Account, MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** Without a name, the connection is unauthenticated. */
function connect(accounting: MemoryAccounting, name?: string): Account {
  const account = accounting.of(new Socket());
  if (name !== undefined) account.admit(name);
  return account;
}

it("refuses work to a greedy client, and leaves the others their share", () => {
  let limits = 0;
  const accounting = new MemoryAccounting(16 * MIB, () => limits++);
  const [greedy, modest] = [connect(accounting, "greedy"), connect(accounting, "modest")];
  expect(greedy.admits(12 * MIB - 16 * KIB)).toBe(true);
  greedy.charge(12 * MIB);
  expect([greedy.admits(1), modest.admits(3 * MIB), modest.admits(4 * MIB)]).toEqual([false, true, false]);
  expect(connect(accounting, "greedy").admits(KIB)).toBe(true);
  expect(limits).toBe(2);
});

it("closes connections of the client that holds the most, even if each of them is small", () => {
  const accounting = new MemoryAccounting(16 * MIB);
  const modest = connect(accounting, "modest");
  const greedy = Array.from({ length: 100 }, () => connect(accounting, "greedy"));
  modest.charge(2 * MIB);
  for (const account of greedy) account.charge(MIB / 2);
  expect(modest.isClosed).toBe(false);
  expect(greedy.filter(({ isClosed }) => !isClosed)).toHaveLength(27);
});

it("gives all unauthenticated clients one small budget, and closes old ones to let a new one in", () => {
  const accounting = new MemoryAccounting(16 * MIB);
  const client = connect(accounting, "client");
  client.charge(8 * MIB);
  const unauthenticated = Array.from({ length: 1_000 }, () => connect(accounting));
  expect(accounting.unauthenticated.used).toBe(4 * MIB);
  expect([client, unauthenticated[0], unauthenticated.at(-1)].map((account) => account?.isClosed)).toEqual([
    false,
    true,
    false,
  ]);
  client.charge(6 * MIB);
  expect(client.isClosed).toBe(false);
});

it("leaves room for requests, and for the watches of others, when one client keeps all that it may", () => {
  const accounting = new MemoryAccounting(16 * MIB);
  const greedy = connect(accounting, "greedy");
  while (greedy.mayKeep(4 * KIB)) greedy.keep(4 * KIB);
  expect(accounting.kept).toBe(10 * MIB);
  expect([greedy.admits(4 * MIB), accounting.tight]).toEqual([true, false]);
  expect([connect(accounting, "greedy").mayKeep(4 * KIB), connect(accounting, "other").mayKeep(MIB)]).toEqual([
    true,
    true,
  ]);
});

it("counts a buffer once, for as long as anybody holds a view into it", () => {
  const accounting = new MemoryAccounting(16 * MIB);
  const [first, second] = [connect(accounting, "a"), connect(accounting, "b")];
  const before = accounting.used;
  const view = new Uint8Array(MIB).subarray(0, 1);
  for (const account of [first, second, second]) account.hold(view);
  first.release(view);
  second.release(view);
  expect(accounting.used - before).toBe(MIB);
  second.release(view);
  expect(accounting.used).toBe(before);
});

it("never exceeds its limit, and is empty when all connections are closed", async () => {
  const buffers = [1, 2, 3].map((mib) => new Uint8Array(mib * MIB));
  const action = fc.constantFrom("admit", "charge", "keep", "hold", "release", "close");
  await fc.assert(
    fc.property(fc.array(fc.tuple(action, fc.nat(5), fc.nat(2)), { size: "large" }), (steps) => {
      const accounting = new MemoryAccounting(16 * MIB);
      const accounts = Array.from({ length: 6 }, () => connect(accounting));
      for (const [step, who, size] of steps) {
        const [account, buffer] = [accounts[who] as Account, buffers[size] as Uint8Array];
        if (step === "admit") account.admit(`client ${size}`);
        else if (step === "close") account.close();
        else if (step === "hold" || step === "release") account[step](buffer);
        else account[step](buffer.length);
        expect(accounting.used).toBeLessThanOrEqual(accounting.limit);
      }
      for (const account of accounts) account.close();
      expect([accounting.used, accounting.kept, accounting.shared.size, accounting.admitted.flows.size]).toEqual([
        0, 0, 0, 0,
      ]);
    }),
  );
});
