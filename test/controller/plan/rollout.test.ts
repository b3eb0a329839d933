import { describe, expect, it } from "vitest";
import type { Observed, ObservedPod } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import {
  condition,
  later,
  configuration,
  member,
  NOW_MS,
  observe,
  planned,
  pod,
  replaced,
  voter,
} from "./observation.ts";

const old = (ordinal: number, changes: Partial<ObservedPod> = {}): ObservedPod =>
  pod(ordinal, { revision: "r0", ...changes });
const failing = { running: false, ready: false, waiting: "ImagePullBackOff" } as const;
const LONG_AGO = "2027-01-15T07:00:00Z";

function rolling(pods: readonly ObservedPod[], changes: Partial<Observed> = {}): Observed {
  return observe({ spec: { replicas: pods.length } }, { pods, ...changes });
}

describe("a rolling update", () => {
  it.each<[string, readonly ObservedPod[], string[]]>([
    ["starts with the highest ordinal", [old(0), old(1), old(2)], ["deletePod demo-2"]],
    ["continues once all members are ready", [old(0), old(1), pod(2)], ["deletePod demo-1"]],
    ["waits for the replaced member", [old(0), old(1), pod(2, { ready: false })], []],
    ["waits for a terminating pod", [old(0), old(1), pod(2, { terminating: true })], []],
    ["waits for a missing pod", [old(0), old(1)], []],
    ["transfers leadership when only the leader is outdated", [old(0), pod(1), pod(2)], ["transferLeadership i1"]],
    ["ends when all pods are up to date", [pod(0), pod(1), pod(2)], []],
    ["replaces the only member of a cluster", [old(0)], ["deletePod demo-0"]],
    ["replaces an unready member first", [old(0), old(1, { ready: false }), old(2)], ["deletePod demo-1"]],
    [
      "waits for the replaced member before it replaces an unready one",
      [old(0), old(1, { ready: false }), pod(2, { ready: false })],
      [],
    ],
    [
      "replaces a pod that does not run at once, whatever state the others are in",
      [old(0), old(1, failing), pod(2, { ready: false })],
      ["deletePod demo-1"],
    ],
  ])("%s", (_, pods, expected) => {
    const missing = pods.length === 2;
    expect(planned(missing ? { ...rolling([old(0), old(1), old(2)]), pods } : rolling(pods))).toEqual(expected);
  });

  it.each<[string, readonly ObservedPod[], string]>([
    ["while there are outdated pods", [old(0), pod(1), pod(2)], "True InProgress"],
    [
      "while the last outdated pod terminates",
      [old(0, { ready: false, terminating: true }), pod(1), pod(2)],
      "True InProgress",
    ],
    ["while its replacement is missing", [pod(1), pod(2)], "True InProgress"],
    [
      "while its replacement starts",
      [pod(0, { running: false, ready: false, waiting: "ContainerCreating" }), pod(1), pod(2)],
      "True InProgress",
    ],
    ["while its replacement catches up", [pod(0, { ready: false }), pod(1), pod(2)], "True InProgress"],
    ["until its replacement is ready", [pod(0), pod(1), pod(2)], "False AsExpected"],
  ])("is reported as progressing %s", (_, pods, expected) => {
    const led = configuration([voter(0, { leader: false }), voter(1, { leader: true }), voter(2)], {
      leader: { name: "demo-1", ballot: { round: 8, memberId: "i1" } },
    });
    const labelled = pods.map((each) => ({ ...each, leaderLabel: each.ordinal === 1 }));
    expect(
      condition({ ...rolling([pod(0), pod(1), pod(2)], { configuration: led }), pods: labelled }, "Reconciling"),
    ).toBe(expected);
  });

  it("replaces the leader last, whichever ordinal it has", () => {
    const configured = [voter(0, { leader: false }), voter(1), voter(2, { leader: true })];
    const led = configuration(configured, { leader: { name: "demo-2", ballot: { round: 8, memberId: "i2" } } });
    const label = (pods: readonly ObservedPod[]): ObservedPod[] =>
      pods.map((each) => ({ ...each, leaderLabel: each.ordinal === 2 }));
    expect(planned(rolling(label([old(0), old(1), old(2)]), { configuration: led }))).toEqual(["deletePod demo-1"]);
    expect(planned(rolling(label([pod(0), pod(1), old(2)]), { configuration: led }))).toEqual([
      "transferLeadership i0",
    ]);
  });

  it.each<[string, Partial<Observed>]>([
    ["no leader is known", { configuration: null }],
    [
      "a membership change is in progress",
      { configuration: configuration([voter(0), voter(1), voter(2)], { pending: true }) },
    ],
    ["a voter is dead", { configuration: configuration([voter(0), voter(1), voter(2, { live: false })]) }],
    [
      "a learner has not been promoted yet",
      { configuration: configuration([voter(0), voter(1), voter(2), voter(3, { role: "learner" })]) },
    ],
    [
      "Kubernetes has not processed the new StatefulSet",
      { statefulSet: { uid: "x", replicas: 3, updateRevision: "r1", specObserved: false } },
    ],
  ])("waits while %s", (_, changes) => {
    expect(
      planned(rolling([old(0), old(1), old(2)], changes)).filter((action) => /deletePod|transfer/.test(action)),
    ).toEqual([]);
  });

  it.each<[string, Partial<ObservedPod>]>([
    ["its image is missing", failing],
    ["it keeps crashing", { running: false, ready: false, waiting: "CrashLoopBackOff" }],
    ["it never becomes ready", { ready: false }],
  ])("stops and reports the problem if a replaced member does not come back: %s", (_, how) => {
    const stuck = rolling([old(0), old(1), pod(2, how)]);
    expect(planned(stuck)).toEqual([]);
    expect(condition(later(stuck, 30), "Degraded")).toBe("True PodFailing");
  });

  it("continues with the broken member once a working revision is set", () => {
    const fixed = rolling([old(0), old(1), pod(2, { ...failing, revision: "broken" })]);
    expect(planned(fixed)).toEqual(["deletePod demo-2"]);
    expect(planned(rolling([old(0), old(1), pod(2, { ready: false, revision: "broken" })]))).toEqual([
      "deletePod demo-2",
    ]);
  });

  it("replaces a broken image of the first installation, without a quorum or a bootstrapped cluster", () => {
    const pods = [0, 1, 2].map((ordinal) => old(ordinal, { ...failing, leaderLabel: false }));
    const install = { members: [], configuration: null, bootstrap: null };
    expect(planned(rolling(pods, install))).toEqual(["deletePod demo-0"]);
    expect(
      planned(
        rolling(
          pods.map((each) => ({ ...each, revision: "r1" })),
          install,
        ),
      ),
    ).toEqual([]);
    expect(
      condition(
        rolling(
          pods.map((each) => ({ ...each, revision: "r1" })),
          install,
        ),
        "Degraded",
      ),
    ).toBe("True PodFailing");
  });

  it("replaces running but unready members only after two minutes without a majority and without a start", () => {
    const lost = (lastTransitionTime: string, startedMs = [0, 0, 0]): Observed => {
      const quorate = {
        type: "Quorate",
        status: "False",
        reason: "NoQuorum",
        message: "",
        observedGeneration: 1,
        lastTransitionTime,
      } as const;
      const pods = [0, 1, 2].map((ordinal) => old(ordinal, { ready: false, startedMs: startedMs[ordinal] ?? 0 }));
      return { ...observe({ status: { conditions: [quorate] } }, { pods, configuration: null }), nowMs: NOW_MS };
    };
    expect(planned(lost(LONG_AGO))).toEqual(["deletePod demo-2"]);
    expect(planned(lost("2027-01-15T07:59:00Z"))).toEqual([]);
    expect(planned(lost(LONG_AGO, [NOW_MS - 119_000, 0, 0]))).toEqual([]);
    expect(planned(lost(LONG_AGO, [0, 0, NOW_MS - 119_000]))).toEqual([]);
    expect(planned(lost(LONG_AGO, [NOW_MS - 120_000, 0, 0]))).toEqual(["deletePod demo-2"]);
    // The status still reports the outage, but a new leader has a majority that needs demo-2.
    const elected = configuration([voter(0), voter(1, { live: false }), voter(2)], { pending: true });
    expect(planned({ ...lost(LONG_AGO), configuration: elected })).toEqual([]);
  });

  it("keeps an unready member that the majority needs", () => {
    const pods = [old(0), old(1, { ready: false }), pod(2)];
    expect(
      planned(rolling(pods, { configuration: configuration([voter(0), voter(1), voter(2, { live: false })]) })),
    ).toEqual([]);
    expect(
      planned(rolling(pods, { configuration: configuration([voter(0), voter(1, { live: false }), voter(2)]) })),
    ).toEqual(["deletePod demo-1"]);
  });

  it("ignores pods that are removed by scaling down", () => {
    const five = observe({ replicas: 5 }, { configuration: configuration([voter(0), voter(1), voter(2)]) });
    expect(planned({ ...five, pods: replaced(five.pods, old(4)) })).not.toContain("deletePod demo-4");
  });
});

it("a member that is not live stops a rolling update, and the conditions say why", () => {
  const health = { live: false, ready: false, reason: "its disk does not respond" };
  const observed = rolling([old(0), old(1), pod(2, { ready: false })], {
    members: [member(0), member(1), member(2, { health })],
    configuration: configuration([voter(0), voter(1), voter(2, { live: false, caughtUp: false })]),
  });
  expect(planned(observed)).toEqual([]);
  expect(condition(observed, "Degraded")).toBe("True MemberFailing");
  expect(plan(observed).status?.conditions?.[0]?.message).toContain("Not ready: demo-2 (its disk does not respond).");
});
