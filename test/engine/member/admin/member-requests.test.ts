import { describe, expect, it } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { MemberRequests } from "../../../../src/engine/member/admin/member-requests.ts";
import { waitMs } from "../../../../src/engine/member/request-timeouts.ts";
import type { Configuration } from "../../../../src/paxos/configuration.ts";
import { type MemberId, slot } from "../../../../src/paxos/ids.ts";
import type { ChangeFailure, ChangeRequest } from "../../../../src/paxos/interface.ts";
import { memberIdOf, scenarioConfiguration } from "../../../../src/simulation/scenario/names.ts";
import type {
  MemberRequest,
  MembersView,
  MemberAnswer,
} from "../../../../src/engine/member/peers/member-request-codec.ts";
import { fake } from "../fake.ts";

const [A, B, C] = [1, 2, 3].map((number) => memberIdOf(number)) as [MemberId, MemberId, MemberId];
const CONFIGURATION: Configuration = { voters: [{ id: A, name: "a", address: "h:1" }], learners: [], removed: [] };
const VIEW: MembersView = {
  configuration: CONFIGURATION,
  configurationSlot: slot(7),
  done: true,
  chosenThrough: slot(9),
  progress: [],
  problems: new Map(),
};
const REMOVE_C: MemberRequest = {
  type: "change",
  change: { type: "remove", memberId: C },
  plannedFrom: null,
  force: false,
};
const MEMBERS: MemberRequest = { type: "members" };

/** A fake member: tests set its properties and read the calls that it recorded. */
class World {
  time = 0;
  commitMs = 0;
  isLeader = false;
  hasLeft = false;
  leader: MemberId | null = null;
  linkTakes = true;
  readonly asked: { readonly leader: MemberId; readonly id: number; readonly request: MemberRequest }[] = [];
  readonly changes: ChangeRequest[] = [];
  readonly transfers: (MemberId | null)[] = [];

  readonly requests = new MemberRequests(
    fake(() => ({
      parts: { nonceSeed: 100 },
      clock: { nowMs: () => this.time },
      waitMs: (wait) => waitMs(wait, { commitMs: this.commitMs, slowestVoteMs: this.commitMs }),
      status: { has: (condition) => condition === "removed" && this.hasLeft },
      linkedLeader: this.leader,
      core: {
        leads: this.isLeader,
        configuration: scenarioConfiguration(2),
        inContactWith: () => true,
        status: () => fake(() => ({ ...VIEW, configurationDone: true })),
        memberProgress: () => [],
      },
      peers: {
        send: (leader, sent) =>
          this.linkTakes &&
          sent.type === "memberRequest" &&
          this.asked.push({ leader, id: sent.id, request: sent.request }) > 0,
      },
      step: (input) => {
        if (input.type === "changeConfiguration") this.changes.push(input.request);
        if (input.type === "transferLeadership") this.transfers.push(input.target);
      },
    })),
    fake(() => ({ problems: () => new Map(), isPeerLive: () => true })),
  );

  /** Submits a request and returns its answers. */
  submit(request: MemberRequest): MemberAnswer[] {
    const answers: MemberAnswer[] = [];
    this.requests.submit(request, (answer) => answers.push(answer));
    return answers;
  }

  take(from: MemberId, id: number, request: MemberRequest): MemberAnswer[] {
    const answers: MemberAnswer[] = [];
    this.requests.take(from, id, request, (answer) => answers.push(answer));
    return answers;
  }

  /** Moves the clock in the steps of a member's timer. */
  pass(ms: number): void {
    for (const endMs = this.time + ms; this.time < endMs;) {
      this.time += 50;
      this.requests.tick();
    }
  }

  get lastAsked(): { readonly leader: MemberId; readonly id: number } {
    const last = this.asked.at(-1);
    if (last === undefined) throw new Error("nobody was asked");
    return last;
  }

  /** Makes the core answer its latest change. */
  core(failure: ChangeFailure | null): void {
    const changeId = this.changes.at(-1)?.changeId ?? -1;
    this.requests.changed(failure === null ? { changeId, ok: true, slot: slot(7) } : { changeId, ok: false, failure });
  }

