import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Action } from "../../../src/controller/plan/actions.ts";
import { Fixture, memberIdOf } from "./fixture.ts";

/** The timeouts of the calls that are not answered here: the list of members, and a change. */
const UNANSWERED_MS = [2_500, 5_000];
/** The factor by which the test shortens these timeouts. */
const HASTE = 10;

describe("members that do not answer in time", () => {
  let fixture: Fixture;
  /** The timeout of each call, and how many of those calls had timed out when it began. */
  let calls: { readonly ms: number; readonly after: number }[];

  beforeEach(async () => {
    fixture = await Fixture.start(5);
    await fixture.settle();
    calls = [];
    const signals: AbortSignal[] = [];
    const timeout = AbortSignal.timeout.bind(AbortSignal);
    vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => {
      calls.push({ ms, after: signals.filter(({ aborted }) => aborted).length });
      if (!UNANSWERED_MS.includes(ms)) return timeout(ms);
      const signal = timeout(ms / HASTE);
      signals.push(signal);
      return signal;
    });
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await fixture.close();
  });

  it("do not add up: when the leader does not list the members, all others are asked at once", async () => {
    for (const member of fixture.members) member.silent = ["/v1/members"];
    await fixture.reconciler(() => ({ actions: [], notices: [], status: null, againMs: null })).pass("n/x");
    expect(calls.filter(({ ms }) => ms === 2_500).map(({ after }) => after)).toEqual([0, 1, 1, 1, 1]);
  });

  it("hold up a change for 5 s, and the next pass looks again", async () => {
    const path = `/v1/members/${memberIdOf(1)}/transfer-leadership`;
    for (const member of fixture.members) member.silent = [path];
    const action: Action = { type: "transferLeadership", to: memberIdOf(1) };
    const reconciler = fixture.reconciler(() => ({ actions: [action], notices: [], status: null, againMs: null }));
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ code: "SYNOD_ERR_CHANGE_UNKNOWN" });
    expect(calls.at(-1)?.ms).toBe(5_000);
  });
});
