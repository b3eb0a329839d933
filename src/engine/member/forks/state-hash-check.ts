import { SynodError } from "../../../base/errors/synod-error.ts";
import { isQuorum, reachedByQuorum } from "../../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../../paxos/ids.ts";
import type { Fork } from "../../state/commands.ts";
import type { Applier } from "../apply/applier.ts";
import type { Context } from "../context.ts";
import type { MemberSnapshots } from "../snapshots/member-snapshots.ts";
import type { Chunk } from "../snapshots/snapshot-fetch.ts";
import type { MemberStatus } from "../status.ts";
import type { WriteRouter } from "../writes/write-router.ts";
import type { Checkpoint } from "../peers/log-report.ts";
import type { Standing, StateReport } from "../peers/state-report.ts";
import { ReplayCheck } from "./replay-check.ts";

type Needs = Pick<Context, "self" | "parts" | "plan" | "clock" | "core" | "applier" | "state" | "peers" | "status"> &
  Pick<Context, "mayPropose" | "linkedLeader" | "others">;

/**
 * An unresolved hash mismatch raises the alarm after this many ticks, because the voter that could break the tie may be
 * unable to catch up.
 */
const PATIENCE_TICKS = 5;
/**
 * A member whose state has diverged takes no snapshots, and is fenced when its WAL grows too large. It gets at least
 * this many ticks to repair the state first, because the WAL may already be large at startup.
 */
const REPAIR_TICKS = 600;
/**
 * The log is kept for this many ticks after all voters have applied it, because a voter that crashes can forget the
 * last entries that it applied.
 */
const AGREED_TICKS = 3;

const OTHER_REPLAY =
  "its log now leads to another state than before the restart. The machine has changed, or is not deterministic. " +
  "The directory is intact. Start the code that ran last, and call close(). New code then replays nothing.";
const ALARM =
  "This member's state differs from the cluster's, although their logs agree. " +
  "Either apply has changed without a new version, or it is not deterministic.";
const WAITS = `${ALARM} The member serves nothing until it has the state of a majority. Stop any update, and roll back.`;
const STAYS_OUT = `${ALARM} It has taken the majority's state once already. Restart it with the others' code.`;

export interface StateHashCheckDeps {
  readonly snapshots: MemberSnapshots;
  readonly writes: WriteRouter;
  readonly status: Pick<MemberStatus, "setHashVerdict" | "enterFence">;
}

const VERDICTS = { sound: null, maybeDiverged: "maybeDiverged", diverged: "diverged", wrong: "diverged" } as const;

/**
 * Compares the log checksums (`ReplicatedState.logChecksum`) that one peer reports with this member's at the same
 * slots. `ForkGuard` uses it, because a difference means that the logs have forked.
 */
export class PeerHashes {
  /** The last slot at which the peer and this member had the same hash. */
  sameAt = 0;
  /** A hash of the peer for a slot that this member has yet to apply. */
  #ahead: Checkpoint | null = null;

  /** A slot at which the peer had another hash; null if there is none. */
  compare(applier: Pick<Applier, "slot" | "positions">, newest: Checkpoint): Slot | null {
    const checkpoints = this.#ahead === null ? [newest] : [this.#ahead, newest];
    this.#ahead = checkpoints.find(({ slot }) => slot > applier.slot) ?? null;
    for (const { slot, checksum } of checkpoints) {
      const own = applier.positions.logChecksumAt(slot);
      if (own === checksum) this.sameAt = slot;
      else if (own !== null) return slot;
    }
    return null;
  }
}

interface Link {
  report: StateReport;
  /**
   * The peer's state reports that cannot be compared yet, because this member has not applied their slots. Only the
   * oldest and the newest are kept.
   */
  ahead: StateReport[];
  /** The last slot at which the peer and this member had the same state; -1 if none is known. */
  sameAt: number;
  /** Like `sameAt`, but ignores reports from a state that the peer copied from a snapshot and has not had confirmed. */
  vouchedAt: number;
}