  answer(answer: MemberAnswer): void {
    this.requests.answered(this.lastAsked.leader, this.lastAsked.id, answer);
  }
}

function codes(answers: readonly MemberAnswer[]): string[] {
  return answers.map((answer) => (answer instanceof SynodError ? answer.code : "view"));
}

describe("a leader's own request", () => {
  it("to list the members is answered immediately", () => {
    const world = new World();
    world.isLeader = true;
    expect(world.submit(MEMBERS)).toEqual([VIEW]);
    expect(world.requests.held).toBe(0);
  });

  it("to change the configuration goes to the core once, and is answered when the core has an outcome", () => {
    const world = new World();
    world.isLeader = true;
    const request: MemberRequest = {
      type: "change",
      change: { type: "remove", memberId: C },
      plannedFrom: slot(5),
      force: true,
    };
    const answers = world.submit(request);
    world.pass(5_000);
    expect(world.changes).toEqual([
      { changeId: expect.any(Number) as number, change: { type: "remove", memberId: C }, plannedFrom: 5, force: true },
    ]);
    expect(answers).toEqual([]);
    world.core(null);
    expect(answers).toEqual([VIEW]);
  });

  it("to transfer leadership is answered with the result", () => {
    const world = new World();
    world.isLeader = true;
    expect(codes(world.submit({ type: "transfer", target: B }))).toEqual(["view"]);
    expect(codes(world.submit({ type: "transfer", target: C }))).toEqual(["SYNOD_ERR_NO_SUCH_MEMBER"]);
    expect(world.transfers).toEqual([B]);
  });

  it.each<[ChangeFailure, string]>([
    ["changePending", "SYNOD_ERR_CHANGE_PENDING"],
    ["stalePlan", "SYNOD_ERR_STALE_CONFIGURATION"],
    ["learnerLags", "SYNOD_ERR_LEARNER_LAGS"],
    ["noLiveQuorum", "SYNOD_ERR_NO_LIVE_QUORUM"],
    ["unknownMember", "SYNOD_ERR_NO_SUCH_MEMBER"],
    ["removedMember", "SYNOD_ERR_MEMBER_REMOVED"],
    ["nameTaken", "SYNOD_ERR_NAME_TAKEN"],
    ["tooManyMembers", "SYNOD_ERR_TOO_MANY_MEMBERS"],
    ["lastVoter", "SYNOD_ERR_LAST_VOTER"],
    ["noSuccessor", "SYNOD_ERR_NO_SUCCESSOR"],
  ])("that the core refuses as %s fails with %s and is not retried", (failure, code) => {
    const world = new World();
    world.isLeader = true;
    const answers = world.submit(REMOVE_C);
    world.core(failure);
    world.pass(20_000);
    expect(codes(answers)).toEqual([code]);
    expect(world.changes).toHaveLength(1);
  });
});

