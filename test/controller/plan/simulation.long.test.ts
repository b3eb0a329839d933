import { describe, expect, it } from "vitest";
import type { Action } from "../../../src/controller/plan/actions.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { ordinalOf, podName } from "../../../src/controller/resource/names.ts";
import { SEED } from "../../harness/seed.ts";
import { resource } from "./resource.ts";
import { World } from "./world.ts";
import { perform, Refused } from "./world-actions.ts";
import { configure, deletePodsWithDeletedClaims, FAULTS, repairNodes } from "./world-faults.ts";

/** `SYNOD_PLAN_RUNS` sets the number of runs, `SYNOD_SEED` the first seed. */
const RUNS = Number(process.env["SYNOD_PLAN_RUNS"] ?? 80);
const BATCH = 10;
const TROUBLE_TICKS = 400;
/** A cluster must match its resource within this many seconds after the last fault. */
const CALM_TICKS = 900;

const MEMBER_STEPS: readonly Action["type"][] = [
  "addLearner",
  "changeAddress",
  "promote",
  "removeMember",
  "transferLeadership",
  "resetMember",
  "deletePod",
  "abandonClaim",
  "createBootstrap",
];

/** Runs one pass of the controller and returns the number of planned actions. */
function pass(world: World, observed: Observed, reliability: number): number {
  const { actions, status } = plan(observed);
  const steps = actions.filter(({ type }) => MEMBER_STEPS.includes(type));
  if (steps.length > 1)
    world.violations.push(
      `${steps.length} membership actions in one pass: ${steps.map(({ type }) => type).join(", ")}`,
    );
  if (
    observed.cluster.spec.paused === true &&
    actions.some(({ type }) => !["labelLeader", "own", "protect"].includes(type))
  )
    world.violations.push("a paused cluster was changed");
  if (status !== null) world.cluster = { ...world.cluster, status };
  try {
    for (const action of actions) {
      if (!world.random.chance(reliability)) break;
      perform(world, action);
      world.checkData();
    }
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
  }
  return actions.length;
}

function trouble(world: World): void {
  let previous = world.observe();
  world.unreliable = 0.2;
  for (let tick = 0; tick < TROUBLE_TICKS; tick++) {
    if (world.random.chance(0.06)) world.random.pick(FAULTS)(world);
    world.tick();
    world.checkData();
    if (!world.random.chance(0.8)) continue;
    world.stale = world.random.chance(0.1);
    const observed = world.stale ? previous : world.observe(world.random.chance(0.5) ? 1 : 0.7);
    pass(world, observed, 0.95);
    previous = observed;
  }
  world.stale = false;
  world.unreliable = 0;
}

/** Whether the cluster matches its resource and the controller has nothing left to do. */
function isSettled(world: World): boolean {
  const {
    group,
    name,
    cluster: {
      spec: { replicas },
    },
  } = world;
  if (group === null || group.pending || group.leader === null) return false;
  const names = group.members
    .map((member) => member.name)
    .sort((one, other) => (ordinalOf(name, one) ?? 0) - (ordinalOf(name, other) ?? 0));
  const wanted = Array.from({ length: replicas }, (_, ordinal) => podName(name, ordinal));
  return (
    JSON.stringify(names) === JSON.stringify(wanted) &&
    group.members.every(
      ({ voter, name: member, address }) => voter && address === world.addressOf(ordinalOf(name, member) ?? -1),
    ) &&
    world.pods.size === replicas &&
    [...world.pods.values()].every((pod) => pod.ready && pod.revision === world.revision)
  );
}

function calmDown(world: World): void {
  configure(world, {
    image: "synod:good",
    paused: false,
    replicas: world.cluster.spec.replicas || world.random.pick([1, 3, 5]),
  });
  repairNodes(world);
  deletePodsWithDeletedClaims(world);
  for (let tick = 0; tick < CALM_TICKS; tick++) {
    world.tick();
    world.checkData();
    const planned = pass(world, world.observe(), 1);
    if (planned === 0 && isSettled(world)) break;
  }
}

describe("repeated plans and actions in a simulated Kubernetes cluster", () => {
  const batches = Array.from({ length: Math.ceil(RUNS / BATCH) }, (_, index) => SEED + index * BATCH);

  it.each(batches)(
    "bring a cluster to its spec after any faults, one membership action at a time and without losing writes: seeds from %i",
    (first) => {
      for (let seed = first; seed < first + BATCH; seed++) {
        const world = new World(
          seed,
          resource({ replicas: seed % 2 === 0 ? 3 : 5, ...(seed % 3 === 0 ? {} : { replaceAfterSeconds: 10 }) }),
        );
        trouble(world);
        calmDown(world);
        expect(world.violations, `seed ${seed}`).toEqual([]);
        expect(world.groups.size, `seed ${seed} has bootstrapped one cluster`).toBe(1);
        expect(isSettled(world), `seed ${seed} has settled: ${describeWorld(world)}`).toBe(true);
        const { actions, status, notices } = plan(world.observe());
        expect({ actions, status, notices }, `seed ${seed} needs no further action`).toEqual({
          actions: [],
          status: null,
          notices: [],
        });
      }
    },
  );
});

function describeWorld(world: World): string {
  const { actions, status } = plan(world.observe());
  const conditions = (status ?? world.cluster.status)?.conditions?.map(
    ({ type, status, reason, message }) => `${type}=${status} ${reason}: ${message}`,
  );
  return JSON.stringify(
    {
      desired: world.cluster.spec.replicas,
      group: world.group,
      pods: [...world.pods.values()].map((pod) => ({ ...pod, revision: pod.revision === world.revision })),
      claims: [...world.claims.values()],
      actions,
      conditions,
    },
    null,
    1,
  );
}
