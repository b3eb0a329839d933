import { describe, expect, it } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import type { Result } from "../../../../src/store/results.ts";
import { inSession, put, withKey } from "../../../store/helpers.ts";
import { WriteWorld } from "./write-world.ts";

const PLAIN = put("a", "");
const REPEATABLE = [
  ["an idempotency key", put("a", "", withKey("once"))],
  ["a session", put("a", "", inSession(1, 1))],
] as const;
const WRITTEN: Result = { type: "written", revision: 7 };
const LEADER = memberIdOf(1);
const TIMEOUT_MS = 5_000;

/** Events that make the outcome of the latest batch unknown. */
const UNKNOWN_ENDS: readonly (readonly [string, boolean, (world: WriteWorld) => void])[] = [
  [
    "its leader lost leadership before the proposal was chosen",
    true,
    (world) => world.router.failed(world.lastId, "unknown"),
  ],
  ["the link closed on which it was forwarded", false, (world) => world.router.linkClosed(LEADER)],
  ["the leader returned too many results", false, (world) => world.forwarded(LEADER, world.lastId, [WRITTEN, WRITTEN])],
];

/** Sends one write, and makes its outcome unknown. */
function withUnknownOutcome(command: Uint8Array, leads: boolean, end: (world: WriteWorld) => void) {
  const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
  world.leads = leads;
  const answers = world.submit(command);
  world.router.route();
  end(world);
  return { world, answers };
}

describe("a write that was certainly not executed", () => {
  it.each(["notLeader", "superseded"] as const)("waits and is sent again (%s)", (failure) => {
    const world = new WriteWorld();
    world.leads = true;
    const answers = world.submit(PLAIN);
    world.router.route();
    world.router.failed(world.lastId, failure);
    expect(answers).toEqual([]);
    expect(world.admission.sizes).toEqual({ held: 1, waiting: 1 });
    world.leads = false;
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([null, LEADER]);
    world.forwarded(LEADER, world.lastId, [WRITTEN]);
    expect(answers).toEqual([WRITTEN]);
  });

  it.each([
    ["busy", "SYNOD_ERR_BUSY"],
    ["diskFull", "SYNOD_ERR_NO_SPACE"],
  ] as const)("fails with the reason (%s)", (failure, code) => {
    const world = new WriteWorld();
    world.leads = true;
    const answers = world.submit(PLAIN);
    world.router.route();
    world.router.failed(world.lastId, failure);
    expect(answers).toEqual([code]);
    expect(world.ended).toEqual([{ outcome: failure, commands: 1, seconds: 0 }]);
    expect(world.admission.sizes).toEqual({ held: 0, waiting: 0 });
  });
});

describe.each(UNKNOWN_ENDS)("a write with an unknown outcome, because %s,", (_, leads, end) => {
  it.each([
    ["a write", PLAIN],
    ["opening a session", encodeCommand({ type: "openSession" })],
  ])("reports that and is never sent again if a duplicate could not be detected: %s", (_, command) => {
    const { world, answers } = withUnknownOutcome(command, leads, end);
    expect(answers).toEqual(["SYNOD_ERR_OUTCOME_UNKNOWN"]);
    world.router.route();
    expect(world.sent).toHaveLength(1);
    expect(world.admission.sizes).toEqual({ held: 0, waiting: 0 });
  });

  it.each(REPEATABLE)("is sent again and gets the result if %s makes that safe", (_, command) => {
    const { world, answers } = withUnknownOutcome(command, leads, end);
    expect(answers).toEqual([]);
    world.leads = false;
    world.router.route();
    expect(world.sent).toHaveLength(2);
    world.forwarded(LEADER, world.lastId, [WRITTEN]);
    expect(answers).toEqual([WRITTEN]);
  });

  it.each<Result>([
    { type: "refused", code: "SYNOD_ERR_BUSY", revision: 0 },
    { type: "refused", code: "SYNOD_ERR_SESSION_EXPIRED", revision: 0 },
    { type: "denied", reason: "permissionDenied" },
  ])("stays unknown after a refusal that the state does not remember: %j", (refusal) => {
    const { world, answers } = withUnknownOutcome(put("a", "", inSession(1, 1)), leads, end);
    world.leads = false;
    world.router.route();
    world.forwarded(LEADER, world.lastId, [refusal]);
    expect(answers).toEqual(["SYNOD_ERR_OUTCOME_UNKNOWN"]);
  });

  it.each(REPEATABLE)("is never reported as not executed, even if %s makes a retry safe", (_, command) => {
    const lastWords: Record<string, (world: WriteWorld) => void> = {
      "no leader in time": (world) => {
        world.nowMs = TIMEOUT_MS;
        world.router.expire();
      },
      "this member stops": (world) => world.router.stop(),
      "the next leader is busy": (world) => {
        world.leads = true;
        world.router.route();
        world.router.failed(world.lastId, "busy");
      },
      "the next leader's disk is full": (world) => {
        world.leads = false;
        world.router.route();
        world.forwarded(LEADER, world.lastId, [new SynodError("SYNOD_ERR_NO_SPACE")]);
      },
    };
    for (const [what, happens] of Object.entries(lastWords)) {
      const { world, answers } = withUnknownOutcome(command, leads, end);
      happens(world);
      expect({ what, answers }).toEqual({ what, answers: ["SYNOD_ERR_OUTCOME_UNKNOWN"] });
    }
  });
});

