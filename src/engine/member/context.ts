import { SynodError } from "../../base/errors/synod-error.ts";
import { isMember, type MemberInfo } from "../../paxos/configuration.ts";
import { PaxosCore } from "../../paxos/core.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { DEFAULT_TIMINGS, type Input } from "../../paxos/interface.ts";
import type { CommandRules, StateMachine } from "../state-machine.ts";
import { withEngineCommands } from "../state/commands.ts";
import type { ReplicatedState } from "../state/replicated-state.ts";
import { type Fence, fenceError } from "../storage/folder/fence-file.ts";
import type { Applier } from "./apply/applier.ts";
import { AwakeTime } from "./time/awake-time.ts";
import { peerCodec } from "./peers/peer-codec.ts";
import { LogClock, MAX_STEP_MS } from "./time/log-clock.ts";
import { LinkedPeers } from "./peers/linked-peers.ts";
import type { MemberClock, MemberParts, StateListener } from "./member-parts.ts";
import { LARGE_MEMORY, type MemoryPlan } from "./memory-plan.ts";
import { type Wait, waitMs } from "./request-timeouts.ts";

/** A tick advances the core's clock by at most this many tick periods. See `AwakeTime`. */
const MAX_TICK_STEPS = 3;
/** An idle member rests for at most this share of the election timeout. By default, the next heartbeat comes first. */
const REST_SHARE = 0.3;
/** With fast disks, an ordinary election is over within this many election timeouts. */
const ELECTION_TIMEOUTS = 2;

/** The components of one member share this. Each field that changes has one writer. */
export class Context {
  readonly self: MemberId;
  readonly parts: MemberParts;
  readonly machine: StateMachine<ReplicatedState>;
  /** The rules for all commands: those of the machine, and those of the engine. */
  readonly commands: Required<CommandRules>;
  readonly listeners: StateListener[] = [];
  readonly clock: MemberClock;
  readonly tickMs: number;
  /** As in `TickerOptions`. */
  readonly restMs: number;
  readonly plan: MemoryPlan;
  readonly core: PaxosCore;
  readonly applier: Applier;
  readonly peers: LinkedPeers;
  readonly awake: AwakeTime;
  readonly logClock = new LogClock(() => this.waitMs("logAhead"));
  /** The newest state version that this member understands. */
  readonly newestVersion: number;
  /** Only `Member` sets these two. `left`: this member knows that it was removed from the cluster. */
  stopped = false;
  left: boolean;
  /** Only `Components.fence` sets it. */
  fence: Fence | null = null;
  /** A peer has another history, and this member has no quorum on its side. Only `ForkGuard` sets it. */
  disputed = false;
  /** The replay has not yet led to the state that this member had before. Only `StateHashCheck` sets it. */
  unverified = false;
  /** The state may differ from that of a majority, although the log does not. Only `StateHashCheck` sets it. */
  doubted = false;
  /** Only `MemberHealth` sets it. */
  diskStalled = false;
  /** Whether a turn is about to run. Only `schedule` sets it. */
  scheduled = false;
  readonly #turn: () => void;

  constructor(parts: MemberParts, turn: () => void) {
    const { storage, bootstrap, applier, clock, nonceSeed, memory = LARGE_MEMORY } = parts;
    const { machine } = applier.state;
    const { codec = peerCodec(machine) } = parts;
    const { recovered } = storage;
    const { configuration, configurationSlot } = bootstrap;
    const timings = { ...DEFAULT_TIMINGS, ...parts.timings };
    const limits = { maxAheadBytes: memory.aheadBytes, ...parts.limits };
    const self = (this.self = storage.identity.id);
    this.parts = parts;
    this.machine = machine;
    this.commands = withEngineCommands(machine.commands);
    this.clock = clock;
    this.tickMs = timings.tickMs;
    this.restMs = Math.min(timings.electionTimeoutMs * REST_SHARE, MAX_STEP_MS);
    this.plan = memory;
    this.core = new PaxosCore({
      self,
      configuration,
      configurationSlot,
      recovered,
      applied: applier.handle(),
      timings,
      limits,
      thrifty: true,
      nonceSeed,
      boot: nonceSeed,
    });
    storage.forgetEntries();
    this.applier = applier;
    this.peers = new LinkedPeers(parts.links, codec, (reason) => parts.observer.dropped(reason));
    this.awake = new AwakeTime(clock.nowMs(), timings.tickMs * MAX_TICK_STEPS);
    this.newestVersion = Math.min(codec.newest, machine.versions.newest);
    this.left = !isMember(this.core.configuration, self);
    this.#turn = turn;
  }

  /** Passes an input to the core. The next turn carries out its effects. */
  step(input: Input): void {
    this.core.step(input);
    this.schedule();
  }

  /** Passes a timer's input to the core, and runs a turn at once. */
  stepNow(input: Input): void {
    if (this.stopped) return;
    this.core.step(input);
    this.#turn();
  }

  /** Runs `Member.#turn` after all inputs that are already waiting. */
  schedule(): void {
    if (this.scheduled || this.stopped) return;
    this.scheduled = true;
    this.clock.defer(() => {
      this.scheduled = false;
      if (!this.stopped) this.#turn();
    });
  }

  /** Advances the awake time, and returns the tick that tells the core. */
  tickAt(nowMs: number): Input {
    return { type: "tick", nowMs: this.awake.advance(nowMs), random: this.clock.random() };
  }

  get state(): ReplicatedState {
    return this.applier.state;
  }

  /** Whether this member is the leader and its state is loaded. */
  get mayPropose(): boolean {
    return this.core.leads && !this.applier.replacing;
  }

  /** The leader, if it is another member and has a link to this one. */
  get linkedLeader(): MemberId | null {
    const { leader } = this.core;
    return leader !== null && leader !== this.self && this.peers.has(leader) ? leader : null;
  }

  /** The other members, including one that is being added. */
  get others(): readonly MemberInfo[] {
    return this.core.peers.filter(({ id }) => id !== this.self);
  }

  /** A linked member that may soon win an election. */
  get linkedCandidate(): MemberId | null {
    const { candidate } = this.core;
    return candidate !== null && this.peers.has(candidate) ? candidate : null;
  }

  /** Why client requests are refused at the moment; null when they are served. */
  get refusal(): SynodError | null {
    if (this.stopped) return new SynodError("SYNOD_ERR_STOPPING");
    if (this.fence !== null) return fenceError(this.fence);
    if (this.left) return new SynodError("SYNOD_ERR_LEFT");
    if (this.applier.replacing) return new SynodError("SYNOD_ERR_STARTING");
    if (this.disputed) return new SynodError("SYNOD_ERR_FORKED");
    if (this.doubted) return new SynodError("SYNOD_ERR_DIVERGED");
    if (this.diskStalled) return new SynodError("SYNOD_ERR_DISK_STALLED");
    return null;
  }

  /** How long this member waits for something at the measured speed, in milliseconds. */
  waitMs(wait: Wait): number {
    return waitMs(wait, this.core.timeouts);
  }

  /** How long an ordinary election may take. A member that has no leader for longer ends its watches and streams. */
  get electionMs(): number {
    return Math.max(ELECTION_TIMEOUTS * this.core.timeouts.electionTimeoutMs, this.waitMs("election"));
  }
}
