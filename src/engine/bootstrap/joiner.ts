import type { Members, Status } from "../cluster/types.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import type { Configuration, MemberInfo } from "../../paxos/configuration.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import {
  abandonedCluster,
  allAgree,
  type Answer,
  obstacles,
  recordNaming,
  type Report,
  survey,
  type Survey,
  votersOf,
} from "./preconditions.ts";
import { describeMismatch, formatPeers, type Peer } from "./peer-list.ts";
import { lastHeard, planReplacement } from "./replacement.ts";
import { newBootstrapRecord } from "../cluster/bootstrap-record.ts";
import { type Call, describeCaller, isFormerPeer, reasonToStop } from "./former-peers.ts";
import { type Pace, Rounds } from "./retry-rounds.ts";
import { type JoinCalls, takeJoinStep } from "../membership/learner-promotion.ts";
import { assert } from "../../base/codec/assert.ts";
import { shellWord } from "../../base/text/printable.ts";

const NO_LEADER =
  "The cluster exists, but no leader answers. Start those of its members that are down. If most of them have lost their data, use synod recover.";
const LOST_DATA =
  "This member has lost its data, and replaces its old self. Check that its directory survives restarts.";

/**
 * The HTTP calls to a member listed in `--peers`. Each has a timeout, and authenticates with the cluster key if there
 * is one.
 */
export interface PeerCalls extends JoinCalls {
  status(): Promise<Report>;
}

/**
 * Before it bootstraps, a member waits `listenMs` for an existing cluster to dial it. If that timer fires this late,
 * the process was paused and may have missed a dial, so it waits again. This is half of the time that the dialer has
 * for its handshake.
 */
const LATE_MS = 100;
const MAX_LISTENS = 4;

/** The parts of messages that name commands and flags. A plugin that sets `onlyBootstraps` or a token has its own. */
export interface JoinWording {
  /** How a new member gets into an existing cluster. */
  readonly join: string;
  /** How a member that has lost its data gets back in. */
  readonly rejoin: string;
  readonly token: string;
}

const PLAIN_WORDING: JoinWording = {
  join: "To join a cluster, it must be added to it first.",
  rejoin: "To rejoin instead, remove this member and add it again.",
  token: "their cluster token",
};

export interface JoinerParts extends Pace {
  readonly self: MemberInfo;
  /** The members listed in `--peers`, sorted by name. The first of them creates the bootstrap record. */
  readonly peers: readonly Peer[];
  readonly existing: boolean;
  /** Use `peers` only to bootstrap. To join an existing cluster, the member must then be added by hand. */
  readonly onlyBootstraps?: boolean;
  readonly wording?: JoinWording | undefined;
  readonly tokenHash?: string;
  readonly hasKey: boolean;
  /** How long a member without data waits before it bootstraps, so that members of an existing cluster can dial it. */
  readonly listenMs: number;
  /** This member's durable bootstrap record. */
  record(): BootstrapRecord | null;
  /** Saves the record and starts the member. */
  accept(record: BootstrapRecord): Promise<void>;
  /** False once the member votes, was removed, is fenced or stops. */
  wantsVote(): boolean;
  call(address: string): PeerCalls;
  /** The status of this process. */
  own(): Report;
  drawClusterId(): string;
  nowMs(): number;
  /** Milliseconds since 1970. */
  wallMs(): number;
  /**
   * Whether a recent run of this member stopped because it had begun a second cluster beside an existing one. This run
   * must then look for the existing cluster again.
   */
  wasStopped?(): boolean;
  /** Fences this member until it restarts. */
  stopServing(reason: string): void;
  onProgress(level: "info" | "warn", message: string): void;
}

/**
 * Makes a listed member a voter: it bootstraps a cluster with its peers, or replaces the member that had its name
 * before its data was lost (rule 13a, bootstrap and rejoin). Only the bootstrap record is durable. Each round fetches
 * everything else from the peers, so the work resumes after a restart.
 */
export class Joiner {
  readonly #parts: JoinerParts;
  #seenEmpty: readonly string[] = [];
  /**
   * The bootstrap record being saved. The member never switches to another, because a failed save may still have
   * reached the disk.
   */
  #accepting: BootstrapRecord | null = null;
  /**
   * Whether this process has asked a cluster to add it. It then never bootstraps a new cluster, because that cluster's
   * bootstrap record can still arrive at any time.
   */
  #askedToJoin = false;
  #heardAtMs = new Map<string, number>();
  /**
   * The members of an existing cluster that dialed this member while it had no data, by address. Kept until a restart.
   */
  readonly #callers = new Map<string, Call>();
  /** The id of a cluster whose dials are ignored, because a new cluster token asks to start over. */
  #abandoned: string | null = null;
  readonly #rounds = new Rounds();
  #listening: Promise<void> | null = null;
  #done = false;

  constructor(parts: JoinerParts) {
    const names = parts.peers.map(({ name }) => name);
    assert(names.join() === names.toSorted().join(), "the peers are sorted, so all agree on which one bootstraps");
    this.#parts = parts;
  }