describe("a write that a peer forwarded", () => {
  it("is returned to that peer as unknown if it may have been executed, even if a retry would be safe", () => {
    const world = new WriteWorld();
    world.leads = true;
    const answers = [world.submit(PLAIN, true), world.submit(put("b", "", withKey("once")), true)];
    world.router.route();
    world.leads = false;
    world.router.failed(world.lastId, "unknown");
    world.router.route();
    expect(answers).toEqual([["SYNOD_ERR_OUTCOME_UNKNOWN"], ["SYNOD_ERR_OUTCOME_UNKNOWN"]]);
    expect(world.sent).toHaveLength(1);
  });
});

describe("a forwarded write", () => {
  it("ignores answers from other members, and the loss of their links", () => {
    const world = new WriteWorld();
    const answers = world.submit(PLAIN);
    world.router.route();
    world.forwarded(memberIdOf(2), world.lastId, [WRITTEN]);
    world.router.linkClosed(memberIdOf(2));
    expect(answers).toEqual([]);
    expect(world.admission.sizes).toEqual({ held: 1, waiting: 0 });
    world.forwarded(LEADER, world.lastId, [WRITTEN]);
    expect(answers).toEqual([WRITTEN]);
  });

  it("is sent again alone if the leader refused only this one", () => {
    const world = new WriteWorld();
    const answers = ["a", "b", "c"].map((key) => world.submit(put(key, "")));
    world.router.route();
    world.forwarded(LEADER, world.lastId, [
      WRITTEN,
      new SynodError("SYNOD_ERR_NO_LEADER"),
      new SynodError("SYNOD_ERR_BUSY"),
    ]);
    expect(answers).toEqual([[WRITTEN], [], ["SYNOD_ERR_BUSY"]]);
    world.leader = memberIdOf(2);
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b", "c"], ["b"]]);
  });
});

describe("an expired write", () => {
  it("was not executed if it was never sent", () => {
    const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
    world.leader = null;
    const early = world.submit(put("a", ""));
    world.nowMs = 1;
    const late = world.submit(put("b", ""));
    world.nowMs = TIMEOUT_MS - 1;
    world.router.expire();
    expect(early).toEqual([]);
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    expect([early, late]).toEqual([["SYNOD_ERR_NO_LEADER"], []]);
    world.leader = LEADER;
    world.router.route();
    expect(world.sentKeys).toEqual([["b"]]);
  });

  it.each([
    ["proposed", true],
    ["forwarded", false],
  ])("may have been executed if it was %s, and later answers are ignored", (_, leads) => {
    const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
    world.leads = leads;
    const answers = world.submit(REPEATABLE[0][1]);
    world.router.route();
    world.nowMs = TIMEOUT_MS - 1;
    world.router.expire();
    expect(answers).toEqual([]);
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    expect(answers).toEqual(["SYNOD_ERR_OUTCOME_UNKNOWN"]);
    world.router.applied(world.lastId, [{ type: "timeAdvanced" }, WRITTEN]);
    world.forwarded(LEADER, world.lastId, [WRITTEN]);
    world.router.failed(world.lastId, "notLeader");
    world.router.linkClosed(LEADER);
    world.router.route();
    expect(answers).toHaveLength(1);
    expect(world.sent).toHaveLength(1);
    expect(world.admission.sizes).toEqual({ held: 0, waiting: 0 });
  });
});

describe("a member that stops", () => {
  it("reports waiting writes as not executed, and sent ones as unknown", () => {
    const world = new WriteWorld({ turnBytes: 1 });
    const underWay = world.submit(put("a", ""));
    const waiting = world.submit(put("b", ""));
    world.router.route();
    world.router.stop();
    expect({ underWay, waiting }).toEqual({ underWay: ["SYNOD_ERR_OUTCOME_UNKNOWN"], waiting: ["SYNOD_ERR_STOPPING"] });
    expect(world.admission.sizes).toEqual({ held: 0, waiting: 0 });
  });
});

