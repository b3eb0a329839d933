import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../../base/errors/table.ts";
import { isVoter } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { ChangeFailure, ChangeOutcome } from "../../../paxos/interface.ts";
import type { Context } from "../context.ts";
import type { MemberHealth } from "../health/member-health.ts";
import type { MemberRequest, MembersView, MemberAnswer } from "../peers/member-request-codec.ts";

type Needs = Pick<
  Context,
  "self" | "parts" | "clock" | "core" | "peers" | "status" | "step" | "linkedLeader" | "waitMs"
>;

/** The maximum number of open requests, counted separately for clients and for peers. */
const MAX_REQUESTS = bound("memberRequests", 64);
const TOO_MANY = "Too many membership requests are in progress on this member. Send one at a time.";
/**
 * The timeout for asking the leader for the member list. It is short, because that takes one round trip, and the caller
 * can fall back on this member's own list.
 */
const VIEW_TIMEOUT_MS = 1_000;
/** The pause before the next attempt when there is no leader to ask. */
const RETRY_MS = 50;
/** How long to wait for the leader's response before asking a new leader. */
const UNANSWERED_MS = 1_000;

interface Open {
  readonly request: MemberRequest;
  readonly done: (answer: MemberAnswer) => void;
  readonly acceptedAtMs: number;
  attemptAtMs: number;
  /** Whether the request was ever sent or begun, so that it may have been executed. */
  attempted: boolean;
  /** The leader that was asked and has not responded yet. */
  asked: MemberId | null;
  askedAtMs: number;
}

/**
 * Answers each membership request exactly once: locally if this member is the leader, otherwise by asking the leader.
 *
 * Repeating a change is safe, because the same change is never made twice. So requests are retried across leader
 * changes until their deadline.
 */
export class MemberRequests {
  readonly #context: Needs;
  readonly #health: MemberHealth;
  readonly #open = new Map<number, Open>();
  /** The callbacks of changes that this member passed to its core, by change id. */
  readonly #changes = new Map<number, (answer: MemberAnswer) => void>();
  /** The peers' requests that are in progress here, so that a retry is not passed to the Paxos core a second time. */
  readonly #fromPeers = new Set<string>();
  #nextId: number;

  constructor(context: Needs, health: MemberHealth) {
    this.#context = context;
    this.#health = health;
    this.#nextId = context.parts.nonceSeed;
  }

  get held(): number {
    return this.#open.size;
  }