  /** The bootstrap fields of this member's status. `configuration` is undefined until the member runs. */
  status(configuration?: Configuration): Pick<Status, "bootstrap" | "waiting" | "mismatch"> {
    const { self, peers, existing, tokenHash, onlyBootstraps = false } = this.#parts;
    const mismatch =
      configuration === undefined || onlyBootstraps ? null : describeMismatch(self.id, peers, configuration);
    const record = this.#parts.record();
    const initialMembers = record?.configurationSlot === 0 ? record.configuration.voters : [];
    const [caller] = record === null ? this.#calls : [];
    return {
      bootstrap: {
        peers: formatPeers(peers),
        existing,
        seenEmpty: this.#seenEmpty,
        initialMembers,
        ...(tokenHash && { tokenHash }),
        ...(caller && { calledBy: describeCaller(caller) }),
      },
      ...this.#rounds.status,
      ...(mismatch === null ? {} : { mismatch }),
    };
  }

  /**
   * Repeats `#round` until the member is a voter or gives up. Never rejects. Rounds run one at a time: once this member
   * reports that it saw all peers empty (`seenEmpty`), they rely on it not to act on an older status of theirs.
   */
  async run(): Promise<void> {
    await this.listen();
    await this.#rounds.run(
      this.#parts,
      () => !this.#done && this.#parts.wantsVote(),
      () => this.#round(),
    );
  }

  /**
   * Waits `listenMs`, so that members of an existing cluster can dial this one. Waits only if this member may bootstrap
   * a cluster, or was stopped by a cluster id mismatch before. All calls share one wait.
   */
  async listen(): Promise<void> {
    const { existing, listenMs } = this.#parts;
    const mayBootstrap = !existing && this.#parts.record() === null;
    if (listenMs > 0 && (mayBootstrap || this.#parts.wasStopped?.() === true))
      await (this.#listening ??= this.#listenAwake());
  }

  /**
   * Waits for `listenMs`, and again if the timer fires late: a paused process accepts no dials, and the dialers time
   * out.
   */
  async #listenAwake(): Promise<void> {
    const { listenMs } = this.#parts;
    for (let count = 0; count < MAX_LISTENS; count++) {
      const dueMs = this.#parts.nowMs() + listenMs;
      await this.#parts.pause(listenMs);
      if (this.#parts.nowMs() - dueMs < LATE_MS) return;
    }
  }

  /** A member has dialed this one. `configuration` is null until this member runs and has replayed its WAL. */
  called(call: Call, configuration: Configuration | null): void {
    if (!isFormerPeer(call, this.#parts.self)) return;
    const record = this.#parts.record();
    if (record === null && this.#callers.size < MAX_MEMBERS) this.#callers.set(call.from, call);
    const wasStopped = this.#parts.wasStopped?.() ?? false;
    if (record === null || (configuration === null && !wasStopped)) return;
    // Stop serving if the dial shows that this member has begun a second cluster. Before the WAL is replayed, judge by
    // the bootstrap record's configuration. That is still current, because only a sole member is ever stopped this way.
    const reason = reasonToStop(call, record, configuration ?? record.configuration, this.#parts.wallMs(), wasStopped);
    if (reason !== null) this.#parts.stopServing(reason);
  }

  get #calls(): Call[] {
    return [...this.#callers.values()].filter(({ cluster }) => cluster !== this.#abandoned);
  }

  get wasCalled(): boolean {
    return this.#calls.length > 0;
  }

  /**
   * The peers to ask for their status: those in `--peers`, and former peers that dialed this member with the cluster
   * key.
   */
  #known(): Peer[] {
    const { peers, hasKey } = this.#parts;
    const callers = hasKey ? this.#calls.map(({ name, from }) => ({ name, address: from })) : [];
    return [...peers, ...callers.filter(({ address }) => !peers.some((peer) => peer.address === address))];
  }

  #ask(address: string): Promise<Report> {
    const { self, peers, onlyBootstraps = false } = this.#parts;
    // A sole initial member does not dial itself. Its listed address may be unreachable, because nobody else needs it.
    if (onlyBootstraps && peers.length === 1 && address === self.address) return Promise.resolve(this.#parts.own());
    return this.#parts.call(address).status();
  }

  /** Takes at most one step. Returns why the member waits, or null after a step. */
  async #round(): Promise<string | null> {
    const { self, existing, onlyBootstraps = false, wording = PLAIN_WORDING } = this.#parts;
    this.#done = onlyBootstraps && this.#parts.record() !== null;
    if (this.#done) return null;
    const found = await survey(this.#known(), (address) => this.#ask(address));
    this.#seenEmpty = [];
    const empty = this.#parts.record() === null;
    const offered = this.#accepting ?? recordNaming(self.id, found.answers);
    if (empty && offered !== null) return this.#accept(offered);
    if (!found.answers.some(({ report }) => report.id === self.id))
      return [`This process does not answer at its listed address, ${self.address}.`, ...found.missing].join(" ");
    const holders = found.answers.filter(({ report }) => report.cluster !== null);
    if (onlyBootstraps && !empty) return null;
    this.#abandoned ??= abandonedCluster(this.#parts.tokenHash, holders);
    const bringer = holders.find(({ report }) => report.restoring !== undefined);
    const wasAdded = bringer?.report.configuration?.voters.some(({ name }) => name === self.name) === true;
    if (empty && bringer !== undefined && !wasAdded)
      return `${bringer.name} has a restored state, and has yet to add this member. See its status.`;
    if (onlyBootstraps && (existing || holders.length > 0)) return wording.join;
    return empty && holders.length === 0 ? this.#bootstrap(found) : this.#replace(holders, found.missing);
  }

  async #bootstrap(found: Survey): Promise<string | null> {
    const { self, peers, wording = PLAIN_WORDING } = this.#parts;
    const reasons = obstacles(peers, found, wording.token);
    // Never bootstrap after a member of an existing cluster has dialed. `obstacles` checks that too, but misses a dial
    // that came after the statuses were collected.
    if (this.wasCalled) return [...reasons, this.#wayBack()].join(" ");
    if (reasons.length > 0)
      return ["It finds no cluster, and a new one needs all listed members.", ...reasons].join(" ");
    if (this.#askedToJoin) return "The cluster that it was joining is gone. Restart it to allow a new one.";
    const voters = votersOf(found.answers);
    this.#seenEmpty = voters.map(({ id }) => id);
    if (!allAgree(found.answers)) return "All listed members are empty, but not all of them have reached each other.";
    if (voters[0]?.id !== self.id) return `${voters[0]?.name} has yet to bootstrap the cluster.`;
    return this.#accept(
      newBootstrapRecord({ cluster: this.#parts.drawClusterId(), voters, nowMs: this.#parts.wallMs() }),
    );
  }

  #wayBack(): string {
    const { self, onlyBootstraps, hasKey, wording = PLAIN_WORDING } = this.#parts;
    if (onlyBootstraps === true) return wording.rejoin;
    return hasKey
      ? "It rejoins if that cluster answers."
      : `To rejoin instead, run: synod member replace ${self.name} ${shellWord(self.address)}`;
  }

  async #accept(record: BootstrapRecord): Promise<null> {
    assert(this.#parts.record() === null, "only an empty member takes a bootstrap record");
    assert((this.#accepting ?? record) === record, "a member never turns to a second record");
    this.#accepting = record;
    await this.#parts.accept(record);
    this.#parts.onProgress("info", `bootstrapped the new cluster ${record.cluster}`);
    return null;
  }

  async #replace(holders: readonly Answer[], missing: readonly string[]): Promise<string | null> {
    const { self, hasKey } = this.#parts;
    if (new Set(holders.map(({ report }) => report.cluster)).size > 1) {
      const clusters = holders.map(({ name, report }) => `${name} to ${report.cluster}`);
      return `The listed members belong to different clusters: ${clusters.join(", ")}.`;
    }
    // Check for the bootstrap record before fetching the member list. In the other order, this member could be added in
    // between, and would take its absence from the older list for a removal.
    const bootstrapped = this.#parts.record() !== null;
    const led = await this.#askLeader(holders);
    const nowMs = this.#parts.nowMs();
    this.#heardAtMs = led === null ? new Map() : lastHeard(this.#heardAtMs, led.list, nowMs);
    if (led === null) return [NO_LEADER, ...missing].join(" ");
    const { members, configuration } = led.list;
    const silentMs = (id: string): number => nowMs - (this.#heardAtMs.get(id) ?? nowMs);
    const step = planReplacement({ self, bootstrapped, hasKey, members, silentMs });
    if (step.type === "wait") return step.reason;
    if (step.type === "catchUp") return "It is catching up as a learner.";
    if (step.type === "done") this.#done = true;
    if (step.type === "add") {
      if (!this.#askedToJoin) this.#parts.onProgress("warn", LOST_DATA);
      this.#askedToJoin = true;
    }
    assert(this.#parts.onlyBootstraps !== true, "a member that only bootstraps never changes the members");
    await takeJoinStep(led.via, step, { plannedFrom: configuration });
    if (step.type === "promote") this.#parts.onProgress("info", `replaced its old self, ${step.replaces}`);
    return null;
  }

  /** The leader's list of members, and a peer that reaches the leader. */
  async #askLeader(holders: readonly Answer[]): Promise<{ via: PeerCalls; list: Members } | null> {
    // Ignore lists older than the configuration that added this member. A deposed leader may still serve one.
    const added = this.#parts.record()?.configurationSlot ?? 0;
    for (const { address } of holders) {
      const via = this.#parts.call(address);
      const list = await via.members().catch(() => null);
      if (list !== null && list.pending !== null && list.configuration >= added) return { via, list };
    }
    return null;
  }
}
