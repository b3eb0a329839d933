import { assert } from "../base/codec/assert.ts";
import { bound } from "../base/codec/bound.ts";
import type { Acceptor } from "./acceptor.ts";
import { type Ballot, ballotsEqual, compareBallots, ZERO_BALLOT } from "./ballot.ts";
import type { ChosenStall } from "./chosen-stall.ts";
import { isQuorum } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId } from "./ids.ts";
import type { ElectionReason } from "./interface.ts";
import type { PreVoteReply } from "./messages.ts";

/**
 * A member that sees its link to the leader close asks for pre-votes within this time. The delay is random, so that not
 * all members ask at once.
 */
const LINK_LOSS_DELAY_MS = 20;

/** How many pre-vote rounds stay open for replies, because a slow reply can arrive several retries later. */
const MAX_OPEN_PRE_VOTES = bound("openPreVotes", 16, 2);

/**
 * One round of pre-votes. `invitation` is the ballot of the leader that asked this member to take over, if one did
 * (rule 12, leadership transfer).
 */
interface PreVoteRound {
  readonly nonce: number;
  readonly granted: Set<MemberId>;
  readonly startedAtMs: number;
  readonly invitation: Ballot | null;
}

/**
 * Tracks whom this member follows, which campaigns it supports, and when its own is due (rule 7, pre-vote; rule 8,
 * quorum-connected leader). `Pacemaker` acts on it.
 */
export class Election {
  readonly #context: Context;
  readonly #acceptor: Acceptor;
  readonly #chosenStall: ChosenStall;
  /** The ballot in the last `leaderChanged` event. */
  #announcedBallot: Ballot = ZERO_BALLOT;
  #promiseRecord = 0;
  /** The leader that this member follows, or its own id if it is the leader. */
  #leader: MemberId | null = null;
  /** The most recent leader. Unlike `#leader`, it is not cleared when that leader is lost. */
  #lastLeader: MemberId | null = null;
  #reason: ElectionReason = "start";
  /**
   * When the leader last sent something, or this member restarted. Pre-votes are normally refused for one election
   * timeout after that. Null: this member expects no leader.
   */
  #heardAtMs: number | null;
  /** The leader has resigned, or its link has closed, since its last heartbeat or accept. */
  #leaderGone = false;
  /** The candidate that this member supports, and when that exclusive support ends. */
  #candidate: { readonly memberId: MemberId; readonly untilMs: number } | null = null;
  /** When to ask for pre-votes. Null: not decided yet. */
  #deadlineMs: number | null = null;
  /** Until this time, an election timeout does not make this member ask for pre-votes. Set by `abstain`. */
  #abstainsUntilMs = 0;
  /** The rounds of pre-votes that can still win, oldest first. */
  #preVotes: PreVoteRound[] = [];
  /** This member's campaigns that timed out since it last had a leader. */
  #timedOutCampaigns = 0;
  /** The highest round that a peer has mentioned. The next campaign uses a higher one. */
  #highestSeenRound = 0;
  /** Linked peers whose disk is full. */
  readonly #full = new Set<MemberId>();

  /**
   * `restarted`: this member took part in the cluster before. There is probably a leader, so wait for its heartbeat.
   */
  constructor(context: Context, acceptor: Acceptor, chosenStall: ChosenStall, restarted: boolean) {
    this.#context = context;
    this.#acceptor = acceptor;
    this.#chosenStall = chosenStall;
    this.#heardAtMs = restarted ? context.nowMs : null;
  }

  /** The leader that this member follows; null if it knows none. */
  get leader(): MemberId | null {
    return this.#leader;
  }

  /** Whether the leader sent something within the last election timeout. */
  get inContactWithLeader(): boolean {
    const { nowMs } = this.#context;
    return this.#leader !== null && this.#heardAtMs !== null && nowMs - this.#heardAtMs < this.timeoutMs;
  }

