import type { Status } from "../cluster/types.ts";
import type { Member } from "../member/member.ts";
import type { Fence } from "../storage/directory/fence-file.ts";
import type { RestoreNote } from "../storage/directory/restore-note.ts";
import type { Identity } from "../storage/interface.ts";
import type { Call } from "./former-peers.ts";
import { Joiner, type JoinerParts } from "./joiner.ts";
import { ownEntry, type Peer } from "./peer-list.ts";
import { RestoreCoordinator, type RestoreCoordinatorParts } from "./restore-coordinator.ts";

/** The flags, disk, network and clock of a process, real or simulated. */
export interface StartParts
  extends
    Omit<JoinerParts, "self" | "peers" | "wantsVote" | "stopServing">,
    Pick<RestoreCoordinatorParts, "membership" | "save" | "forget"> {
  readonly identity: Pick<Identity, "id" | "name">;
  /** The members listed in `--peers`; null if there is no such list. */
  readonly peers: readonly Peer[] | null;
  /**
   * The addresses that a restored member checks for a second restored cluster. Default: the other addresses in `peers`.
   */
  readonly ignoredPeers?: readonly string[] | undefined;
  readonly note: RestoreNote | null;
  /** Null until the WAL is replayed. */
  member(): Member | null;
  isFenced(): boolean;
  /** Aborts when the process begins to stop. */
  readonly signal?: AbortSignal;
  wasStopped(): boolean;
  /** Replays the WAL and creates the member, if the directory has a bootstrap record. */
  beginIfBootstrapped(): Promise<void>;
  /** Reports that the member is fenced, if that happens before the `Member` object is created. */
  reportFence(fence: Fence): void;
}

/**
 * The startup of a member, from an open data directory to being a voter. Decides when the member starts, and whether it
 * bootstraps a cluster, joins one, or adds the other members to a restored one. Real and simulated processes both call
 * `begin`, and then `run`.
 */
export class MemberStart {
  readonly #parts: StartParts;
  /** Bootstraps or joins a cluster with the members in `--peers`. Null without such a list. */
  readonly #joiner: Joiner | null;
  /** Null unless this member holds the restored, imported or recovered state of a new cluster. */
  readonly #restoreCoordinator: RestoreCoordinator | null;

  constructor(parts: StartParts) {
    this.#parts = parts;
    const { identity, peers, note, member, isFenced, signal } = parts;
    const record = parts.record();
    const isActive = (): boolean => signal?.aborted !== true && !isFenced() && member()?.status.has("removed") !== true;
    const stopServing = (reason: string): void => this.fence({ kind: "clusterIdMismatch", reason });
    this.#joiner =
      peers &&
      new Joiner({
        ...parts,
        self: { id: identity.id, ...ownEntry(peers, identity.name) },
        peers,
        wantsVote: () => isActive() && (member()?.core.status().role ?? "learner") === "learner",
        stopServing,
      });
    const others = peers?.filter(({ name }) => name !== identity.name) ?? [];
    this.#restoreCoordinator =
      note &&
      record &&
      new RestoreCoordinator({
        ...parts,
        note,
        record,
        listed: parts.ignoredPeers ?? others.map(({ address }) => address),
        ask: (address) => parts.call(address).status(),
        begin: () => parts.accept(record),
        wasStopped: parts.wasStopped(),
        isActive,
        stopServing,
      });
  }

  /** Starts a member that is already bootstrapped, unless it might form a second cluster beside an existing one. */
  async begin(): Promise<void> {
    if (this.#parts.wasStopped()) await this.listen();
    if (this.#restoreCoordinator?.holds !== true && !this.#parts.isFenced()) await this.#parts.beginIfBootstrapped();
  }

  /** Bootstraps, joins or restores the cluster. Resolves when nothing is left to do. */
  async run(): Promise<void> {
    await (this.#restoreCoordinator ?? this.#joiner)?.run();
  }

  /** See `Joiner.listen`. */
  async listen(): Promise<void> {
    await this.#joiner?.listen();
  }

  /**
   * Looks for an existing cluster before the member starts: waits for former peers to dial, and after a restore also
   * asks the peers for their status.
   */
  async lookForCluster(): Promise<void> {
    await this.listen();
    await this.#restoreCoordinator?.askOnce();
  }

  /** Whether this member gets its state from a cluster that exists or is being restored, and not from a bootstrap. */
  get expectsCluster(): boolean {
    const wasAdded = (this.#parts.record()?.configurationSlot ?? 0) > 0;
    return wasAdded || this.#parts.note !== null || this.#parts.existing || this.#joiner?.wasCalled === true;
  }

  /** A member has dialed this one. */
  called(call: Call): void {
    this.#joiner?.called(call, this.#parts.member()?.core.status().configuration ?? null);
  }

  /** Fences the member, even if it has not started yet. */
  fence(fence: Fence): void {
    const member = this.#parts.member();
    if (member !== null) member.fence(fence);
    else if (!this.#parts.isFenced()) this.#parts.reportFence(fence);
  }

  status(): Pick<Status, "bootstrap" | "restoring" | "waiting" | "mismatch"> {
    const { member, note } = this.#parts;
    return (
      this.#restoreCoordinator?.status() ?? {
        ...this.#joiner?.status(member()?.core.status().configuration),
        ...(note !== null && this.#parts.record() === null && { restoring: note.source }),
      }
    );
  }
}
