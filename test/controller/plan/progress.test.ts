import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { requireController } from "../../../src/kubernetes/target.ts";
import { claim, configuration, later, member, observe, pod, voter } from "./observation.ts";
import { ROLL_OUTS } from "./roll-outs.ts";

it.each(ROLL_OUTS)("the conditions of kstatus: %s", (_name, observed, expected, _health, cause) => {
  const found = plan(observed).status?.conditions?.filter(({ type }) => type === "Reconciling" || type === "Stalled");
  expect(found?.map(({ type, status }) => `${type}=${status}`).join()).toBe(expected);
  expect(found?.map(({ message }) => message).join()).toContain(cause);
});

it.each([0, 3])(
  "no recovery starts a job with refused privileges, with %i replicas and a graver problem",
  (replicas) => {
    const spec = { replicas, extraVolumes: [{ name: "host", hostPath: { path: "/" } }] };
    const observed = observe({ spec, replicas: 3 }, { claims: [claim(0, { terminating: true })] });
    expect(() => requireController(later(observed, 0).cluster)).toThrow("blocked");
  },
);

describe("the advice without a quorum", () => {
  const silent = { pods: [], members: [], configuration: null };
  const leaderless = configuration([voter(0), voter(1), voter(2)], { fromLeader: false });
  const alone = { pods: [pod(0, { ready: false })], members: [member(0)], configuration: leaderless };
  const adviceAfter = (observed: Observed, seconds: number) =>
    /synod (recover|backup restore)/.exec(JSON.stringify(later(later(observed, seconds), 0).cluster.status))?.[1];

  it.each([
    ["one member is left", observe({}, alone), "recover"],
    ["one member is left, and lists no members", observe({}, { ...alone, configuration: null }), "recover"],
    ["no member is left", observe({}, silent), undefined],
    ["only a backup is left", observe({ spec: { backup: { claimName: "b" } } }, silent), "backup restore"],
  ])("names no command while pods may only restart, and later one that can work: %s", (_name, observed, command) => {
    expect([adviceAfter(observed, 60), adviceAfter(observed, 120)]).toEqual([undefined, command]);
  });

  it("does not blame the member that is left", () => {
    expect(plan(later(observe({}, alone), 10)).notices).toEqual([]);
  });
});
