import { expect, it } from "vitest";
import { parseLatencyProfile, periodAt, syncMsOf } from "../../../src/simulation/simulator/latency-profile.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { type Endpoint, Network } from "../../../src/simulation/simulator/network.ts";
import { drawPlan, NO_NETWORK_FAULTS } from "../../../src/simulation/simulator/plan.ts";
import { SIBLING_STEP, World } from "../../../src/simulation/simulator/world.ts";

/** Three linked computers, five seconds into the run. Faults would reorder every message. */
async function linked(profile: string) {
  const world = new World(1, drainPromises);
  const arrivals: { to: number; bytes: number; afterMs: number }[] = [];
  const endpoint = (to: number): Endpoint => ({
    reachable: true,
    version: 1,
    oldestVersion: 1,
    receive: (_, { length }) => arrivals.push({ to, bytes: length, afterMs: Math.round(world.nowMs - 5_000) }),
    linkUp: () => {},
    linkDown: () => {},
  });
  const faults = { ...NO_NETWORK_FAULTS, latencyMs: 0, jitterMs: 0.1, reordering: 1 };
  const network = new Network(world, () => faults, [1, 2, 3].map(endpoint), parseLatencyProfile(profile));
  network.heal();
  await world.run(5_000);
  return { world, network, arrivals };
}

it("a link is as slow as the slower of its ends", async () => {
  const { world, network, arrivals } = await linked("rtt=2/2/300");
  for (const to of [2, 3]) network.send(1, to, new Uint8Array(1), false);
  await world.run(6_000);
  expect(arrivals).toMatchObject([
    { to: 2, afterMs: 1 },
    { to: 3, afterMs: 150 },
  ]);
});

it("a small message waits behind a large one on a link with a bandwidth", async () => {
  const { world, network, arrivals } = await linked("rtt=100,mbit=20");
  for (const bytes of [1_000_000, 1]) network.send(1, 2, new Uint8Array(bytes), false);
  await world.run(5_200);
  expect(network.queuedBytes(1, 2)).toBeCloseTo(500_000, -1);
  await world.run(6_000);
  expect(arrivals).toEqual([
    { to: 2, bytes: 1_000_000, afterMs: 450 },
    { to: 2, bytes: 1, afterMs: 450 },
  ]);
});

it("an urgent message waits only for the bulk data that is inside the connection", async () => {
  const { world, network, arrivals } = await linked("rtt=100,mbit=20");
  network.send(1, 2, new Uint8Array(1_000_000), false, "bulk");
  network.send(1, 2, new Uint8Array(1), false, "urgent");
  await world.run(6_000);
  expect(arrivals.map(({ afterMs }) => afterMs)).toEqual([200, 450]);
});

it("a latency profile changes at the time that it names", () => {
  const profile = parseLatencyProfile("sync=0/250+at=10,sync=1000");
  const syncs = (atMs: number): number[] => [1, 2, 3].map((computer) => syncMsOf(periodAt(profile, atMs), computer));
  expect([syncs(9_999), syncs(10_000)]).toEqual([
    [0, 250, 250],
    [1_000, 1_000, 1_000],
  ]);
});

it.each(["", "rtt", "rtt=-1", "rtt=1.2.3", "mbit=0", "wind=3", "rtt=1,"])("rejects the latency profile %j", (text) => {
  expect(() => parseLatencyProfile(text)).toThrow("is not a setting such as rtt=110");
});

it("siblings of a seed share its plan", () => {
  expect(drawPlan(5 + 3 * SIBLING_STEP)).toEqual(drawPlan(5));
});