  submit(request: MemberRequest, done: (answer: MemberAnswer) => void): void {
    if (this.#open.size >= MAX_REQUESTS.value) return done(new SynodError("SYNOD_ERR_BUSY", TOO_MANY));
    const nowMs = this.#context.clock.nowMs();
    this.#open.set(this.#nextId++, {
      request,
      done,
      acceptedAtMs: nowMs,
      attemptAtMs: nowMs,
      attempted: false,
      asked: null,
      askedAtMs: nowMs,
    });
    this.tick();
  }

  /** Starts attempts that are due, and fails requests whose deadline has passed. */
  tick(): void {
    const nowMs = this.#context.clock.nowMs();
    for (const [id, open] of this.#open) {
      const timeoutMs = open.request.type === "members" ? VIEW_TIMEOUT_MS : this.#context.waitMs("change");
      if (nowMs - open.acceptedAtMs >= timeoutMs) this.#finish(id, unanswered(open, "SYNOD_ERR_NO_LEADER", TIMED_OUT));
      else if (nowMs >= open.attemptAtMs && !this.#awaitsAnswer(open, nowMs)) this.#attempt(id, open, nowMs);
    }
  }

  /** Whether to keep waiting instead of resending a request: no new leader is known, and `askAgain` has not passed. */
  #awaitsAnswer({ asked, askedAtMs }: Open, nowMs: number): boolean {
    if (asked === null || this.#context.core.leads || (this.#context.linkedLeader ?? asked) !== asked) return false;
    return nowMs - askedAtMs < this.#context.waitMs("askAgain");
  }

  #attempt(id: number, open: Open, nowMs: number): void {
    open.attemptAtMs = nowMs + RETRY_MS;
    open.asked = null;
    if (this.#context.core.leads) {
      open.attemptAtMs = Infinity;
      open.attempted = true;
      return this.#serve(open.request, (answer) => this.#answered(id, answer));
    }
    const leader = this.#context.linkedLeader;
    if (leader === null && this.#context.status.has("removed"))
      return this.#finish(id, unanswered(open, "SYNOD_ERR_LEFT", CUT_OFF));
    if (leader === null || !this.#context.peers.send(leader, { type: "memberRequest", id, request: open.request }))
      return;
    open.attempted = true;
    open.asked = leader;
    open.askedAtMs = nowMs;
    open.attemptAtMs = nowMs + UNANSWERED_MS;
  }

  /** Handles a request from a peer that believes this member leads. `answer` is called at most once. */
  take(from: MemberId, id: number, request: MemberRequest, answer: (answer: MemberAnswer) => void): void {
    const key = `${from} ${id}`;
    if (this.#fromPeers.has(key)) return;
    if (this.#fromPeers.size >= MAX_REQUESTS.value) return answer(new SynodError("SYNOD_ERR_BUSY", TOO_MANY));
    this.#fromPeers.add(key);
    this.#serve(request, (outcome) => {
      this.#fromPeers.delete(key);
      answer(outcome);
    });
  }

  #serve(request: MemberRequest, done: (answer: MemberAnswer) => void): void {
    if (!this.#context.core.leads) return done(new SynodError("SYNOD_ERR_NO_LEADER"));
    if (request.type === "members") return done(this.view());
    if (request.type === "transfer") return done(this.#transfer(request.target) ?? this.view());
    const changeId = this.#nextId++;
    this.#changes.set(changeId, done);
    const { change, plannedFrom, force } = request;
    this.#context.step({ type: "changeConfiguration", request: { changeId, change, plannedFrom, force } });
  }

  /** This member's view of the membership. Only the leader knows how far behind each one is. */
  view(): MembersView {
    const { core } = this.#context;
    const { configuration, configurationSlot, configurationDone: done, chosenThrough } = core.status();
    const progress = core.memberProgress();
    return { configuration, configurationSlot, done, chosenThrough, progress, problems: this.#health.problems() };
  }

  /**
   * Starts a leadership transfer, or returns an error if `target` cannot take over. It checks first, because all
   * proposals wait during a transfer.
   */
  #transfer(target: MemberId): SynodError | null {
    const { self, core } = this.#context;
    if (!isVoter(core.configuration, target))
      return new SynodError("SYNOD_ERR_NO_SUCH_MEMBER", "Only a voter can lead. GET /v1/members lists the voters.");
    if (target === self) return null;
    if (!core.inContactWith(target) || !this.#health.isPeerLive(target))
      return new SynodError("SYNOD_ERR_NO_SUCCESSOR", CANNOT_LEAD);
    this.#context.step({ type: "transferLeadership", target, stopping: false });
    return null;
  }

  /** The core reports the outcome of a change that this member proposed. */
  changed(outcome: ChangeOutcome): void {
    const done = this.#changes.get(outcome.changeId);
    assert(done !== undefined, "the core answers each change exactly once");
    this.#changes.delete(outcome.changeId);
    done(outcome.ok ? this.view() : new SynodError(FAILURE_CODES[outcome.failure]));
  }

  /** Handles the leader's response to a request. */
  answered(from: MemberId, id: number, answer: MemberAnswer): void {
    if (this.#open.get(id)?.asked === from) this.#answered(id, answer);
  }

  #answered(id: number, answer: MemberAnswer): void {
    const open = this.#open.get(id);
    if (open === undefined) return;
    const tryNextLeader =
      answer instanceof SynodError && (answer.code === "SYNOD_ERR_NO_LEADER" || answer.code === "SYNOD_ERR_STOPPING");
    if (tryNextLeader) this.#retrySoon(open);
    else this.#finish(id, answer);
  }

  #retrySoon(open: Open): void {
    open.asked = null;
    open.attemptAtMs = this.#context.clock.nowMs() + RETRY_MS;
  }

  #finish(id: number, answer: MemberAnswer): void {
    const open = this.#open.get(id);
    this.#open.delete(id);
    open?.done(answer);
  }

  /** The link to `peer` closed, so unanswered requests to that peer go to the next leader. */
  linkClosed(peer: MemberId): void {
    for (const open of this.#open.values()) if (open.asked === peer) this.#retrySoon(open);
  }

  /** Fails all requests, because this member is stopping. A change in progress may still be made. */
  stop(): void {
    for (const [id, open] of this.#open) this.#finish(id, unanswered(open, "SYNOD_ERR_STOPPING", TIMED_OUT));
  }
}

const CANNOT_LEAD =
  "That member does not respond or is not live, so it cannot lead. Nothing was changed. Restart or reconnect it, or replace it if it is fenced.";
const TIMED_OUT =
  "The change was not completed in time, but may still take effect. Retry: the same change is never made twice.";
/**
 * The error message for a membership change that is unanswered when this member is removed, perhaps by that very
 * change.
 */
const CUT_OFF =
  "This member has left the cluster and cannot find out whether the change was made. Retry on another member: the same change is never made twice.";

/**
 * The error for a request without a response: `code`, or `SYNOD_ERR_CHANGE_UNKNOWN` with the given message for a change
 * that a leader may have received.
 */
function unanswered({ request, attempted }: Open, code: ErrorCode, unknownOutcome: string): SynodError {
  return request.type === "change" && attempted
    ? new SynodError("SYNOD_ERR_CHANGE_UNKNOWN", unknownOutcome)
    : new SynodError(code);
}

/** The error code for each failure of a change. After `SYNOD_ERR_NO_LEADER` the request goes to the next leader. */
const FAILURE_CODES: Readonly<Record<ChangeFailure, ErrorCode>> = {
  notLeader: "SYNOD_ERR_NO_LEADER",
  notReady: "SYNOD_ERR_NO_LEADER",
  unknown: "SYNOD_ERR_NO_LEADER",
  changePending: "SYNOD_ERR_CHANGE_PENDING",
  stalePlan: "SYNOD_ERR_STALE_CONFIGURATION",
  learnerLags: "SYNOD_ERR_LEARNER_LAGS",
  noLiveQuorum: "SYNOD_ERR_NO_LIVE_QUORUM",
  noSuccessor: "SYNOD_ERR_NO_SUCCESSOR",
  unknownMember: "SYNOD_ERR_NO_SUCH_MEMBER",
  removedMember: "SYNOD_ERR_MEMBER_REMOVED",
  nameTaken: "SYNOD_ERR_NAME_TAKEN",
  tooManyMembers: "SYNOD_ERR_TOO_MANY_MEMBERS",
  lastVoter: "SYNOD_ERR_LAST_VOTER",
};