/**
 * Compares the state hashes of an application's state machine, on links whose logs agree (rule 6, same slot, same
 * state).
 *
 * A member whose state has diverged still votes, because its log is correct. But it neither serves that state nor
 * writes a snapshot of it, so after a rollback of the application, a replay gives the correct state again. Once per
 * boot, the member also repairs itself by fetching a snapshot that a majority has confirmed.
 *
 * A state that comes from a peer's snapshot agrees with that peer, whether right or wrong. So such a copy counts toward
 * no majority until it is confirmed: by a majority without it, or because no voter has another state.
 */
export class StateHashCheck {
  readonly #context: Needs;
  readonly #deps: StateHashCheckDeps;
  readonly #links = new Map<MemberId, Link>();
  /**
   * The peers whose state hash differs from this member's. Each new mismatch stops this member from serving until a
   * majority confirms its hash. So a peer stays in the set when its link closes, or each reconnect would do that
   * again.
   */
  readonly #mismatchedPeers = new Set<MemberId>();
  /** The newest state that this member shared with a majority. It is saved, and a replay must lead to it again. */
  #confirmed: Checkpoint;
  readonly #replay: ReplayCheck;
  /** The slot that must be confirmed for a copied state to count. Null until the checksum covers the copied data. */
  #copyCheckedAt: number | null = null;
  /** The slot of the newest hash mismatch. This member serves again once a majority has confirmed its state there. */
  #differedAt = 0;
  /** The slot that all voters had agreed on, at each of the last `AGREED_TICKS` ticks. */
  #agreedSlots: readonly number[];
  #divergedTicks = 0;
  /**
   * The evidence that this member's state contradicts one that a majority confirmed: its own replay, or a peer's
   * report. Null if nothing did.
   */
  #wrongBy: "replay" | "peer" | null = null;
  #standing: Standing = "sound";
  #hasRepaired = false;
  #hasRetried = false;
  #pausesApply = false;

  constructor(context: Needs, deps: StateHashCheckDeps) {
    this.#context = context;
    this.#deps = deps;
    const { progress, recovered } = context.parts.storage;
    this.#confirmed = (progress.confirmed as Checkpoint | undefined) ?? { slot: 0 as Slot, checksum: 0 };
    this.#replay = new ReplayCheck(context);
    // If the progress file is lost, assume that the snapshot was copied from a peer, because only that file would tell.
    if (progress.peers === null) progress.copiedSlot ??= recovered.snapshot?.slot;
    if ((recovered.snapshot?.slot ?? 0) < this.#replayEnd) deps.status.setHashVerdict("hashUnchecked");
    this.#agreedSlots = [context.core.log.deletedThrough];
    this.#keepLog();
  }

  /** The slot at which the state can be checked against the hashes that were saved before the restart. */
  get #replayEnd(): number {
    return Math.max(this.#confirmed.slot, this.#replay.slot);
  }

  get #isCopy(): boolean {
    return this.#context.parts.storage.progress.copiedSlot !== undefined;
  }

  /** Whether applying is paused until a peer's snapshot replaces the state. */
  get pausesApply(): boolean {
    return this.#pausesApply;
  }

