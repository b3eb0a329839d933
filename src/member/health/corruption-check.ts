import { SynodError } from "../../base/errors/synod-error.ts";
import { allMembers, type Configuration } from "../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import { StateComparison } from "./state-comparison.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";

export interface CorruptionCheckDeps {
  configuration(): Configuration;
  isLinked(member: MemberId): boolean;
  send(to: MemberId, message: PeerMessage): void;
  /** Whether this member's state is known to be wrong and waits for a replacement. */
  paused(): boolean;
  /** This member's state differs from other members' states, so it must not be read. */
  differs(error: SynodError): void;
  /** This member's state is the wrong one: stop applying entries, and stop leading. */
  pause(): void;
  /** Uniform in [0, 1). */
  random(): number;
  /** Replaces the state with a snapshot from `source`, which has the right state. */
  replaceBy(source: MemberId): void;
}

/**
 * Makes sure that all members have the same state (rule 6, same slot, same state). Members exchange checksums of their
 * state. A member whose state differs from the majority's fetches a snapshot from one of them. While no majority agrees
 * on a state, nobody knows which one is right, and the members stop serving.
 */
export class CorruptionCheck {
  readonly #self: MemberId;
  readonly #deps: CorruptionCheckDeps;
  readonly #checksums: StateComparison;
  #undecided = false;
  /** The members with the right state, while this member's is wrong. */
  #majority: readonly MemberId[] = [];

  constructor(self: MemberId, deps: CorruptionCheckDeps) {
    this.#self = self;
    this.#deps = deps;
    this.#checksums = new StateComparison(self);
  }

  /** Whether voters have different states, and it is not known which one is right. */
  get undecided(): boolean {
    return this.#undecided;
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
    if (this.#deps.paused()) return;
    for (const { id: memberId } of allMembers(this.#deps.configuration())) {
      if (memberId === this.#self || !this.#deps.isLinked(memberId)) continue;
      for (const checkpoint of this.#checksums.newest) this.#deps.send(memberId, { type: "checksum", ...checkpoint });
    }
  }

  #compare(): void {
    if (this.#deps.paused()) return;
    const verdict = this.#checksums.compare(this.#deps.configuration());
    const wasUndecided = this.#undecided;
    this.#undecided = verdict.kind === "none";
    if (verdict.kind === "fine" || (wasUndecided && this.#undecided)) return;
    this.#deps.differs(
      new SynodError("SYNOD_ERR_DIVERGED", `The states of the members differ at slot ${verdict.slot}.`),
    );
    if (verdict.kind === "none") return;
    this.#deps.pause();
    this.#majority = verdict.majority;
    this.replaceState();
  }

  /**
   * Fetches the right state from a random member of the majority. Called again until one of them has a snapshot that is
   * new enough.
   */
  replaceState(): void {
    const sources = this.#majority.filter((member) => this.#deps.isLinked(member));
    const source = sources[Math.floor(this.#deps.random() * sources.length)];
    if (source !== undefined) this.#deps.replaceBy(source);
  }

  /** The state was replaced, so its checksums start over. */
  reset(): void {
    this.#checksums.reset();
  }
}
