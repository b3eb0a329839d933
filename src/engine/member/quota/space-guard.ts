import type { Configuration } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Message } from "../../../paxos/messages.ts";
import { TransferBackOff } from "../../../paxos/transfer-back-off.ts";
import { bringsGrowth, DiskSpace } from "./disk-space.ts";
import { WAITS } from "../request-timeouts.ts";
import type { Context } from "../context.ts";
import type { SnapshotTaker } from "../snapshots/snapshot-taker.ts";

type Needs = Pick<Context, "self" | "parts" | "commands" | "clock" | "core" | "peers" | "waitMs">;

/** How often a member with a full disk takes a snapshot, if it has applied anything since the last one. */
const FREE_SPACE_MS = 10_000;

/**
 * Handles full disks, this member's own and those of others (rule 15, full disk):
 *
 * - reports the state of this member's disk to its peers
 * - refuses commands that grow the state when no quorum has space for them
 * - hands leadership to a member that can reach such a quorum
 * - takes snapshots, because they free WAL space
 */
export class SpaceGuard {
  readonly #context: Needs;
  readonly #snapshots: SnapshotTaker;
  readonly #space: DiskSpace;
  /**
   * Skips voters that were recently offered leadership. The backoff exceeds the pause between two offers, so the second
   * offer goes to another voter.
   */
  readonly #backOff = new TransferBackOff(2 * WAITS.handOver.leastMs);
  #handedOverAtMs = -Infinity;
  #freedSpaceAtMs = -Infinity;
  /** Whether the Paxos core was last told `diskFull`, which makes it refuse commands that grow the state. */
  #refusesGrowth = false;

  constructor(context: Needs, snapshots: SnapshotTaker) {
    this.#context = context;
    this.#snapshots = snapshots;
    this.#space = new DiskSpace(context.self);
  }

  /** Whether this member's own disk is full. */
  get full(): boolean {
    return this.#space.full;
  }

  /** Whether this member, as a leader, refuses commands that grow the state. */
  get refusesGrowth(): boolean {
    return this.#refusesGrowth;
  }

  /** This member's disk became full except for its reserve, or has free space again. */
  ownDiskChanged(full: boolean): void {
    this.#space.set(this.#context.self, full);
    this.report(this.#context.peers.all());
    this.#update();
  }

  peerReported(peer: MemberId, full: boolean): void {
    this.#space.set(peer, full);
    this.#context.core.step({ type: "peerDisk", peer, full });
    this.#update();
  }

  /** The link to `peer` is gone. */
  forget(peer: MemberId): void {
    this.#space.forget(peer);
    this.#update();
  }

  report(peers: Iterable<MemberId>): void {
    const { full } = this.#context.parts.storage.stats();
    for (const peer of peers) this.#context.peers.send(peer, { type: "disk", full });
  }

  /** Whether to process a message. A rejected message is dropped as if it had been lost. */
  mayTake(message: Message): boolean {
    if (message.type === "transferLeadership") return this.#space.mayLead(this.#context.core.configuration);
    return (
      !this.#space.full || !this.#context.parts.storage.stats().scarce || !bringsGrowth(message, this.#context.commands)
    );
  }

  #update(): void {
    const configuration = this.#context.core.configuration;
    const refuses = this.#space.refusesGrowth(configuration);
    if (refuses !== this.#refusesGrowth) this.#context.core.step({ type: refuses ? "diskFull" : "diskFree" });
    this.#refusesGrowth = refuses;
    if (refuses && this.#context.core.leads) this.#handOver(configuration);
  }

  /** Offers leadership to the next suitable voter. A voter is skipped for longer after each failed offer. */
  #handOver(configuration: Configuration): void {
    const nowMs = this.#context.clock.nowMs();
    if (nowMs - this.#handedOverAtMs < this.#context.waitMs("handOver")) return;
    const successor = this.#space.successor(configuration, (voter) => this.#backOff.canAsk(voter, nowMs));
    if (successor === null) return;
    this.#handedOverAtMs = nowMs;
    this.#backOff.recordAttempt(successor, nowMs);
    this.#context.core.step({ type: "transferLeadership", target: successor });
  }

  /** Reports the disk's state to the peers, and tries to free space if it is full. Called about once a second. */
  tick(): void {
    this.report(this.#context.peers.all());
    this.#update();
    this.#freeSpace();
  }

  /** Takes a snapshot, so that old WAL segments can be deleted. That may free enough space. */
  #freeSpace(): void {
    const nowMs = this.#context.clock.nowMs();
    if (!this.#space.full || nowMs - this.#freedSpaceAtMs < FREE_SPACE_MS) return;
    this.#freedSpaceAtMs = nowMs;
    this.#snapshots.request();
  }
}