describe("the deadline of a write", () => {
  it("does not depend on the other writes in its batch", () => {
    const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
    world.leader = null;
    const old = world.submit(PLAIN);
    world.nowMs = TIMEOUT_MS - 100;
    const fresh = world.submit(PLAIN);
    world.leader = LEADER;
    world.router.route();
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    expect({ old, fresh }).toEqual({ old: ["SYNOD_ERR_OUTCOME_UNKNOWN"], fresh: [] });
    world.forwarded(LEADER, world.lastId, [WRITTEN, WRITTEN]);
    expect({ old, fresh }).toEqual({ old: ["SYNOD_ERR_OUTCOME_UNKNOWN"], fresh: [WRITTEN] });
    expect(world.admission.sizes).toEqual({ held: 0, waiting: 0 });
  });

  it("also holds for an older write that was queued again behind a newer one", () => {
    const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
    const old = world.submit(PLAIN);
    world.router.route();
    world.nowMs = 3_000;
    world.submit(PLAIN);
    world.forwarded(LEADER, world.lastId, [new SynodError("SYNOD_ERR_NO_LEADER")]);
    world.leader = memberIdOf(2);
    world.router.route();
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    expect(old).toEqual(["SYNOD_ERR_OUTCOME_UNKNOWN"]);
  });

  it.each([
    [true, "SYNOD_ERR_BUSY"],
    [false, "SYNOD_ERR_NO_LEADER"],
  ] as const)("is reported with its reason (there is a leader: %s)", (leads, code) => {
    const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
    Object.assign(world, { leads, leader: null, roomBytes: 0 });
    const answers = world.submit(PLAIN);
    world.router.route();
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    expect(answers).toEqual([code]);
  });

  it("is a little earlier for a forwarded write that was not proposed, so that the peer gets the answer in time", () => {
    const world = new WriteWorld({ timeoutMs: TIMEOUT_MS });
    Object.assign(world, { leads: true, roomBytes: 0 });
    const [own, peers] = [world.submit(PLAIN), world.submit(PLAIN, true)];
    world.nowMs = TIMEOUT_MS - 500;
    world.router.expire();
    expect({ own, peers }).toEqual({ own: [], peers: ["SYNOD_ERR_BUSY"] });
  });
});

describe("writes that a leader refused", () => {
  it.each(["SYNOD_ERR_NO_LEADER", "SYNOD_ERR_STOPPING"] as const)("go to the next leader (%s)", (code) => {
    const world = new WriteWorld();
    const answers = world.submit(PLAIN);
    world.router.route();
    world.forwarded(LEADER, world.lastId, [new SynodError(code)]);
    world.leader = memberIdOf(2);
    world.router.route();
    world.forwarded(memberIdOf(2), world.lastId, [WRITTEN]);
    expect(answers).toEqual([WRITTEN]);
  });

  it("are sent again in their original order, before newer ones", () => {
    const world = new WriteWorld({ batchCommands: 1 });
    world.leads = true;
    for (const key of ["a", "b", "c"]) world.submit(put(key, ""));
    world.router.route();
    for (const { id } of world.sent.splice(0)) world.router.failed(id, "superseded");
    world.submit(put("d", ""));
    world.router.route();
    expect(world.sentKeys).toEqual([["a"], ["b"], ["c"], ["d"]]);
  });

  it("keep their order if the link accepted none of them", () => {
    const world = new WriteWorld({ batchCommands: 1 });
    world.linkTakesMore = false;
    for (const key of ["a", "b", "c"]) world.submit(put(key, ""));
    expect(world.router.route()).toBe(false);
    world.linkTakesMore = true;
    world.router.route();
    expect(world.sentKeys).toEqual([["a"], ["b"], ["c"]]);
  });
});

it("an answer to a batch of the previous boot matches no batch of this boot", () => {
  const [earlier, later] = [new WriteWorld({}, 1_000), new WriteWorld({}, 777_000)];
  earlier.submit(put("earlier", ""));
  earlier.router.route();
  const answers = later.submit(put("later", ""));
  later.router.route();
  later.forwarded(LEADER, earlier.lastId, [WRITTEN]);
  expect(answers).toEqual([]);
});

describe("writes during an election", () => {
  const CANDIDATE = memberIdOf(2);

  it("go to the candidate that is likely to win", () => {
    const world = new WriteWorld();
    Object.assign(world, { leader: null, candidate: CANDIDATE });
    world.submit(PLAIN);
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([CANDIDATE]);
  });

  it("go to the candidate, then to the old leader, and to neither again until the leader changes", () => {
    const world = new WriteWorld();
    world.candidate = CANDIDATE;
    world.submit(PLAIN);
    world.router.route();
    world.forwarded(CANDIDATE, world.lastId, [new SynodError("SYNOD_ERR_NO_LEADER")]);
    world.router.route();
    world.forwarded(LEADER, world.lastId, [new SynodError("SYNOD_ERR_NO_LEADER")]);
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([CANDIDATE, LEADER]);
    world.router.forgetRefusals();
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([CANDIDATE, LEADER, CANDIDATE]);
  });

  it("wait on the candidate, and are proposed when it wins", () => {
    const world = new WriteWorld();
    Object.assign(world, { leader: null, campaigns: true });
    const answers = world.submit(PLAIN, true);
    world.router.route();
    expect({ answers, sent: world.sent }).toEqual({ answers: [], sent: [] });
    Object.assign(world, { campaigns: false, leads: true });
    world.router.route();
    expect(world.sent).toHaveLength(1);
  });

  it("are returned by a candidate that did not win", () => {
    const world = new WriteWorld();
    Object.assign(world, { leader: null, campaigns: true });
    const answers = world.submit(PLAIN, true);
    world.router.route();
    world.campaigns = false;
    world.router.route();
    expect(answers).toEqual(["SYNOD_ERR_NO_LEADER"]);
  });
});
