import { expect, it, vi } from "vitest";
import { simulatedMember } from "./simulated-member.ts";

vi.mock("../../src/client/connection.ts", async (original) => ({
  ...(await original<object>()),
  ClientConnection: (await import("../budgets/simulated-connection.ts")).SimulatedConnection,
}));

it("100 locks a second for an hour leave nothing behind", { timeout: 20 * 60_000 }, async () => {
  const { connect, eachSecond, counts, reachedLimits } = await simulatedMember();
  const client = connect();
  await eachSecond(3_600, 100, (index) => client.withLock(`order/${index}`, () => {}));
  expect([counts(), reachedLimits]).toEqual([
    { keys: 0, leases: 0, leasedKeys: 0, idempotencyKeys: 0, sessions: 1 },
    [],
  ]);
});

it("a lease for each of 40 users a second, for an hour, meets no limit", async () => {
  const { connect, eachSecond, counts, reachedLimits } = await simulatedMember();
  const client = connect();
  await eachSecond(3_600, 40, async (index) => {
    const { id: lease } = await client.grantLease({ ttlMs: 7_200_000 });
    await client.put(`user/${index}`, "", { lease });
  });
  expect([counts(), reachedLimits]).toMatchObject([{ leases: 144_000, idempotencyKeys: 0 }, []]);
});
