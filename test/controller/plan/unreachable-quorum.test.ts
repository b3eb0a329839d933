import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { logLevelOf } from "../../../src/controller/plan/warnings.ts";
import { condition, configuration, later, member, nodes, observe, planned, pod, voter } from "./observation.ts";

const ALL = [0, 1, 2];
const LEADERLESS = configuration(
  ALL.map((ordinal) => voter(ordinal, { leader: false, live: null })),
  { fromLeader: false, pending: null, leader: null },
);
const withoutLeader = (ordinal: number) =>
  member(ordinal, { role: "follower", health: { live: true, ready: false, reason: "noLeader" } });
const readyPods = (...ready: number[]) => ALL.map((ordinal) => pod(ordinal, { ready: ready.includes(ordinal) }));

/** The controller reaches only demo-0, which has no leader. */
const WITH_ONE: Partial<Observed> = { pods: readyPods(1, 2), members: [withoutLeader(0)], configuration: LEADERLESS };
const WITH_NONE: Partial<Observed> = { members: [], configuration: null };

const conditionsOf = (observed: Observed) => later(observed, 0).cluster.status?.conditions ?? [];
const quorateOf = (observed: Observed) => conditionsOf(observed).find(({ type }) => type === "Quorate");
const afterAnHour = (changes: Partial<Observed>) => later(observe({}, changes), 3_600);

describe("a controller that is cut off from ready members", () => {
  const PARTITIONS: [string, Partial<Observed>, string][] = [
    ["only a cut-off follower", WITH_ONE, "demo-1, demo-2"],
    [
      "only a cut-off leader that has not stepped down yet",
      {
        members: [member(0)],
        configuration: configuration([
          voter(0),
          voter(1, { live: false, heardMs: 900 }),
          voter(2, { live: false, heardMs: 900 }),
        ]),
      },
      "demo-1, demo-2",
    ],
    ["nobody", WITH_NONE, "demo-0, demo-1, demo-2"],
    ["nobody, while one member is down", { ...WITH_NONE, pods: readyPods(0, 2) }, "demo-0, demo-2"],
    ["all but the leader", { members: [member(1), member(2)], configuration: LEADERLESS }, "demo-0"],
  ];

  it.each(PARTITIONS)("reports no outage if it reaches %s", (_name, changes, silent) => {
    const observed = afterAnHour(changes);
    expect(quorateOf(observed)).toMatchObject({
      status: "Unknown",
      reason: "CannotTell",
      message: expect.stringContaining(`These pods are ready, but do not answer the controller: ${silent}.`),
    });
    expect(condition(observed, "Ready")).toBe("False CannotTell");
    const reported = JSON.stringify([conditionsOf(observed), plan(observed).notices]);
    expect(reported).not.toMatch(/NoQuorum|NoLeader|NodeDown|synod recover|writes fail|elect/);
  });

  it("logs one warning", () => {
    const warned = conditionsOf(observe({}, WITH_NONE)).filter((each) => logLevelOf(each) === "warn");
    expect(warned).toMatchObject([{ type: "Quorate" }]);
  });

  it("does not replace an outdated pod as if the quorum were lost", () => {
    const pods = readyPods(1, 2).map((each) => ({ ...each, revision: "r0" }));
    expect(planned(afterAnHour({ ...WITH_ONE, pods }))).toEqual([]);
  });

  it.each([
    ["one member answers", WITH_ONE, "False"],
    ["no member answers", WITH_NONE, "Unknown"],
  ])("does not count its partition as part of a later outage in which %s", (_name, changes, status) => {
    const outage = { ...afterAnHour(changes), pods: readyPods() };
    expect(quorateOf(outage)).toMatchObject({
      status,
      reason: "NoQuorum",
      message: expect.not.stringContaining("synod recover"),
      lastTransitionTime: expect.toSatisfy((time: string) => Date.parse(time) === outage.nowMs),
    });
  });
});

describe("a real outage", () => {
  const dead = { ready: false };

  it.each<[string, Partial<Observed>]>([
    ["no pod is ready", { pods: readyPods() }],
    ["only a minority of the pods looks ready", { pods: readyPods(1) }],
    ["the members answer that they have no leader", { pods: readyPods(...ALL), members: ALL.map(withoutLeader) }],
    ["a majority answers so", { pods: readyPods(...ALL), members: [0, 1].map(withoutLeader) }],
    ["the ready pods are on dead nodes", { nodes: nodes("abc", { 1: dead, 2: dead }) }],
    ["the ready pods are terminating", { pods: ALL.map((ordinal) => pod(ordinal, { terminating: ordinal > 0 })) }],
  ])("is reported if %s", (_name, changes) => {
    expect(condition(observe({}, { ...WITH_ONE, ...changes }), "Quorate")).toBe("False NoQuorum");
  });

  it("leads to the advice to recover two minutes after Kubernetes has noticed the dead nodes", () => {
    const noticed = { ...later(observe({}, WITH_ONE), 50), nodes: nodes("abc", { 1: dead, 2: dead }) };
    expect(quorateOf(later(noticed, 119))?.message).not.toContain("synod recover");
    expect(quorateOf(later(noticed, 120))?.message).toContain("synod recover");
  });
});
