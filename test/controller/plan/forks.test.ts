import { describe, expect, it } from "vitest";
import type { Observed, ObservedMember } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { claim, condition, configuration, later, member, nodes, observe, planned, pod, voter } from "./observation.ts";

const FORKS = [{ name: "demo-2" }];
const TWO = {
  members: [member(0), member(1)],
  configuration: configuration([voter(0), voter(1)], { removed: ["i2"] }),
};
const DEAD = { ...TWO, configuration: configuration([voter(0), voter(1), voter(2, { live: false, caughtUp: false })]) };
const PENDING = pod(2, { node: null, running: false, ready: false, waiting: "Unschedulable" });
const third = (changes: Partial<ObservedMember>) => ({ members: [...TWO.members, member(2, changes)] });
const SHRUNK = observe({ spec: { replicas: 2, storage: { size: "1Gi", whenScaled: "Delete" } } });

describe("the alarm about a fork", () => {
  it.each<[string, string, Observed]>([
    [
      "is also corrupt",
      "resetMember",
      observe({}, { ...DEAD, ...third({ role: "fenced", fence: { kind: "corrupt", reason: "x" } }) }),
    ],
    ["knows of its removal", "resetMember", observe({}, { ...TWO, ...third({ role: "removed" }) })],
    ["has not heard of its removal", "resetMember", observe({}, { ...TWO, ...third({}) })],
    ["is beyond spec.replicas", "removeMember", { ...observe({}, DEAD), cluster: SHRUNK.cluster }],
    ["was scaled away", "deleteClaim", { ...SHRUNK, claims: [claim(0), claim(1), claim(2)] }],
    [
      "has lost its node",
      "abandonClaim",
      later(
        observe(
          { spec: { replaceAfterSeconds: 60 } },
          { ...DEAD, nodes: nodes("abcde", { 2: null }), pods: [pod(0), pod(1), PENDING] },
        ),
        61,
      ),
    ],
  ])("protects a member that %s from %s", (_, action, observed) => {
    expect(planned(observed).join()).toContain(action);
    const alarmed = { ...observed, members: observed.members.with(0, member(0, { forks: FORKS })) };
    expect(planned(alarmed).join()).not.toContain(action);
    expect(condition(alarmed, "Degraded")).toBe("True LogForked");
    const aboutOther = observed.members.with(0, member(0, { forks: [{ name: "demo-7" }] }));
    expect(planned({ ...observed, members: aboutOther }).join()).toContain(action);
  });

  it("does not count on a volume of another cluster", () => {
    const observed = observe({}, third({ cluster: "f".repeat(32), forks: FORKS }));
    expect(condition(observed, "Degraded")).toBe("True ForeignVolume");
  });

  it("lasts while the member has its directory, although somebody has disarmed it on the others", () => {
    const kept = third({ role: "fenced", fence: { kind: "forked", reason: "x" }, forks: FORKS });
    const observed = observe({}, { ...DEAD, ...kept });
    expect([planned(observed), condition(observed, "Degraded")]).toEqual([[], "True LogForked"]);
  });
});

describe("volumes that were restored to different times", () => {
  const copy = (ordinal: number, chosen: number) =>
    member(ordinal, { role: "fenced", fence: { kind: "copied", reason: "x", chosen } });
  const intact = (ordinal: number) => member(ordinal, { role: "candidate", chosen: 9 });
  const voters = [0, 1, 2].map((ordinal) => voter(ordinal, { leader: false, live: null }));
  const leaderless = configuration(voters, { fromLeader: false, pending: null, leader: null });
  const restored = (...members: ObservedMember[]) => observe({}, { members, configuration: leaderless });

  it.each([
    ["demo-2 has the newest data, up to slot 9. Run", [copy(0, 5), copy(1, 9), intact(2)]],
    ["demo-1 has the newest data, up to slot 12. Run", [copy(0, 5), copy(1, 12), intact(2)]],
    ["first check demo-2", [copy(0, 5), copy(1, 7)]],
  ])("are kept, and the condition says: %s", (advice, members) => {
    const observed = restored(...members);
    expect([planned(observed), condition(observed, "Degraded")]).toEqual([[], "True MajorityLost"]);
    expect(JSON.stringify(plan(observed))).toContain(advice);
  });

  it.each([
    ["a quorum is left", [copy(0, 5), intact(1), intact(2)]],
    ["the log has forked", [copy(0, 5), copy(1, 7), { ...intact(2), forks: FORKS }]],
  ])("get no advice to recover if %s", (_, members) => {
    expect(JSON.stringify(plan(restored(...members)))).not.toContain("synod recover");
  });
});
