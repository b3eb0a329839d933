import { SynodError } from "../../base/errors/synod-error.ts";
import { drawPlan, type Plan, withRealSizes } from "../../simulation/simulator/plan.ts";
import { SimulatedCluster } from "../../simulation/simulator/simulated-cluster.ts";
import { type DrainPromises, World } from "../../simulation/simulator/world.ts";
import type { Machine } from "../machine.ts";
import { Clients } from "./clients.ts";
import { Model } from "./model.ts";
import type { SimulateOptions, SimulateReport } from "./options.ts";
import { Replicas } from "./replicas.ts";
import { Mistake, Story } from "./story.ts";

export interface Passed {
  readonly counts: Omit<SimulateReport, "seed">;
  readonly model: Model;
}

export interface Failed {
  readonly story: string;
  readonly cause: unknown;
}

/** Runs one cluster through its faults, heals it, and waits until all members agree. */
export async function run(
  machine: Machine,
  { commands, invariant }: SimulateOptions,
  seed: number,
  drainPromises: DrainPromises,
): Promise<Passed | Failed> {
  const [world, plan] = [new World(seed, drainPromises), planOf(seed)];
  const story = new Story(world);
  const model = new Model(machine, invariant, world.forkNoise(), story);
  const replicas = new Replicas(machine, model, world);
  const cluster = new SimulatedCluster({
    seed,
    world,
    plan,
    program: replicas,
    workload: (computers) => new Clients(world, computers, replicas, commands, seed),
    log: (line) => story.addTrace(line),
  });
  const { faults, workload, checker, bounds } = cluster;
  try {
    model.checkState(replicas.nowMs);
    for (const computer of cluster.active()) computer.start();
    // Start clients and faults only once all members are at the machine's version. A new cluster does not serve before
    // that, and needs all members to get there.
    const hasBegun = (): boolean =>
      cluster.members.every(({ member }) => member?.state.version === (machine.version ?? 1));
    await world.run(bounds.recoveryMs, hasBegun);
    workload.start();
    faults.start();
    await world.run(world.nowMs + plan.faultPhaseMs);
    faults.heal();
    await world.run(world.nowMs + bounds.steadyMs);
    await cluster.expectConvergence();
    await cluster.expectEmptyQueues();
    replicas.checkRefused();
  } catch (thrown) {
    // Prefer the first recorded failure, because `thrown` may be only its consequence: a failed check rejects a command
    // on one member alone, which the engine may report too.
    const error = world.failure ?? thrown;
    if (error instanceof SynodError && error.code === "SYNOD_ERR_BAD_REQUEST") throw error;
    const advice = "a bug in synod, if your snapshot functions are deterministic. Please report it with the seed.";
    const { message, lines, cause } =
      error instanceof Mistake ? error : new Mistake(String(error), advice, [], { cause: error });
    return { story: [message, "", ...story.tell(lines)].join("\n").trimEnd(), cause };
  }
  const rejected = model.steps.filter(({ effect }) => effect.threw).length;
  const { kill, powerLoss, crashLoop, partition, cutOneWay, cutBothWays, isolateLeaders } = faults.counts;
  const counts = {
    applied: model.steps.length - rejected,
    rejected,
    queries: replicas.answeredQueries,
    crashes: kill + powerLoss + crashLoop,
    partitions: partition + cutOneWay + cutBothWays + isolateLeaders,
    snapshots: checker.reached.get("effect snapshot") ?? 0,
  };
  return { counts, model };
}

/** The fault plan for one run. Crashes, partitions and snapshots are likely in each, because a user makes few runs. */
function planOf(seed: number): Plan {
  const size = seed % 4 === 0 ? 5 : 3;
  const plan = withRealSizes(
    drawPlan(seed, { size, faultPhaseMs: 10_000, latencyProfile: "fast", livenessFault: "none" }),
  );
  return { ...plan, snapshotBytes: 2_000, faults: { ...plan.faults, kill: 0.2, powerLoss: 0.2, partition: 0.2 } };
}
