import { STATE_VERSIONS } from "../../base/codec/formats.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";

/** The parts of the member that `VersionUpgrade` uses. */
export interface VersionUpgradeDeps {
  leads(): boolean;
  /** The other members, including one that is currently being added. */
  peers(): readonly MemberInfo[];
  /** The newest state version that a peer and this member both understand; null without a link. */
  understoodBy(peer: MemberId): number | null;
  /** The version of this member's state. */
  stateVersion(): number;
  /** The newest state version that this member's data folder allows. */
  folderVersion(): number;
  /** See `MemberFolder.allowVersion`. */
  allowVersion(version: number): Promise<void>;
  send(to: MemberId, message: PeerMessage): void;
  /** Proposes to raise the state to `version`. Calls `done` once, when that has succeeded or failed. */
  propose(version: number, done: () => void): void;
  warning(message: string, error: unknown): void;
}

/**
 * Raises the state to a version that has more commands, once every member understands it (rule 25a, rolling updates):
 *
 * 1. The leader waits until it has a link to every other member, learners included, and all of them understand the
 *    version.
 * 2. It asks each member to lock older releases out of its data folder. From here on, no member can roll back.
 * 3. When all have done so, it proposes the raise. The state changes at that entry of the log, on every member.
 *
 * A member that joins later is asked to do the same.
 */
export class VersionUpgrade {
  readonly #newest: number;
  readonly #deps: VersionUpgradeDeps;
  /** The state version that each linked peer has confirmed its data folder allows. */
  readonly #admitted = new Map<MemberId, number>();
  #admitting = false;
  #proposing = false;

  /** `newest` is the newest version that this member understands. */
  constructor(newest: number, deps: VersionUpgradeDeps) {
    this.#newest = newest;
    this.#deps = deps;
  }

  /** Moves the version upgrade forward if possible. Called about once a second, and when a link has come up. */
  advance(): void {
    if (!this.#deps.leads()) return;
    const version = this.#understood();
    for (const { id } of this.#undecided(version)) this.#deps.send(id, { type: "allowVersion", version });
    if (this.#deps.folderVersion() < version) void this.#admit(version, () => this.#proposeIfReady());
    else this.#proposeIfReady();
  }

  /** The newest version that all members understand, or the current version while any member is disconnected. */
  #understood(): number {
    const understood = this.#deps.peers().map(({ id }) => this.#deps.understoodBy(id) ?? 0);
    return Math.max(this.#deps.stateVersion(), Math.min(this.#newest, ...understood));
  }

  /** The linked peers that understand `version`, but have not confirmed that their data folders allow it. */
  #undecided(version: number): readonly MemberInfo[] {
    return this.#deps
      .peers()
      .filter(
        ({ id }) =>
          (this.#deps.understoodBy(id) ?? 0) >= version && (this.#admitted.get(id) ?? STATE_VERSIONS.first) < version,
      );
  }

  #proposeIfReady(): void {
    if (this.#proposing || !this.#deps.leads()) return;
    const version = this.#understood();
    if (version === this.#deps.stateVersion() || this.#deps.folderVersion() < version) return;
    if (this.#undecided(version).length > 0) return;
    this.#proposing = true;
    this.#deps.propose(version, () => {
      this.#proposing = false;
    });
  }

  /** The leader asks this member to lock out releases that do not support `version`. */
  asked(from: MemberId, version: number): void {
    if (version > this.#newest) return;
    void this.#admit(version, () => this.#deps.send(from, { type: "versionAllowed", version }));
  }

  /** One request at a time: the leader repeats a request that was not answered. */
  async #admit(version: number, done: () => void): Promise<void> {
    if (this.#admitting) return;
    this.#admitting = true;
    try {
      await this.#deps.allowVersion(version);
      done();
    } catch (error) {
      this.#deps.warning("the data folder could not be prepared for a new version of the state", error);
    } finally {
      this.#admitting = false;
    }
  }

  /** A peer has locked out releases that do not support `version`. */
  answered(from: MemberId, version: number): void {
    this.#admitted.set(from, version);
    this.#proposeIfReady();
  }

  /** A disconnected peer may come back running a different release. */
  linkClosed(peer: MemberId): void {
    this.#admitted.delete(peer);
  }

  /** The error for a command that the state version does not support yet. It names the members to wait for. */
  refusal(): SynodError {
    if (this.#newest === this.#deps.stateVersion() && this.#newest < STATE_VERSIONS.newest)
      return new SynodError(
        "SYNOD_ERR_UPDATING",
        "The setting holdStateVersion keeps the cluster's state at an earlier version, which does not support this request. Nothing was changed. Remove that setting first.",
      );
    const awaited = this.#deps
      .peers()
      .filter(({ id }) => (this.#deps.understoodBy(id) ?? 0) <= this.#deps.stateVersion());
    if (awaited.length === 0) return new SynodError("SYNOD_ERR_UPDATING");
    const names = awaited.map(({ name }) => name).join(", ");
    return new SynodError(
      "SYNOD_ERR_UPDATING",
      `The cluster cannot do this until all members run a release that supports it. Waiting for ${names}: update or start them, or remove them from the cluster. Nothing was changed.`,
    );
  }
}
