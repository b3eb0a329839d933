import { SynodError } from "../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../base/errors/table.ts";
import type { Configuration } from "../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import type { ChangeFailure, ChangeOutcome, ChangeRequest } from "../../paxos/interface.ts";
import type { MemberProgress } from "../../paxos/leader.ts";
import type { Problem } from "../health/verdict.ts";

/** Requests that only the leader can answer. */
export type MemberRequest =
  /** Changes the configuration. Answered when the change is done (rule 16a, change done). */
  | ({ readonly type: "change" } & Omit<ChangeRequest, "changeId">)
  /** Hands leadership to `target`. Answered when the transfer has begun. */
  | { readonly type: "transfer"; readonly target: MemberId }
  /** Lists the members and how far behind each one is. */
  | { readonly type: "members" };

export interface MembersView {
  readonly configuration: Configuration;
  readonly configurationSlot: Slot;
  /** Whether the last configuration change is done; null if the response does not come from the leader. */
  readonly done: boolean | null;
  readonly chosenThrough: Slot;
  readonly progress: readonly MemberProgress[];
  /** The gravest problem of each member that the leader is in contact with; null for one that is ready. */
  readonly problems: ReadonlyMap<MemberId, Problem | null>;
}

export type MemberAnswer = MembersView | SynodError;

/** The parts of the member that `MemberRequests` uses. */
export interface MemberRequestDeps {
  nowMs(): number;
  waitMs(wait: "change" | "askAgain"): number;
  leads(): boolean;
  /** Whether this member was removed. The leader no longer talks to it, and it will not learn of a new leader. */
  left(): boolean;
  /** The leader, if it is known and linked. */
  linkedLeader(): MemberId | null;
  /** Returns false if the request was not sent. */
  ask(leader: MemberId, id: number, request: MemberRequest): boolean;
  change(request: ChangeRequest): void;
  transfer(target: MemberId): SynodError | null;
  view(): MembersView;
}

/** The maximum number of open requests, counted separately for clients and for peers. */
const MAX_REQUESTS = 64;
/** The timeout for listing the members: one round trip. The caller can fall back on what this member knows. */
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
  readonly #deps: MemberRequestDeps;
  readonly #open = new Map<number, Open>();
  /** The callbacks of changes that this member passed to its core, by change id. */
  readonly #changes = new Map<number, (answer: MemberAnswer) => void>();
  /** Open requests from peers. A repeated one is not passed to the core again. */
  readonly #fromPeers = new Set<string>();
  #nextId: number;

  constructor(deps: MemberRequestDeps, firstId: number) {
    this.#deps = deps;
    this.#nextId = firstId;
  }

  get held(): number {
    return this.#open.size;
  }

  submit(request: MemberRequest, done: (answer: MemberAnswer) => void): void {
    if (this.#open.size >= MAX_REQUESTS) return done(new SynodError("SYNOD_ERR_BUSY"));
    const nowMs = this.#deps.nowMs();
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
    const nowMs = this.#deps.nowMs();
    for (const [id, open] of this.#open) {
      const timeoutMs = open.request.type === "members" ? VIEW_TIMEOUT_MS : this.#deps.waitMs("change");
      if (nowMs - open.acceptedAtMs >= timeoutMs) this.#finish(id, unanswered(open, "SYNOD_ERR_NO_LEADER", TIMED_OUT));
      else if (nowMs >= open.attemptAtMs && !this.#awaitsAnswer(open, nowMs)) this.#attempt(id, open, nowMs);
    }
  }

  /** Whether the leader that was asked may just be slow, and no other one is known. */
  #awaitsAnswer({ asked, askedAtMs }: Open, nowMs: number): boolean {
    if (asked === null || this.#deps.leads() || (this.#deps.linkedLeader() ?? asked) !== asked) return false;
    return nowMs - askedAtMs < this.#deps.waitMs("askAgain");
  }

  #attempt(id: number, open: Open, nowMs: number): void {
    open.attemptAtMs = nowMs + RETRY_MS;
    open.asked = null;
    if (this.#deps.leads()) {
      open.attemptAtMs = Infinity;
      open.attempted = true;
      return this.#serve(open.request, (answer) => this.#answered(id, answer));
    }
    const leader = this.#deps.linkedLeader();
    if (leader === null && this.#deps.left()) return this.#finish(id, unanswered(open, "SYNOD_ERR_LEFT", CUT_OFF));
    if (leader === null || !this.#deps.ask(leader, id, open.request)) return;
    open.attempted = true;
    open.asked = leader;
    open.askedAtMs = nowMs;
    open.attemptAtMs = nowMs + UNANSWERED_MS;
  }

  /** Handles a request from a peer that believes this member leads. `answer` is called at most once. */
  take(from: MemberId, id: number, request: MemberRequest, answer: (answer: MemberAnswer) => void): void {
    const key = `${from} ${id}`;
    if (this.#fromPeers.has(key)) return;
    if (this.#fromPeers.size >= MAX_REQUESTS) return answer(new SynodError("SYNOD_ERR_BUSY"));
    this.#fromPeers.add(key);
    this.#serve(request, (outcome) => {
      this.#fromPeers.delete(key);
      answer(outcome);
    });
  }

  #serve(request: MemberRequest, done: (answer: MemberAnswer) => void): void {
    if (!this.#deps.leads()) return done(new SynodError("SYNOD_ERR_NO_LEADER"));
    if (request.type === "members") return done(this.#deps.view());
    if (request.type === "transfer") return done(this.#deps.transfer(request.target) ?? this.#deps.view());
    const changeId = this.#nextId++;
    this.#changes.set(changeId, done);
    const { change, plannedFrom, force } = request;
    this.#deps.change({ changeId, change, plannedFrom, force });
  }

  /** The core reports the outcome of a change that this member proposed. */
  changed(outcome: ChangeOutcome): void {
    const done = this.#changes.get(outcome.changeId);
    this.#changes.delete(outcome.changeId);
    done?.(outcome.ok ? this.#deps.view() : new SynodError(FAILURE_CODES[outcome.failure]));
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
    open.attemptAtMs = this.#deps.nowMs() + RETRY_MS;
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
    for (const [id, open] of this.#open) {
      this.#finish(id, unanswered(open, "SYNOD_ERR_STOPPING", TIMED_OUT));
    }
  }
}

const TIMED_OUT =
  "The change was not completed in time, but may still take effect. Retry: the same change is never made twice.";
/** The change may be the one that removed this member. */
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
