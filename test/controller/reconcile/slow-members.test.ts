import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Fixture, memberIdOf, planOf } from "./fixture.ts";

describe("members that do not answer in time", () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await Fixture.start(5);
    await fixture.settle();
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await fixture.close();
  });

  /**
   * Makes the members ignore `path`. When such a request arrives, the timeouts of `ms` expire. Returns a list that says
   * for each of these timeouts how many had expired when it began.
   */
  function timeOut(path: string, ms: number): readonly number[] {
    const timeouts: AbortController[] = [];
    const expiredBefore: number[] = [];
    const real = AbortSignal.timeout.bind(AbortSignal);
    vi.spyOn(AbortSignal, "timeout").mockImplementation((asked) => {
      if (asked !== ms) return real(asked);
      expiredBefore.push(timeouts.filter(({ signal }) => signal.aborted).length);
      const timeout = new AbortController();
      timeouts.push(timeout);
      return timeout.signal;
    });
    for (const member of fixture.members)
      member.ignores = (asked) => {
        if (asked === path) for (const timeout of timeouts) timeout.abort(new DOMException("late", "TimeoutError"));
        return asked === path;
      };
    return expiredBefore;
  }

  it("do not add up: when the leader does not list the members, all others are asked at once", async () => {
    const expiredBefore = timeOut("/v1/members", 2_500);
    await fixture.reconciler(planOf()).pass("n/x");
    expect(expiredBefore).toEqual([0, 1, 1, 1, 1]);
  });

  it("hold up a change for 5 s, and the next pass looks again", async () => {
    timeOut(`/v1/members/${memberIdOf(1)}/transfer-leadership`, 5_000);
    const reconciler = fixture.reconciler(planOf({ type: "transferLeadership", to: memberIdOf(1) }));
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ code: "SYNOD_ERR_CHANGE_UNKNOWN" });
    expect(AbortSignal.timeout).toHaveBeenLastCalledWith(5_000);
  });
});
