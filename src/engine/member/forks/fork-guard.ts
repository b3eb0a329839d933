import { LIMITS } from "../../../base/limits.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { isQuorum } from "../../../paxos/configuration.ts";
import type { Epoch } from "../../../paxos/epochs.ts";
import type { MemberId, Slot } from "../../../paxos/ids.ts";
import { encodeEngineCommand, type Fork } from "../../state/commands.ts";
import type { Fence } from "../../storage/directory/fence-file.ts";
import type { Context } from "../context.ts";
import type { MemberStatus } from "../status.ts";
import type { WriteAdmission } from "../writes/write-admission.ts";
import { findRollback, mergeBoots, newsIn, overlapping } from "./copied-directory-check.ts";
import type { Boot, LogReport } from "../peers/log-report.ts";
import { conflictOf, epochsFrom, outOfReach, overruledAt, type Vote, votesIn } from "../apply/log-outline.ts";
import { PeerHashes } from "./state-hash-check.ts";

type Needs = Pick<Context, "self" | "parts" | "core" | "applier" | "peers" | "status" | "state" | "others">;

/**
 * How many ticks a member with a forked log waits before it fences itself. If it has just started, it needs that time
 * to connect to the peers on its own side of the fork.
 */
const PATIENCE_TICKS = 2;

export interface ForkGuardDeps {
  /** Allows all messages on the link to this peer, until `close`. Otherwise the link carries only log reports. */
  open(peer: MemberId): void;
  close(peer: MemberId): void;
  readonly status: Pick<MemberStatus, "enterFork" | "leaveFork" | "enterFence">;
}

interface Link {
  /** The peer's last report. */
  report: LogReport | null;
  readonly hashes: PeerHashes;
  /** The slot at which the two logs differ. Once it is set, the link carries only reports. */
  differsAt: Slot | null;
}

/** A peer with a forked log. */
interface ForkedPeer {
  readonly name: string;
  readonly slot: Slot;
  raising: boolean;
}

/**
 * Detects forked logs, and keeps the two sides of a fork apart (rule 6, same slot, same state).
 *
 * Peers exchange reports that summarize their logs. A link carries other messages only while the reports agree. So a
 * side without a quorum can neither serve nor be overwritten. A side with a quorum writes an alarm to its log. The
 * other side then fences itself.
 */
export class ForkGuard {
  readonly #context: Needs;
  readonly #writes: WriteAdmission;
  readonly #deps: ForkGuardDeps;
  readonly #links = new Map<MemberId, Link>();
  /** The peers with a forked log. An entry stays after its link closes, until the log has an alarm about the peer. */
  readonly #forkedPeers = new Map<MemberId, ForkedPeer>();
  readonly #recordsAtStart: number;
  #boots: readonly Boot[];
  #reportedEpoch: Epoch | undefined;
  #forkedTicks = 0;

  constructor(context: Needs, writes: WriteAdmission, deps: ForkGuardDeps) {
    this.#context = context;
    this.#writes = writes;
    this.#deps = deps;
    const { storage } = context.parts;
    this.#recordsAtStart = storage.stats().records;
    this.#boots = (storage.progress.peers as readonly Boot[] | null) ?? [];
  }

