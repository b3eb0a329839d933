import { describe, expect, it } from "vitest";
import type { Observed, ObservedClaim, ObservedMember, ObservedPod } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { blank, claim, configuration, inShort, member, observe, pod, voter } from "./observation.ts";

/** The possible states of one ordinal. */
const STATES = [
  "well",
  "no pod",
  "no pod and no claim",
  "not running",
  "silent",
  "ending",
  "lost",
  "corrupt",
  "disk",
  "foreign",
] as const;
type State = (typeof STATES)[number];

interface Part {
  readonly pod: ObservedPod | null;
  readonly claim: ObservedClaim | null;
  readonly member: ObservedMember | null;
}

function partOf(ordinal: number, state: State): Part {
  const well = {
    pod: pod(ordinal, { leaderLabel: false }),
    claim: claim(ordinal),
    member: member(ordinal, { role: "follower" }),
  };
  const unready = { ...well, pod: pod(ordinal, { leaderLabel: false, ready: false }) };
  switch (state) {
    case "well":
      return well;
    case "no pod":
      return { ...well, pod: null, member: null };
    case "no pod and no claim":
      return { pod: null, claim: null, member: null };
    case "not running":
      return {
        ...well,
        pod: pod(ordinal, { leaderLabel: false, ready: false, running: false, waiting: "CrashLoopBackOff" }),
        member: null,
      };
    case "silent":
      return { ...unready, member: null };
    case "ending":
      return { ...well, pod: pod(ordinal, { leaderLabel: false, ready: false, terminating: true }) };
    case "lost":
      return { ...unready, member: blank(ordinal) };
    case "corrupt":
      return { ...unready, member: member(ordinal, { role: "fenced", fence: { kind: "corrupt", reason: "x" } }) };
    case "disk":
      return { ...unready, member: member(ordinal, { role: "fenced", fence: { kind: "disk", reason: "x" } }) };
    case "foreign":
      return { ...unready, member: member(ordinal, { cluster: "other" }) };
  }
}

function observeStates(states: readonly State[]): Observed {
  const parts = states.map((state, ordinal) => partOf(ordinal, state));
  const well = states.map((state) => state === "well");
  const led = well.filter(Boolean).length > states.length / 2;
  const leads = led ? well.indexOf(true) : -1;
  const configured = states.map((_, ordinal) =>
    voter(ordinal, {
      leader: ordinal === leads,
      live: led ? (well[ordinal] ?? false) : null,
      caughtUp: led ? (well[ordinal] ?? false) : null,
    }),
  );
  const reported = configuration(
    configured,
    led
      ? { leader: { name: `demo-${leads}`, ballot: { round: 9, memberId: `i${leads}` } } }
      : { fromLeader: false, pending: null, leader: null },
  );
  return observe(
    { spec: { replicas: states.length } },
    {
      pods: parts
        .map((part) => part.pod)
        .filter((part) => part !== null)
        .map((part) => ({ ...part, leaderLabel: part.ordinal === leads })),
      claims: parts.map((part) => part.claim).filter((part) => part !== null),
      members: parts.map((part) => part.member).filter((part) => part !== null),
      configuration:
        well.includes(true) || states.some((state) => state === "corrupt" || state === "disk") ? reported : null,
    },
  );
}

function combinations(count: number): State[][] {
  return count === 0 ? [[]] : combinations(count - 1).flatMap((states) => STATES.map((state) => [...states, state]));
}

/** The expected actions, derived independently of the plan. */
function expected(states: readonly State[]): string[] {
  if (states.filter((state) => state === "well").length <= states.length / 2) return [];
  const corrupt = states.indexOf("corrupt");
  if (corrupt >= 0) return [`resetMember ${corrupt} i${corrupt}`];
  const lost = states.indexOf("lost");
  return lost >= 0 ? [`addLearner ${lost} new${lost}`] : [];
}

describe("any combination of states of three members", () => {
  it.each(STATES)("leads to the one right action or to none, if the first is: %s", (first) => {
    for (const rest of combinations(2)) {
      const states = [first, ...rest];
      expect(inShort(plan(observeStates(states))), states.join(" | ")).toEqual(expected(states));
    }
  });
});

describe("any combination of states of five members", () => {
  it("leads to at most one action per pass, and to no membership change without a majority", () => {
    for (const states of combinations(5).filter((_, index) => index % 37 === 0)) {
      expect(inShort(plan(observeStates(states))), states.join(" | ")).toEqual(expected(states));
    }
  });
});
