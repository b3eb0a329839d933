import { drawPlan, FAULTS, operationsPerSecond, type Plan, type PlanOverrides } from "../plan.ts";

/** Runs the seed with these overrides. Returns the kind of its failure (see `failureKind`), or null if it passes. */
export type Fails = (overrides: PlanOverrides) => Promise<string | null>;

const ROUNDS = 4;
const SHORTEST_MS = 100;

/**
 * Simplifies a failing run. Looks for overrides with which the seed still fails in the same way, but with a shorter
 * fault phase and fewer kinds of faults, clients, keys and members. Tries each simplification separately and keeps it
 * if the run still fails. One success can enable another, so it goes through the list several times, alternating
 * direction.
 */
export async function shrink(seed: number, start: PlanOverrides, fails: Fails): Promise<PlanOverrides> {
  const failure = await fails(start);
  if (failure === null) return start;
  let best = start;
  for (let round = 0; round < ROUNDS; round++) {
    const before = best;
    for (const step of round % 2 === 0 ? STEPS : STEPS.toReversed()) {
      for (const overrides of step(seed, best)) {
        if ((await fails(overrides)) !== failure) continue;
        best = overrides;
        break;
      }
    }
    if (best === before && round > 0) break;
  }
  return best;
}

/** Simplifications to try, the most radical first. */
type Step = (seed: number, overrides: PlanOverrides) => PlanOverrides[];

const shorter: Step = (seed, overrides) => {
  const { faultPhaseMs } = drawPlan(seed, overrides);
  return [0.1, 0.25, 0.5, 0.75, 0.9]
    .map((part) => Math.round(faultPhaseMs * part))
    .filter((ms) => ms >= SHORTEST_MS)
    .map((ms) => ({ ...overrides, faultPhaseMs: ms }));
};

const withoutAll: Step = (seed, overrides) => {
  const plan = drawPlan(seed, overrides);
  const { without = [] } = overrides;
  const active = FAULTS.filter((fault) => plan.faults[fault] > 0);
  const network = without.includes("network") ? [] : ["network" as const];
  return [[...active, ...network]]
    .filter((these) => these.length > 0)
    .map((these) => ({ ...overrides, without: [...without, ...these] }));
};

const withoutOne =
  (fault: NonNullable<PlanOverrides["without"]>[number]): Step =>
  (seed, overrides) => {
    const { without = [] } = overrides;
    const isActive = fault === "network" ? !without.includes(fault) : drawPlan(seed, overrides).faults[fault] > 0;
    return isActive ? [{ ...overrides, without: [...without, fault] }] : [];
  };

type Countable = "clients" | "sessions" | "coordinators" | "keys" | "size" | "perSecond";

const fewer =
  (what: Countable, most: number): Step =>
  (seed, overrides) => {
    const now = countOf(drawPlan(seed, overrides), what);
    return [1, 2, 3, 5, 10, 20]
      .filter((fewer) => fewer < now && fewer <= most)
      .map((fewer) => ({ ...overrides, [what]: fewer }));
  };

function countOf(plan: Plan, what: Countable): number {
  return what === "perSecond" ? operationsPerSecond(plan) : plan[what];
}

const nothingLasts: Step = (seed, overrides) =>
  drawPlan(seed, overrides).unhealedPartition === "whole" ? [] : [{ ...overrides, unhealedPartition: "whole" }];

const fastLatencyProfile: Step = (seed, overrides) =>
  drawPlan(seed, overrides).stepMs === 0 ? [] : [{ ...overrides, latencyProfile: "fast" }];

const noLivenessPhase: Step = (seed, overrides) =>
  drawPlan(seed, overrides).livenessFault === "none" ? [] : [{ ...overrides, livenessFault: "none" }];

const nobodyJoins: Step = (seed, overrides) =>
  drawPlan(seed, overrides).spares === 0 ? [] : [{ ...overrides, spares: 0 }];

const without =
  (what: "sessions" | "coordinators" | "tenants" | "contenders"): Step =>
  (seed, overrides) =>
    drawPlan(seed, overrides)[what] === 0 ? [] : [{ ...overrides, [what]: 0 }];

const STEPS: readonly Step[] = [
  noLivenessPhase,
  fastLatencyProfile,
  withoutAll,
  shorter,
  ...FAULTS.map(withoutOne),
  withoutOne("network"),
  nothingLasts,
  nobodyJoins,
  without("sessions"),
  without("coordinators"),
  without("tenants"),
  without("contenders"),
  fewer("size", 5),
  fewer("clients", 5),
  fewer("sessions", 2),
  fewer("coordinators", 2),
  fewer("keys", 3),
  fewer("perSecond", 20),
  shorter,
];