  /** The members with a forked log: those in the replicated alarms, and those that only this member has detected. */
  get forks(): readonly Fork[] {
    return [...this.#context.state.forks, ...this.#unalarmed.map(([id, { name }]) => ({ id, name }))];
  }

  linkUp(peer: MemberId): void {
    const link = { report: null, hashes: new PeerHashes(), differsAt: null };
    this.#links.set(peer, link);
    this.#remember([]);
    this.#send(peer, link);
  }

  linkDown(peer: MemberId): void {
    this.#links.delete(peer);
    this.#settle();
  }

  received(peer: MemberId, report: LogReport): void {
    const link = this.#links.get(peer);
    if (link === undefined || this.#isOut) return;
    const isFirst = link.report === null;
    link.report = report;
    if (link.differsAt !== null) return this.#endSecondQuorum(link);
    const slot =
      report.differsAt ??
      conflictOf(this.#context.applier.outline, report) ??
      link.hashes.compare(this.#context.applier, report.applied) ??
      (isFirst ? this.#lostVote(report) : null);
    // If the logs have forked, isolate the peer and skip the rollback check below. Evidence from a forked peer could
    // fence a member that the only side with a quorum needs.
    if (slot !== null) return this.#separate(peer, link, report.name, slot);
    const proof = findRollback(this.#boot, [...this.#boots, ...report.boots]);
    if (proof !== null) return this.#fenceAsCopy(proof, report);
    this.#remember(report.boots);
    this.#forkedPeers.delete(peer);
    // After a peer's first report, report to all peers at once. The peer's list of boots may prove that a third
    // member's data directory was rolled back, and that member must learn it before it votes again.
    if (isFirst) this.report();
    else if (!report.heard) this.#send(peer, link);
    if (isFirst) this.#deps.open(peer);
    this.#settle();
  }

  /**
   * Compares the logs again after more slots were chosen. Call this before any message is sent, because a peer that
   * only seemed to be ahead may now turn out to have forked.
   */
  chosen(): void {
    const { outline } = this.#context.applier;
    for (const [peer, link] of this.#links) {
      if (link.report === null || link.differsAt !== null) continue;
      const slot = conflictOf(outline, link.report);
      if (slot !== null) this.#separate(peer, link, link.report.name, slot);
    }
    if (outline.epochs.at(-1) !== this.#reportedEpoch) this.report();
  }

  /**
   * Raises due fork alarms, and sends this member's log report. Fences this member if it has no quorum and the other
   * side of a fork has raised an alarm about it. Call this about once a second.
   */
  tick(): void {
    if (this.#isOut) return;
    this.#settle();
    this.report();
    this.#forkedTicks = this.#context.status.has("forked") ? this.#forkedTicks + 1 : 0;
    if (this.#forkedTicks < PATIENCE_TICKS) return;
    for (const { report, differsAt } of this.#links.values())
      if (differsAt !== null && report?.alarmed === true) return this.#giveWay(report, differsAt);
  }

  report(): void {
    this.#reportedEpoch = this.#context.applier.outline.epochs.at(-1);
    this.#remember([]);
    for (const [peer, link] of this.#links) this.#send(peer, link);
  }

  #send(peer: MemberId, { report, differsAt }: Link): void {
    if (this.#isOut) return;
    const { applier, parts, peers } = this.#context;
    const { through, epochs } = applier.outline;
    const mayBeFirst = report?.heard !== true;
    peers.send(peer, {
      type: "logReport",
      through,
      epochs: epochsFrom(epochs, report?.through ?? 0),
      name: parts.storage.identity.name,
      applied: { slot: applier.slot, checksum: applier.positions.logChecksumAt(applier.slot) as number },
      votes: mayBeFirst ? this.#votes() : [],
      boots: mayBeFirst ? [this.#boot, ...this.#boots] : newsIn(this.#boots),
      heard: report !== null,
      differsAt,
      alarmed: this.#hasAlarm(peer),
    });
  }

  /**
   * After a data directory was rolled back, returns the slot at which one side may have lost a write; otherwise null.
   *
   * A killed member may hold an acknowledged write only as an accepted entry. Normally, an accepted entry that the
   * chosen log contradicts was never chosen. After a rollback nobody can tell, so it counts as a fork. So does a log
   * that is too old to compare.
   */
  #lostVote(report: LogReport): Slot | null {
    if (overlapping([this.#boot, ...this.#boots, ...report.boots]).length === 0) return null;
    const { outline } = this.#context.applier;
    return overruledAt(this.#votes(), report) ?? overruledAt(report.votes, outline) ?? outOfReach(outline, report);
  }

  #separate(peer: MemberId, link: Link, name: string, slot: Slot): void {
    link.differsAt = slot;
    if (this.#forkedPeers.size < LIMITS.alarms.value) this.#forkedPeers.set(peer, { name, slot, raising: false });
    const message = `The logs of this member and ${name} differ at slot ${slot}. See: synod fork --help`;
    this.#context.parts.observer.warning(message, new SynodError("SYNOD_ERR_FORKED", message));
    this.#deps.close(peer);
    this.report();
    this.#endSecondQuorum(link);
    this.#settle();
  }

  /**
   * Fences this member if a forked peer proves that it runs on an old copy of its data directory. Such a copy may have
   * a quorum under its outdated configuration, so both sides of the fork would serve. The member first waits for the
   * peer's fork alarm, unless it is the sole voter: its own alarm would then fence the other members as they start.
   */
  #endSecondQuorum({ report, differsAt }: Link): void {
    if (report === null || differsAt === null || findRollback(this.#boot, report.boots) === null) return;
    const { core, self } = this.#context;
    if (report.alarmed || isQuorum(core.configuration, (voter) => voter === self)) this.#giveWay(report, differsAt);
  }

  #fenceAsCopy(proof: string, { name, through }: LogReport): void {
    const chosen = this.#context.applier.outline.through;
    const reason =
      `copied or restored volume: ${proof}. Its log reaches slot ${chosen}, and that of ${name} slot ${through}. ` +
      "If no quorum is left, keep all directories: `synod status` names the one for `synod recover`.";
    this.#fence({ kind: "copied", reason, chosen });
  }

  #giveWay({ name }: LogReport, slot: Slot): void {
    const reason = `its log differs from that of ${name} at slot ${slot}. Its directory may hold the last copy of acknowledged writes. See: synod fork --help`;
    this.#fence({ kind: "forked", reason });
  }

  /** Raises the alarms that are due, and decides whether this member serves. */
  #settle(): void {
    if (this.#isOut) return;
    const { core, peers, self, status } = this.#context;
    for (const [peer, forked] of this.#forkedPeers) {
      if (!this.#hasAlarm(peer)) this.#raise(peer, forked);
      else if (!this.#links.has(peer)) this.#forkedPeers.delete(peer);
    }
    const isForked =
      this.#unalarmed.length > 0 && !isQuorum(core.configuration, (voter) => voter === self || peers.has(voter));
    if (isForked && !status.has("forked")) this.#deps.status.enterFork();
    if (!isForked && status.has("forked")) this.#deps.status.leaveFork();
  }

  /**
   * Proposes a fork alarm once a quorum agrees with this member. A voter counts only after it has passed the slot of
   * the fork, because a lagging voter agrees with both sides.
   */
  #raise(id: MemberId, forked: ForkedPeer): void {
    const { core, peers, self } = this.#context;
    const confirms = (voter: MemberId): boolean =>
      voter === self || (peers.has(voter) && (this.#links.get(voter)?.hashes.sameAt ?? 0) >= forked.slot);
    if (forked.raising || !isQuorum(core.configuration, confirms)) return;
    forked.raising = true;
    const alarm = encodeEngineCommand({ type: "setForkAlarm", fork: { id, name: forked.name }, raised: true });
    this.#writes.enqueue(alarm, () => (forked.raising = false), null);
  }

  #fence(fence: Fence): void {
    this.#deps.status.enterFence(fence);
    for (const peer of this.#links.keys()) this.#deps.close(peer);
  }

  #remember(boots: readonly Boot[]): void {
    const { self, others } = this.#context;
    this.#boots = mergeBoots([this.#boot, ...this.#boots, ...boots], [self, ...others.map(({ id }) => id)]);
    this.#context.parts.storage.progress.peers = this.#boots;
  }

  #votes(): Vote[] {
    return votesIn(this.#context.core.entriesAbove(this.#context.applier.outline.through));
  }

  #hasAlarm(peer: MemberId): boolean {
    return this.#context.state.forks.some(({ id }) => id === peer);
  }

  get #unalarmed(): [MemberId, ForkedPeer][] {
    return [...this.#forkedPeers].filter(([peer]) => !this.#hasAlarm(peer));
  }

  get #boot(): Boot {
    const { self, parts } = this.#context;
    return { member: self, nonce: parts.nonceSeed, from: this.#recordsAtStart, through: parts.storage.stats().records };
  }

  /** Whether this member has stopped, or is fenced for good. */
  get #isOut(): boolean {
    const { status } = this.#context;
    return status.has("stopping") || (status.fence !== null && status.fence.kind !== "disk");
  }
}