  get #isUnchecked(): boolean {
    return this.#context.status.has("hashUnchecked");
  }

  /** The members whose state has diverged, by their own verdict. */
  get alarms(): readonly Fork[] {
    return this.#context.core.peers
      .filter(({ id }) => isOut(this.#standingOf(id)))
      .map(({ id, name }) => ({ id, name }));
  }

  /** Whether every member is known to have this state. */
  get allAgree(): boolean {
    const { others, status } = this.#context;
    const agrees = (peer: MemberId): boolean =>
      this.#standingOf(peer) === "sound" && this.#mayAgree(peer) && this.#links.get(peer)?.sameAt !== -1;
    return !this.#isUnchecked && !status.isDiverged && others.every(({ id }) => agrees(id));
  }

  /**
   * Whether to accept this part of a peer's snapshot. A diverged member takes data only once a majority has confirmed
   * the snapshot's slot. It accepts empty parts before that, so that the peer keeps the snapshot open.
   */
  accepts(peer: MemberId, { handle, bytes }: Chunk): boolean {
    if (!this.#context.status.isDiverged) return true;
    const report = this.#links.get(peer)?.report;
    return (
      !this.#hasRepaired && report?.standing === "sound" && (bytes.length === 0 || report.confirmed.slot >= handle.slot)
    );
  }

  /**
   * Durably records that the state is copied from a peer's snapshot of `slot`. That snapshot may be stored only if this
   * resolves.
   */
  async copying(slot: Slot): Promise<void> {
    const { progress } = this.#context.parts.storage;
    progress.copiedSlot = slot;
    this.#copyCheckedAt = null;
    if (!(await progress.save())) throw new SynodError("SYNOD_ERR_DISK", "The progress file cannot be written.");
  }

  /**
   * Proposes an entry without writes if a peer asks for a snapshot beyond the end of the log, as one with a diverged
   * state may. An idle cluster would otherwise never reach that slot.
   */
  snapshotWanted(slot: Slot): void {
    if (this.#context.mayPropose && slot > this.#context.core.status().lastSlot) this.#deps.writes.proposeTime();
  }

  linkUp(peer: MemberId): void {
    this.#send([peer], true);
  }

  linkDown(peer: MemberId): void {
    this.#links.delete(peer);
    this.#settle();
  }

  received(peer: MemberId, report: StateReport): void {
    if (!this.#context.peers.has(peer)) return;
    const { ahead = [], sameAt = -1, vouchedAt = 0 } = this.#links.get(peer) ?? {};
    this.#links.set(peer, { report, ahead: [...ahead.slice(0, 1), report], sameAt, vouchedAt });
    this.#compareDue();
    this.#settle();
  }

  /** Runs the hash comparisons that were waiting for the slot that was just applied. */
  applied(): void {
    const { applier, state, peers, parts } = this.#context;
    const { copiedSlot = Infinity } = parts.storage.progress;
    if (applier.slot >= copiedSlot && state.coversDataAt(copiedSlot)) this.#copyCheckedAt ??= applier.slot;
    const contradicts = this.#isUnchecked && this.#matches(this.#confirmed) === false;
    const endsReplay = contradicts || (this.#isUnchecked && applier.slot >= this.#replayEnd);
    if (endsReplay) {
      this.#deps.status.setHashVerdict(null);
      if (contradicts || !this.#replay.passes) this.#wrongBy = "replay";
    }
    if (this.#compareDue() || endsReplay) this.#settle();
    if (endsReplay) this.#send(peers.all(), true);
    if (this.#standing === "sound" && !this.#isUnchecked) this.#replay.applied();
  }

  /** A peer's snapshot has replaced the state, so the comparisons start again. */
  replaced(): void {
    this.#hasRepaired ||= this.#context.status.isDiverged;
    this.#wrongBy = null;
    this.#differedAt = 0;
    this.#mismatchedPeers.clear();
    for (const link of this.#links.values()) [link.sameAt, link.vouchedAt] = [-1, 0];
    this.#replay.forget();
    this.applied();
    this.#settle();
  }

  /** Sends the state hash to the peers, and advances the repair of a diverged state. Call this about once a second. */
  tick(): void {
    const { peers, others } = this.#context;
    for (const peer of this.#mismatchedPeers)
      if (!others.some(({ id }) => id === peer)) this.#mismatchedPeers.delete(peer);
    this.#divergedTicks = this.#context.status.isDiverged ? this.#divergedTicks + 1 : 0;
    this.#settle();
    this.#repair();
    this.#keepLog();
    // A diverged member takes no snapshots, so its WAL keeps growing. Fence it before the disk is full.
    if (this.#divergedTicks > REPAIR_TICKS && this.#deps.snapshots.taker.isOverdue)
      this.#deps.status.enterFence({ kind: "disk", reason: ALARM });
    this.#send(peers.all(), this.#context.status.isDiverged);
  }

  /**
   * Keeps the log until all voters have applied it. A voter that replays it can break a tie between two states, which
   * one that copies a snapshot cannot.
   */
  #keepLog(): void {
    const agreed = Math.max(...this.#agreedSlots, this.#unanimousSlot);
    this.#agreedSlots = [...this.#agreedSlots, agreed].slice(-AGREED_TICKS);
    this.#deps.snapshots.keepLogForVoters(this.#context.others.length > 0 ? this.#agreedSlots : []);
  }

  /** Sends a last report. */
  stop(): void {
    this.tick();
    this.#replay.stop();
  }

  #send(to: Iterable<MemberId>, asks: boolean): void {
    const { applier, peers } = this.#context;
    // Report nothing until the replayed state has been checked against the last confirmed hash.
    if (this.#isUnchecked) return;
    const report = { ...this.#checkpoint(applier.slot), confirmed: this.#confirmed, standing: this.#standing };
    for (const peer of to) peers.send(peer, { type: "state", ...report, asks, ...(this.#isCopy && { isCopy: true }) });
  }

  /** Compares the peers' reports whose slots this member has now applied. Returns false if there were none. */
  #compareDue(): boolean {
    const { applier } = this.#context;
    let wasDue = false;
    for (const [peer, link] of this.#isUnchecked ? [] : this.#links)
      while ((link.ahead[0]?.slot ?? Infinity) <= applier.slot) {
        this.#compare(peer, link, link.ahead.shift() as StateReport);
        wasDue = true;
      }
    return wasDue;
  }

  #compare(peer: MemberId, link: Link, report: StateReport): void {
    if (report.asks) this.#send([peer], false);
    const matches = report.standing === "wrong" ? null : this.#matches(report);
    if (matches === true) {
      link.sameAt = report.slot;
      if (!report.isCopy) link.vouchedAt = report.slot;
      this.#mismatchedPeers.delete(peer);
    } else if (matches === false && !this.#mismatchedPeers.has(peer)) {
      this.#mismatchedPeers.add(peer);
      this.#differedAt = Math.max(this.#differedAt, report.slot);
    }
    // Also compare with the last hash that a majority confirmed to the peer, if that is newer than our own
    // confirmation. The newer one wins, because the majority can change sides when members restart with another
    // application version.
    if (report.confirmed.slot <= this.#confirmed.slot) return;
    if (this.#matches(report.confirmed) === false) this.#wrongBy ??= "peer";
    this.#confirm(report.confirmed.slot);
  }

  #confirm(slot: number): void {
    const { parts } = this.#context;
    if (this.#isUnchecked || this.#wrongBy !== null) return;
    if (slot > this.#confirmed.slot)
      parts.storage.progress.confirmed = this.#confirmed = this.#checkpoint(slot as Slot);
    if (this.#confirmed.slot >= (this.#copyCheckedAt ?? Infinity)) parts.storage.progress.copiedSlot = undefined;
  }

  /** Counts the voters that agree, and decides whether this member serves. */
  #settle(): void {
    const { core, self, applier, peers, parts } = this.#context;
    const ownAt = this.#isCopy ? 0 : applier.slot;
    const vouchedAt = (id: MemberId): number => (id === self ? ownAt : (this.#links.get(id)?.vouchedAt ?? 0));
    this.#confirm(Math.max(reachedByQuorum(core.configuration, vouchedAt), this.#unanimousSlot));
    const [before, now] = [this.#standing, (this.#standing = this.#judge())];
    // Fence this member if its replay gave a wrong state, and no majority is left to repair the state from.
    if (this.#wrongBy === "replay" && !this.#isMajority((voter) => this.#standingOf(voter) !== "wrong"))
      this.#deps.status.enterFence({ kind: "disk", reason: OTHER_REPLAY });
    if (now === before) return;
    if (now !== "sound" && this.#wrongBy !== "replay") this.#replay.forget();
    this.#deps.status.setHashVerdict(VERDICTS[now]);
    this.#send(peers.all(), true);
    if (now === "sound") this.#pausesApply = false;
    // Allow a second repair if the first one copied a snapshot whose data no hash comparison had covered yet, because
    // that snapshot may itself have been wrong.
    const suspectsCopy = now === "wrong" && this.#isCopy && this.#copyCheckedAt !== applier.positions.loadedSlot;
    if (suspectsCopy && this.#hasRepaired && !this.#hasRetried) [this.#hasRepaired, this.#hasRetried] = [false, true];
    const staysOut = now === "wrong" && this.#hasRepaired;
    if (this.#context.status.fence === null && (staysOut || (isOut(now) && !isOut(before))))
      parts.observer.diverged?.(new SynodError("SYNOD_ERR_DIVERGED", staysOut ? STAYS_OUT : WAITS), staysOut);
  }

  /** The last slot at which all voters had this state, apart from a minority that knows its own state to be wrong. */
  get #unanimousSlot(): number {
    const { core, self, applier } = this.#context;
    const counts = (id: MemberId): boolean => this.#standingOf(id) !== "wrong";
    const sameAt = (id: MemberId): number => (id === self ? applier.slot : (this.#links.get(id)?.sameAt ?? 0));
    const slots = core.configuration.voters.filter(({ id }) => counts(id)).map(({ id }) => sameAt(id));
    return this.#isMajority(counts) ? Math.min(...slots) : 0;
  }

  #judge(): Standing {
    if (this.#wrongBy !== null) return "wrong";
    if (this.#confirmed.slot >= this.#differedAt) return "sound";
    if (this.#standing === "diverged" || this.#divergedTicks >= PATIENCE_TICKS) return "diverged";
    return this.#isMajority((voter) => voter === this.#context.self || this.#mayAgree(voter))
      ? "maybeDiverged"
      : "diverged";
  }

  /**
   * Repairs a diverged state from the leader's snapshot. Applying pauses until the leader has a confirmed snapshot of a
   * later slot, because installing a snapshot must never move the state backwards.
   */
  #repair(): void {
    const { applier, linkedLeader: leader, status, plan } = this.#context;
    const mayRepair = this.#standing === "wrong" && !this.#hasRepaired && status.fence === null;
    const othersServe = this.#isMajority((voter) => this.#standingOf(voter) === "sound");
    this.#pausesApply = mayRepair && othersServe && applier.waitingBytes < plan.aheadBytes;
    if (this.#pausesApply && leader !== null) this.#deps.snapshots.fetch(leader, (applier.slot + 1) as Slot);
  }

  /** The state's checksum at `slot`, or the newest confirmed checksum if that slot's is no longer kept. */
  #checkpoint(slot: Slot): Checkpoint {
    const position = this.#context.applier.positions.at(slot);
    return position === null ? this.#confirmed : { slot, checksum: position.checksum };
  }

  /** Whether this member's state had this checksum at `slot`. Null if it no longer knows. */
  #matches({ slot, checksum }: Checkpoint): boolean | null {
    const own = this.#context.applier.positions.at(slot);
    return own && own.checksum === checksum;
  }

  #mayAgree(peer: MemberId): boolean {
    return this.#context.peers.has(peer) && !this.#mismatchedPeers.has(peer) && this.#standingOf(peer) !== "wrong";
  }

  #standingOf(member: MemberId): Standing | undefined {
    return member === this.#context.self ? this.#standing : this.#links.get(member)?.report.standing;
  }

  #isMajority(counts: (voter: MemberId) => boolean): boolean {
    return isQuorum(this.#context.core.configuration, counts);
  }
}

function isOut(standing: Standing | undefined): boolean {
  return standing === "diverged" || standing === "wrong";
}