describe("a request on a member that does not lead", () => {
  it("waits until a leader is known, and is sent to it once", () => {
    const world = new World();
    const answers = world.submit(REMOVE_C);
    world.pass(500);
    expect(world.asked).toEqual([]);
    world.leader = B;
    world.pass(500);
    expect(world.asked).toEqual([{ leader: B, id: expect.any(Number) as number, request: REMOVE_C }]);
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
    world.pass(20_000);
    expect(world.asked).toHaveLength(1);
  });

  it("is handled here if this member becomes the leader", () => {
    const world = new World();
    const answers = world.submit(REMOVE_C);
    world.isLeader = true;
    world.pass(50);
    world.core(null);
    expect(answers).toEqual([VIEW]);
    expect(world.asked).toEqual([]);
  });

  it("is sent again if the link did not accept it", () => {
    const world = new World();
    world.leader = B;
    world.linkTakes = false;
    const answers = world.submit(REMOVE_C);
    world.linkTakes = true;
    world.pass(50);
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
  });

  it("goes to the next leader if the first one no longer leads, or stops", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    for (const [code, next] of [
      ["SYNOD_ERR_NO_LEADER", C],
      ["SYNOD_ERR_STOPPING", A],
    ] as const) {
      world.leader = next;
      world.answer(new SynodError(code));
      expect(world.lastAsked.leader).not.toBe(next);
      world.pass(50);
      expect(world.lastAsked.leader).toBe(next);
    }
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
  });

  it("fails with the leader's refusal", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    world.answer(new SynodError("SYNOD_ERR_LAST_VOTER"));
    world.pass(20_000);
    expect(codes(answers)).toEqual(["SYNOD_ERR_LAST_VOTER"]);
  });

  it("is sent again after the link to the leader has closed, but not after another link has", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    world.requests.linkClosed(C);
    world.pass(500);
    expect(world.asked).toHaveLength(1);
    world.requests.linkClosed(B);
    world.leader = C;
    world.pass(50);
    expect(world.asked.map(({ leader }) => leader)).toEqual([B, C]);
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
  });

  it("is sent again after a second without an answer", () => {
    const world = new World();
    world.leader = B;
    world.submit(REMOVE_C);
    world.pass(950);
    expect(world.asked).toHaveLength(1);
    world.pass(50);
    expect(world.asked.map(({ leader }) => leader)).toEqual([B, B]);
    expect(new Set(world.asked.map(({ id }) => id)).size).toBe(1);
  });

  it("is not sent again to a slow leader, whose late answer counts even if contact was lost for a while", () => {
    const world = new World();
    world.commitMs = 2_000;
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    world.pass(5_000);
    world.leader = null;
    world.pass(6_000);
    world.answer(VIEW);
    expect([answers, world.asked.length]).toEqual([[VIEW], 1]);
  });

  it("does not wait for a slow leader that has a successor", () => {
    const world = new World();
    world.commitMs = 2_000;
    world.leader = B;
    world.submit(REMOVE_C);
    world.leader = C;
    world.pass(1_000);
    expect(world.asked.map(({ leader }) => leader)).toEqual([B, C]);
  });

  it("accepts an answer only from the member that was asked last, and only one", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    const { id } = world.lastAsked;
    world.requests.answered(C, id, VIEW);
    world.requests.answered(B, id + 1, VIEW);
    expect(answers).toEqual([]);
    world.answer(VIEW);
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
  });

  it("to change the configuration fails after ten seconds without a leader", () => {
    const world = new World();
    const answers = world.submit(REMOVE_C);
    world.pass(10_000);
    expect(codes(answers)).toEqual(["SYNOD_ERR_NO_LEADER"]);
  });

  it("to change the configuration has an unknown outcome after ten seconds without an answer", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    world.pass(9_950);
    expect(answers).toEqual([]);
    world.pass(50);
    expect(codes(answers)).toEqual(["SYNOD_ERR_CHANGE_UNKNOWN"]);
    expect(world.requests.held).toBe(0);
  });

  it("to list the members fails after one second, so that the caller can use what this member knows", () => {
    const world = new World();
    const answers = world.submit(MEMBERS);
    world.pass(950);
    expect(answers).toEqual([]);
    world.pass(50);
    expect(codes(answers)).toEqual(["SYNOD_ERR_NO_LEADER"]);
  });
});

describe("a leader that loses its leadership during a change", () => {
  it.each<ChangeFailure>(["notLeader", "notReady", "unknown"])("asks the next one when the core says %s", (failure) => {
    const world = new World();
    world.isLeader = true;
    const answers = world.submit(REMOVE_C);
    world.isLeader = false;
    world.core(failure);
    world.leader = B;
    world.pass(100);
    expect(world.asked).toEqual([{ leader: B, id: expect.any(Number) as number, request: REMOVE_C }]);
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
  });

  it("asks its own core again if it leads again", () => {
    const world = new World();
    world.isLeader = true;
    const answers = world.submit(REMOVE_C);
    world.core("unknown");
    world.pass(100);
    expect(new Set(world.changes.map(({ changeId }) => changeId)).size).toBe(2);
    world.core(null);
    expect(answers).toEqual([VIEW]);
  });
});

