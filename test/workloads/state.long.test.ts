import { expect, it, vi } from "vitest";
import { simulatedMember } from "./simulated-member.ts";

vi.mock("../../src/client/connection.ts", async (original) => ({
  ...(await original<object>()),
  ClientConnection: (await import("../budgets/simulated-connection.ts")).SimulatedConnection,
}));

const DAY_MS = 86_400_000;

it("a day of single-use tokens leaves no lease", async () => {
  const { connect, eachSecond, counts, reachedLimits } = await simulatedMember();
  const client = connect();
  await eachSecond(216, 400, async (index) => {
    await client.put(`token/${index}`, "", { ttlMs: DAY_MS });
    await client.delete(`token/${index}`);
  });
  await eachSecond(1, 1, () => client.withLock("job", () => {}));
  expect([counts(), reachedLimits]).toMatchObject([{ keys: 0, leases: 0, idempotencyKeys: 0 }, []]);
});

it("a cache of 120,000 keys with TTLs costs no lock, even when all of them expire at once", async () => {
  const { connect, eachSecond, counts, reachedLimits } = await simulatedMember();
  const client = connect();
  const end = Promise.withResolvers<void>();
  const held = client.withLock("leader", () => end.promise, { ttlMs: 2_000 });
  const lock = (): Promise<void> => client.withLock("job", () => {});
  await eachSecond(120, 1_000, (index) =>
    client.put(`cache/${index}`, "v".repeat(100), { ttlMs: 1_000 * (125 - Math.floor(index / 1_000)) }),
  );
  expect(counts().leases).toBe(120_001);
  await eachSecond(40, 1, lock);
  end.resolve();
  await eachSecond(1, 1, () => held);
  expect([counts(), reachedLimits]).toMatchObject([{ keys: 0, leases: 0 }, []]);
});

it("12,000 scripts that exit without close() fail no call of a client that rests meanwhile", async () => {
  const { connect, eachSecond, counts, reachedLimits } = await simulatedMember();
  const resting = connect();
  await eachSecond(1, 1, () => resting.put("before", ""));
  await eachSecond(24, 500, () => connect().put("script", ""));
  await eachSecond(1, 1, () => resting.put("after", ""));
  expect([counts(), reachedLimits]).toMatchObject([{ keys: 3, sessions: 10_000 }, []]);
});
