import type { MemberInfo } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import { encodeEngineCommand } from "../../state/commands.ts";
import type { Context } from "../context.ts";
import type { StateHashCheck } from "../forks/state-hash-check.ts";
import type { WriteAdmission } from "../writes/write-admission.ts";

type Needs = Pick<
  Context,
  "parts" | "machine" | "clock" | "core" | "peers" | "newestVersion" | "status" | "state" | "others"
>;

/** How long writes wait for an upgrade that is due. It takes two syncs, unless a disk fails. */
const MAX_WAIT_MS = 1_000;
/** Up to this log time a cluster is new, and its members are still connecting to each other. */
const NEW_CLUSTER_MS = 5_000;

/**
 * Upgrades the state to a version that has more commands, once every member understands it (rule 25a, rolling updates):
 *
 * 1. The leader waits until it has a link to every other member, learners included, and all of them understand the
 *    version.
 * 2. It asks each member to lock older releases out of its data directory. From here on, no member can roll back.
 * 3. When all have done so, it proposes the upgrade. The state changes at that entry of the log, on every member.
 *
 * A member that joins later is asked to do the same.
 */
export class VersionUpgrade {
  readonly #context: Needs;
  readonly #writes: WriteAdmission;
  readonly #states: StateHashCheck | null;
  /** For each linked peer, the state version for which it has locked older releases out of its data directory. */
  readonly #allowed = new Map<MemberId, number>();
  #allowing = false;
  #proposing = false;
  #dueAtMs: number | null = null;

  constructor(context: Needs, writes: WriteAdmission, states: StateHashCheck | null = null) {
    this.#context = context;
    this.#writes = writes;
    this.#states = states;
    writes.expectsUpgrade = () => this.#isImminent();
  }

  /** Whether writes should wait for the upgrade. So even the first write to a new cluster has the newest version. */
  #isImminent(): boolean {
    const { state, others, peers, clock } = this.#context;
    const ofUnlinked = state.logTimeMs < NEW_CLUSTER_MS ? Infinity : 0;
    if (others.some(({ id }) => (peers.versionOf(id) ?? ofUnlinked) <= state.version)) {
      this.#dueAtMs = null;
      return false;
    }
    if (this.#dueAtMs === null) this.advance();
    this.#dueAtMs ??= clock.nowMs();
    return clock.nowMs() < this.#dueAtMs + MAX_WAIT_MS;
  }

  /** Moves the version upgrade forward if possible. Called about once a second, and when a link has come up. */
  advance(): void {
    if (!this.#context.core.leads) return;
    const version = this.#understood();
    for (const { id } of this.#undecided(version)) this.#context.peers.send(id, { type: "allowVersion", version });
    if (this.#context.parts.storage.stateVersion < version) void this.#allow(version, () => this.#proposeIfReady());
    else this.#proposeIfReady();
  }

  /** The newest version that all members understand, or the current version while any member is disconnected. */
  #understood(): number {
    // Do not upgrade while states may differ: a diverged member may have to roll back to the earlier release.
    if (this.#states?.allAgree === false) return this.#context.state.version;
    const understood = this.#context.others.map(({ id }) => this.#context.peers.versionOf(id) ?? 0);
    return Math.max(this.#context.state.version, Math.min(this.#context.newestVersion, ...understood));
  }

  /** The linked peers that support `version`, but have not confirmed that they have locked older releases out. */
  #undecided(version: number): readonly MemberInfo[] {
    return this.#context.others.filter(
      ({ id }) =>
        (this.#context.peers.versionOf(id) ?? 0) >= version &&
        (this.#allowed.get(id) ?? this.#context.machine.versions.first) < version,
    );
  }

  #proposeIfReady(): void {
    if (this.#proposing || !this.#context.core.leads) return;
    const version = this.#understood();
    if (version === this.#context.state.version || this.#context.parts.storage.stateVersion < version) return;
    if (this.#undecided(version).length > 0) return;
    this.#proposing = true;
    this.#writes.submitAsLeader(encodeEngineCommand({ type: "upgradeStateVersion", version }), () => {
      this.#proposing = false;
    });
  }

  /** The leader asks this member to lock out releases that do not support `version`. */
  asked(from: MemberId, version: number): void {
    if (version > this.#context.newestVersion || this.#context.status.isDiverged) return;
    void this.#allow(version, () => this.#context.peers.send(from, { type: "versionAllowed", version }));
  }

  /**
   * Durably records that the data directory may hold `version`, and then calls `done`. A call during an earlier one is
   * dropped, because the leader repeats unanswered requests.
   */
  async #allow(version: number, done: () => void): Promise<void> {
    if (this.#allowing) return;
    this.#allowing = true;
    try {
      await this.#context.parts.storage.allowVersion(version);
      done();
    } catch (error) {
      this.#context.parts.observer.warning(
        "the data directory could not be prepared for a new version of the state",
        error,
      );
    } finally {
      this.#allowing = false;
    }
  }

  /** A peer has locked out releases that do not support `version`. */
  answered(from: MemberId, version: number): void {
    this.#allowed.set(from, version);
    this.#proposeIfReady();
  }

  /** Forgets which version the peer has allowed, because the peer may reconnect running a different release. */
  linkClosed(peer: MemberId): void {
    this.#allowed.delete(peer);
  }
}
