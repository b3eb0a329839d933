import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Coordination } from "../../../src/client/coordination/coordination.ts";
import type { Lock } from "../../../src/client/coordination/held-lock.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { type FakeClient, FakeCluster, pass } from "./fake-cluster.ts";
import { ProcessClock } from "./process-clock.ts";

const TTL_MS = 1_000;
const PROCESSES = 3;
const CALLS = ["renewLease", "execute", "range", "get"] as const;

const network = fc.constantFrom("refuse", "loseAnswer", "swallow", "serve" as const);
const event = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({ type: fc.constant("network" as const), call: fc.constantFrom(...CALLS), network }),
  },
  { weight: 1, arbitrary: fc.constant({ type: "heal" as const }) },
  { weight: 1, arbitrary: fc.constant({ type: "stop" as const }) },
  { weight: 1, arbitrary: fc.constant({ type: "sleep" as const }) },
  { weight: 3, arbitrary: fc.constant({ type: "resume" as const }) },
  { weight: 2, arbitrary: fc.constant({ type: "release" as const }) },
);
const steps = fc.array(fc.record({ process: fc.nat(PROCESSES - 1), event, passMs: fc.nat(900) }), { maxLength: 40 });

/** A process that always wants the lock. */
class Contestant {
  readonly clock: ProcessClock;
  readonly client: FakeClient;
  lock: Lock | null = null;
  readonly #coordination: Coordination;

  constructor(world: ManualClock, cluster: FakeCluster) {
    this.clock = new ProcessClock(world);
    this.client = cluster.client();
    this.#coordination = new Coordination(this.client, this.clock);
    void this.#contend();
  }

  async #contend(): Promise<void> {
    for (;;) {
      const lock = await this.#coordination.lock("name", { ttlMs: TTL_MS });
      this.lock = lock;
      await new Promise<void>((resolve) => {
        this.giveUp = () => void lock.release().then(resolve);
        lock.lost.addEventListener("abort", () => resolve());
      });
    }
  }

  giveUp = (): void => {};
}

it("a process that runs and reports that it holds the lock does hold it", async () => {
  let held = 0;
  await fc.assert(
    fc.property(steps, async (steps) => {
      const world = new ManualClock();
      const cluster = new FakeCluster(world);
      const contestants = Array.from({ length: PROCESSES }, () => new Contestant(world, cluster));
      const check = (): void => {
        const order = { by: "createRevision", descending: false } as const;
        const [first] = cluster.range("name/", { limit: 1, order }).items;
        for (const { clock, lock } of contestants) {
          if (!clock.isRunning || lock?.held !== true) continue;
          held += 1;
          expect(first?.createRevision).toBe(lock.token);
        }
      };
      for (const { process, event, passMs } of steps) {
        const { client, clock, giveUp } = contestants[process] as Contestant;
        if (event.type === "network" && event.network !== "serve") client.network[event.call] = event.network;
        else if (event.type === "network") delete client.network[event.call];
        else if (event.type === "heal") for (const call of CALLS) delete client.network[call];
        else if (event.type === "release") giveUp();
        else clock[event.type]();
        check();
        for (let ms = 0; ms < passMs; ms += 100) {
          await pass(world, 100);
          check();
        }
      }
    }),
    { numRuns: 300 },
  );
  expect(held).toBeGreaterThan(1_000);
});