describe("a member that was removed", () => {
  it("still accepts the answer of the leader that it asked before", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    world.hasLeft = true;
    world.leader = null;
    world.pass(950);
    world.answer(VIEW);
    expect(answers).toEqual([VIEW]);
  });

  it("immediately reports that it cannot learn the outcome of a change", () => {
    const world = new World();
    world.leader = B;
    const answers = world.submit(REMOVE_C);
    world.hasLeft = true;
    world.leader = null;
    world.requests.linkClosed(B);
    world.pass(50);
    expect(answers).toMatchObject([
      { code: "SYNOD_ERR_CHANGE_UNKNOWN", message: expect.stringContaining("has left the cluster") as string },
    ]);
  });

  it("immediately refuses new requests", () => {
    const world = new World();
    world.hasLeft = true;
    expect([codes(world.submit(REMOVE_C)), codes(world.submit(MEMBERS))]).toEqual([
      ["SYNOD_ERR_LEFT"],
      ["SYNOD_ERR_LEFT"],
    ]);
    expect(world.requests.held).toBe(0);
  });
});

describe("a peer's request", () => {
  it("that is repeated while it is in progress goes to the core once and is answered once", () => {
    const world = new World();
    world.isLeader = true;
    const answers = world.take(B, 1, REMOVE_C);
    expect(world.take(B, 1, REMOVE_C)).toEqual([]);
    expect(world.changes).toHaveLength(1);
    world.core(null);
    expect(answers).toEqual([VIEW]);
  });

  it("that is repeated after its answer was lost goes to the core again", () => {
    const world = new World();
    world.isLeader = true;
    world.take(B, 1, REMOVE_C);
    world.core(null);
    const again = world.take(B, 1, REMOVE_C);
    world.core(null);
    expect(again).toEqual([VIEW]);
    expect(world.changes).toHaveLength(2);
  });

  it("is distinguished from another peer's request with the same number", () => {
    const world = new World();
    world.isLeader = true;
    world.take(B, 1, REMOVE_C);
    world.take(C, 1, REMOVE_C);
    expect(world.changes).toHaveLength(2);
  });

  it("is refused if this member does not lead", () => {
    const world = new World();
    expect(codes(world.take(B, 1, REMOVE_C))).toEqual(["SYNOD_ERR_NO_LEADER"]);
    expect(codes(world.take(B, 2, MEMBERS))).toEqual(["SYNOD_ERR_NO_LEADER"]);
    expect(world.changes).toEqual([]);
  });
});

describe("limits", () => {
  it("64 client requests can be open; the next one is refused until one has ended", () => {
    const world = new World();
    world.leader = B;
    for (let count = 0; count < 64; count++) expect(world.submit(REMOVE_C)).toEqual([]);
    expect(codes(world.submit(REMOVE_C))).toEqual(["SYNOD_ERR_BUSY"]);
    world.answer(VIEW);
    expect(world.submit(REMOVE_C)).toEqual([]);
    expect(world.requests.held).toBe(64);
  });

  it("64 peer requests can be open in addition to those of clients", () => {
    const world = new World();
    world.isLeader = true;
    world.submit(REMOVE_C);
    for (let id = 0; id < 64; id++) expect(world.take(B, id, REMOVE_C)).toEqual([]);
    expect(codes(world.take(B, 64, REMOVE_C))).toEqual(["SYNOD_ERR_BUSY"]);
    world.core(null);
    expect(world.take(B, 65, REMOVE_C)).toEqual([]);
  });
});

it("a stopping member answers all requests: the outcome of a change is unknown, and a list was not made", () => {
  const world = new World();
  const unasked = world.submit(REMOVE_C);
  world.leader = B;
  const change = world.submit(REMOVE_C);
  const look = world.submit(MEMBERS);
  world.requests.stop();
  expect([unasked, change, look].map(codes)).toEqual([
    ["SYNOD_ERR_STOPPING"],
    ["SYNOD_ERR_CHANGE_UNKNOWN"],
    ["SYNOD_ERR_STOPPING"],
  ]);
  expect(world.requests.held).toBe(0);
});
