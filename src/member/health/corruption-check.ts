import { SynodError } from "../../base/errors/synod-error.ts";
import { allMembers } from "../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import { StateComparison } from "./state-comparison.ts";
import type { Context } from "../context.ts";
import type { MemberSnapshots } from "../snapshots/member-snapshots.ts";

/**
 * Makes sure that all members have the same state (rule 6, same slot, same state). Members exchange checksums of their
 * state. A member whose state differs from the majority's fetches a snapshot from one of them. While no majority agrees
 * on a state, nobody knows which one is right, and the members stop serving.
 */
export class CorruptionCheck {
  readonly #context: Context;
  readonly #snapshots: MemberSnapshots;
  readonly #endReads: (error: SynodError) => void;
  readonly #checksums: StateComparison;
  /** The members with the right state, while this member's is wrong. */
  #majority: readonly MemberId[] = [];

  constructor(context: Context, snapshots: MemberSnapshots, endReads: (error: SynodError) => void) {
    this.#context = context;
    this.#snapshots = snapshots;
    this.#endReads = endReads;
    this.#checksums = new StateComparison(context.self);
  }

  /** This member applied `slot`. Cheap unless the slot is a checkpoint. */
  applied(slot: Slot, checksum: number): void {
    if (this.#checksums.applied(slot, checksum)) this.#compare();
  }

  received(from: MemberId, slot: Slot, checksum: number): void {
    this.#checksums.received(from, slot, checksum);
    this.#compare();
  }

  /** Sends this member's checksums to the others. Called about once a second. */
  report(): void {
    if (this.#context.applier.paused) return;
    for (const { id: memberId } of allMembers(this.#context.core.configuration)) {
      if (memberId === this.#context.self || !this.#context.peers.has(memberId)) continue;
      for (const checkpoint of this.#checksums.newest)
        this.#context.peers.send(memberId, { type: "checksum", ...checkpoint });
    }
  }

  #compare(): void {
    if (this.#context.applier.paused) return;
    const verdict = this.#checksums.compare(this.#context.core.configuration);
    const wasDisputed = this.#context.disputed;
    this.#context.disputed = verdict.kind === "none";
    if (verdict.kind === "fine" || (wasDisputed && this.#context.disputed)) return;
    const error = new SynodError("SYNOD_ERR_DIVERGED", `The states of the members differ at slot ${verdict.slot}.`);
    this.#context.parts.observer.warning(error.message, error);
    this.#endReads(error);
    if (verdict.kind === "none") return;
    this.#context.applier.pause();
    this.#context.core.step({ type: "transferLeadership", target: null });
    this.#majority = verdict.majority;
    this.replaceState();
  }

  /**
   * Fetches the right state from a random member of the majority. Called again until one of them has a snapshot that is
   * new enough.
   */
  replaceState(): void {
    const sources = this.#majority.filter((member) => this.#context.peers.has(member));
    const source = sources[Math.floor(this.#context.clock.random() * sources.length)];
    if (source === undefined) return;
    const { applier, core } = this.#context;
    // This member's own snapshot may hold the wrong state too. Only a newer snapshot can replace it.
    this.#snapshots.fetch(source, Math.max(applier.slot, core.status().snapshotSlot + 1) as Slot);
  }

  /** The state was replaced, so its checksums start over. */
  reset(): void {
    this.#checksums.reset();
  }
}
