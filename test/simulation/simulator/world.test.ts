import { expect, it } from "vitest";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { MAX_EVENTS_PER_MOMENT, World } from "../../../src/simulation/simulator/world.ts";

it("fails when events keep adding events at the same moment", async () => {
  const world = new World(1, drainPromises);
  const again = (): void => world.after(0, again);
  world.after(5, again);
  await expect(world.run(10)).rejects.toMatchObject({
    name: "InvariantError",
    message: `more than ${MAX_EVENTS_PER_MOMENT} events at 5 ms: time does not advance`,
  });
});

it("allows the maximum number of events at each moment", async () => {
  const world = new World(1, drainPromises);
  for (const atMs of [5, 6]) for (let count = 0; count < MAX_EVENTS_PER_MOMENT; count++) world.after(atMs, () => {});
  await world.run(10);
  expect(world.events).toBe(2 * MAX_EVENTS_PER_MOMENT);
});
