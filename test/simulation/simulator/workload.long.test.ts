import { expect, it } from "vitest";
import { COMMANDS } from "../../../src/store/command-table.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { drawPlan } from "../../../src/simulation/simulator/plan.ts";
import { simulateStore } from "../../../src/simulation/simulator/simulation.ts";

/** It needs a second release, so only `upgrade.long.test.ts` has it. */
const IN_UPGRADES = "upgradeStateVersion";
/** It needs a copied directory, so only the simulation of a lifetime has it. */
const IN_LIFETIMES = "setForkAlarm";

it("a run with all kinds of clients chooses every command of the table", async () => {
  const clients = { clients: 2, sessions: 1, coordinators: 8, tenants: 2 };
  const overrides = { ...clients, size: 3, faultPhaseMs: 5_000, latencyProfile: "fast" };
  const { reached } = await simulateStore({ seed: 4, drainPromises, overrides });
  expect(Object.keys(COMMANDS).filter((type) => !reached.has(`command ${type}`))).toEqual([IN_UPGRADES, IN_LIFETIMES]);
});

it("contenders get their turns in a run with snapshots, compactions and restarts", async () => {
  const seed = 20_042;
  expect(drawPlan(seed).contenders).toBeGreaterThan(0);
  const { reached, faults } = await simulateStore({ seed, drainPromises });
  expect([...reached.keys()]).toEqual(expect.arrayContaining(["message snapshotChunk", "command compact"]));
  expect(faults["kill"]).toBeGreaterThan(0);
});

it("some seeds have all kinds of clients", () => {
  const plans = Array.from({ length: 100 }, (_, index) => drawPlan(index));
  expect(plans.some((plan) => Math.min(plan.sessions, plan.coordinators, plan.tenants) > 0)).toBe(true);
});