  /** The election timeout in force. It grows with the measured round trip to the leader, if there is one. */
  get timeoutMs(): number {
    const { timeouts, self } = this.#context;
    return this.#leader === null || this.#leader === self
      ? timeouts.electionTimeoutMs
      : timeouts.contactMs(this.#leader);
  }

  /** How long this member's campaign may wait for the next promise. */
  get campaignMs(): number {
    return this.#context.timeouts.campaignMs(this.#timedOutCampaigns);
  }

  noteTimedOutCampaign(): void {
    this.#timedOutCampaigns += 1;
  }

  /** Another member whose campaign this member supports, and which may be about to win; null if there is none. */
  get candidate(): MemberId | null {
    const { nowMs, self } = this.#context;
    return this.#candidate === null || this.#candidate.memberId === self || nowMs >= this.#candidate.untilMs
      ? null
      : this.#candidate.memberId;
  }

  /** Why this member last asked for pre-votes. It is only for display. */
  get reason(): ElectionReason {
    return this.#reason;
  }

  /**
   * Records that the leader has resigned. If its successor fails, this member can then grant pre-votes to other
   * candidates without waiting for an election timeout.
   */
  noteResignation(): void {
    this.#leaderGone = true;
    this.#reason = "handover";
  }

  get preVoting(): boolean {
    return this.#preVotes.length > 0;
  }

  get highestSeenRound(): number {
    return this.#highestSeenRound;
  }

  noteRound(round: number): void {
    if (round > this.#highestSeenRound) this.#highestSeenRound = round;
  }

  /**
   * Records a message from the leader of the promised ballot. If nothing is being chosen, this member follows the
   * leader but keeps looking for a better one.
   */
  noteLeader(leader: MemberId): void {
    // Emit `leaderChanged` for a new leader, and also for the same leader at a higher ballot.
    if (!this.#isAnnounced(leader)) this.announce(leader);
    this.#lastLeader = leader;
    this.#leader = leader;
    this.#heardAtMs = this.#context.nowMs;
    this.#leaderGone = false;
    this.#candidate = null;
    this.#timedOutCampaigns = 0;
    if (this.#chosenStall.isStalled()) return;
    if (this.preVoting) this.#preVotes = this.#preVotes.filter((round) => this.#isInvitedBy(leader, round));
    this.#waitElectionTimeout();
  }

  announce(leader: MemberId | null): void {
    this.#announcedBallot = this.#acceptor.promised;
    this.#context.outbox.emit({ type: "leaderChanged", leader, ballot: this.#announcedBallot });
  }

  #isAnnounced(leader: MemberId): boolean {
    return leader === this.#leader && ballotsEqual(this.#acceptor.promised, this.#announcedBallot);
  }

  /**
   * Whether this pre-vote round belongs to a leadership transfer from `leader`, which keeps leading in the meantime.
   * False once the round is one election timeout old.
   */
  #isInvitedBy(leader: MemberId, { invitation, startedAtMs }: PreVoteRound): boolean {
    return invitation?.memberId === leader && this.#context.nowMs - startedAtMs < this.timeoutMs;
  }

  /**
   * Records this member's support for a campaign, which may be its own. For half an election timeout this member
   * neither starts nor supports another campaign, so that slow disks do not turn an election into a duel (rule 7,
   * pre-vote).
   */
  noteCampaign(candidate: MemberId): void {
    this.#candidate = { memberId: candidate, untilMs: this.#context.nowMs + this.timeoutMs / 2 };
    this.#preVotes = [];
    this.#waitElectionTimeout();
  }

  /** This member has answered a prepare of `candidate` with a promise. */
  notePromise(candidate: MemberId, { isNew }: { readonly isNew: boolean }): void {
    if (isNew) this.#promiseRecord = this.#context.outbox.lastRecord;
    // A prepare from the current leader is part of a membership change, so do not treat it as a campaign.
    if (this.#isAnnounced(candidate)) return;
    this.noteCampaign(candidate);
    // A repeated prepare asks for the next part of a long phase 1 report. Support the candidate for a whole election
    // timeout, because a part can be large, and any rival would have to fetch it too.
    if (!isNew) this.#candidate = { memberId: candidate, untilMs: this.#context.nowMs + this.timeoutMs };
  }

  /** The number of the WAL record that holds this member's last promise to another candidate. */
  get promiseRecord(): number {
    return this.#promiseRecord;
  }

  /**
   * Keeps refusing rivals of the candidate that this member supports. Called while the promise to that candidate is
   * still being synced.
   */
  extendSupport(): void {
    if (this.#candidate !== null) this.noteCampaign(this.#candidate.memberId);
  }

  /** Called when this member becomes the leader. */
  won(): void {
    this.#lastLeader = this.#context.self;
    this.#leader = this.#context.self;
    this.#heardAtMs = null;
    this.#leaderGone = false;
    this.#candidate = null;
    this.#preVotes = [];
    this.#timedOutCampaigns = 0;
    this.#deadlineMs = null;
  }

  /**
   * Resets the election state and schedules the next pre-vote. Called when this member's leadership or campaign has
   * ended, or a higher ballot has appeared.
   */
  lost(retry: "soon" | "later"): void {
    if (this.#leader === this.#context.self) this.#leader = null;
    this.#candidate = null;
    this.#preVotes = [];
    if (retry === "soon") this.#waitRetry();
    else this.#waitElectionTimeout();
  }

  /**
   * Schedules the next pre-vote after this member's campaign has met a higher ballot. It adds the duration of one
   * commit to the delay, so that the rival can sync its ballot and send its prepares. Otherwise the voters would still
   * support this member, and the two candidates could outbid each other forever.
   */
  outbid(): void {
    this.lost("soon");
    this.#deadlineMs = (this.#deadlineMs as number) + this.#context.timeouts.commitMs;
  }

  /**
   * Keeps a leader that is shutting down from being elected again. `deadlineMs` is when its leadership transfer times
   * out. It does not campaign for two more election timeouts, so that every other voter gets to campaign first.
   */
  abstain(deadlineMs: number): void {
    this.#abstainsUntilMs = deadlineMs + 2 * this.timeoutMs;
  }

  setPeerDiskFull(peer: MemberId, full: boolean): void {
    if (full) this.#full.add(peer);
    else this.#full.delete(peer);
  }

  /**
   * The link to a peer closed. If the peer is the leader, it may be dead. That is a hint for this member only; the
   * others judge by their own links (rule 7, pre-vote).
   */
  linkClosed(peer: MemberId): void {
    this.#full.delete(peer);
    if (peer === this.#candidate?.memberId) {
      this.#candidate = null;
      this.#waitRetry();
    }
    if (peer !== this.#leader) return;
    this.#leaderGone = true;
    const { nowMs, random } = this.#context;
    this.#deadlineMs = Math.min(this.#deadlineMs ?? Infinity, nowMs + random * LINK_LOSS_DELAY_MS);
  }

  /**
   * Whether this member lets `candidate` campaign. It refuses while it has contact with a leader. There are exceptions:
   * the leader itself asks; the leader's disk is full and the candidate's is not (rule 15, full disk); or the leader
   * cannot get any value chosen. Logs are never compared (rule 8, quorum-connected leader).
   */
  grantsPreVote(candidate: MemberId): boolean {
    const chosenStalled = this.#chosenStall.isStalled();
    const { nowMs } = this.#context;
    const rival = this.#candidate !== null && this.#candidate.memberId !== candidate && nowMs < this.#candidate.untilMs;
    if (rival) return false;
    const hasMoreRoom = this.#leader !== null && this.#full.has(this.#leader) && !this.#full.has(candidate);
    if (this.#heardAtMs === null || this.#leaderGone || candidate === this.#leader || hasMoreRoom || chosenStalled)
      return true;
    return nowMs - this.#heardAtMs >= this.timeoutMs;
  }

  /** The earliest time at which a pre-vote may be due. */
  get quietUntilMs(): number {
    return this.#deadlineMs ?? this.#context.nowMs;
  }

  /**
   * Checks the election deadline. Returns true if it is time to ask for pre-votes.
   *
   * A leader that is in contact but cannot get any value chosen is kept until another member does better. It can still
   * answer reads.
   */
  tick(): boolean {
    const chosenStalled = this.#chosenStall.isStalled();
    const { nowMs } = this.#context;
    if (this.#deadlineMs === null) this.#waitFirst();
    const start = nowMs >= (this.#deadlineMs ?? Infinity) && nowMs >= this.#abstainsUntilMs;
    const leaderLost =
      start && this.#leader !== null && !(chosenStalled && this.inContactWithLeader && !this.#leaderGone);
    if (leaderLost) {
      this.#leader = null;
      this.announce(null);
    }
    return start;
  }

  /**
   * Asks every voter for its pre-vote. `invitation` is the ballot of the leader that asked this member to take over, if
   * one did. The invitation is that leader's pre-vote. Returns true if no other one is needed.
   */
  startPreVote(invitation: Ballot | null = null): boolean {
    const { outbox, configuration, self, nowMs } = this.#context;
    const nonce = this.#context.nextNonce();
    const round = { nonce, granted: new Set([self, invitation?.memberId ?? self]), startedAtMs: nowMs, invitation };
    this.#preVotes = [...this.#preVotes.slice(1 - MAX_OPEN_PRE_VOTES.value), round];
    // Schedule a retry in case this pre-vote fails. Wait longer if the leader is stuck but still in contact, because
    // that leader can at least answer reads.
    if (invitation === null && this.inContactWithLeader) this.#waitElectionTimeout();
    else if (invitation === null) this.#waitRetry();
    this.#reason = invitation === null ? this.#whyLeaderless() : "handover";
    outbox.emit({ type: "preVoteStarted" });
    if (this.#hasPreVotes(round)) return true;
    for (const { id } of configuration.voters) {
      if (!round.granted.has(id)) outbox.send(id, { type: "preVote", nonce });
    }
    return false;
  }

  #whyLeaderless(): ElectionReason {
    if (this.#lastLeader === null) return "start";
    if (this.#lastLeader === this.#context.self) return "steppedDown";
    if (this.#leaderGone) return "leaderDisconnected";
    return this.inContactWithLeader ? "leaderStuck" : "leaderSilent";
  }

  /**
   * Counts a reply toward the pre-vote round that asked for it. Returns true if that round now has a quorum, so that
   * this member may campaign. At most one of the open rounds wins.
   */
  handlePreVoteReply(from: MemberId, message: PreVoteReply): boolean {
    this.noteRound(message.promised.round);
    const round = this.#preVotes.find(({ nonce }) => nonce === message.nonce);
    if (round === undefined || !this.#countsAsGranted(message, round)) return false;
    round.granted.add(from);
    return this.#hasPreVotes(round);
  }

  /**
   * Whether a reply counts as a yes. If the leader invited this member to take over, a voter that refuses only because
   * it follows that leader counts too. Its reply shows that it is alive and will promise. If it has promised a higher
   * ballot, it does not count.
   */
  #countsAsGranted({ granted, promised }: PreVoteReply, { invitation }: PreVoteRound): boolean {
    return granted || (invitation !== null && compareBallots(promised, invitation) <= 0);
  }

  #hasPreVotes({ granted }: PreVoteRound): boolean {
    assert(this.#preVotes.length <= MAX_OPEN_PRE_VOTES.value, "the open rounds of pre-votes are bounded");
    if (!isQuorum(this.#context.configuration, (voter) => granted.has(voter))) return false;
    this.#preVotes = [];
    return true;
  }

  /**
   * Schedules the first pre-vote after startup. It comes soon in a new cluster, which has no leader. A restarted member
   * waits an election timeout for the leader's heartbeat.
   */
  #waitFirst(): void {
    if (this.#heardAtMs === null) this.#waitRetry();
    else this.#waitElectionTimeout();
  }

  #waitElectionTimeout(): void {
    const { nowMs, random } = this.#context;
    this.#deadlineMs = nowMs + this.timeoutMs * (1 + random);
  }

  /**
   * Waits for a random time between an eighth and a half of the election timeout, which separates dueling candidates
   * (rule 7, pre-vote).
   */
  #waitRetry(): void {
    const { nowMs, random } = this.#context;
    this.#deadlineMs = nowMs + this.timeoutMs * (0.125 + 0.375 * random);
  }
}
