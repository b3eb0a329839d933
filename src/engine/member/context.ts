import type { MemberInfo } from "../../paxos/configuration.ts";
import { PaxosCore } from "../../paxos/core.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { DEFAULT_TIMINGS, type Input, type Timings } from "../../paxos/interface.ts";
import type { CommandRules, StateMachine } from "../state-machine.ts";
import { withEngineCommands } from "../state/commands.ts";
import type { ReplicatedState } from "../state/replicated-state.ts";
import type { Applier } from "./apply/applier.ts";
import { AwakeTime } from "./time/awake-time.ts";
import { peerCodec } from "./peers/peer-codec.ts";
import { LogClock } from "./time/log-clock.ts";
import { LinkedPeers } from "./peers/linked-peers.ts";
import type { MemberClock, MemberParts, StateListener } from "./member-parts.ts";
import { LARGE_MEMORY, type MemoryPlan } from "./memory-plan.ts";
import { type Wait, waitMs } from "./request-timeouts.ts";
import type { StatusView } from "./status.ts";

/** A tick advances the core's clock by at most this many tick periods. See `AwakeTime`. */
const MAX_TICK_STEPS = 3;
/** With fast disks, an ordinary election is over within this many election timeouts. */
const ELECTION_TIMEOUTS = 2;

/** The parts of a member that its components use. Each component picks those that it needs, and can replace none. */
export class Context {
  readonly self: MemberId;
  readonly parts: MemberParts;
  readonly machine: StateMachine<ReplicatedState>;
  /** The rules for all commands: those of the machine, and those of the engine. */
  readonly commands: Required<CommandRules>;
  readonly listeners: StateListener[] = [];
  readonly clock: MemberClock;
  readonly timings: Timings;
  readonly plan: MemoryPlan;
  readonly core: PaxosCore;
  readonly applier: Applier;
  readonly peers: LinkedPeers;
  readonly awake: AwakeTime;
  readonly logClock = new LogClock(() => this.waitMs("logAhead"));
  /** The newest state version that this member understands. */
  readonly newestVersion: number;
  readonly status: StatusView;
  #scheduled = false;
  readonly #turn: () => void;

  constructor(parts: MemberParts, status: StatusView, turn: () => void) {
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
    this.timings = timings;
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
    this.status = status;
    this.#turn = turn;
  }

  /** Passes an input to the Paxos core, and schedules `Member.#turn` to carry out the resulting effects. */
  step(input: Input): void {
    this.core.step(input);
    this.schedule();
  }

  /** Like `step`, but carries out the Paxos core's effects at once instead of scheduling that. Timers use it. */
  stepNow(input: Input): void {
    if (this.status.has("stopping")) return;
    this.core.step(input);
    this.#turn();
  }

  /** Runs `Member.#turn` after all inputs that are already waiting. */
  schedule(): void {
    if (this.#scheduled || this.status.has("stopping")) return;
    this.#scheduled = true;
    this.clock.defer(() => {
      this.#scheduled = false;
      if (!this.status.has("stopping")) this.#turn();
    });
  }

  /** Whether `Member.#turn`, which carries out the Paxos core's effects, is scheduled to run. */
  get scheduled(): boolean {
    return this.#scheduled;
  }

  /**
   * Builds a `tick` input for the Paxos core. Its time comes from `AwakeTime`, so it excludes pauses of the process.
   */
  tickAt(nowMs: number): Input {
    return { type: "tick", nowMs: this.awake.advance(nowMs), random: this.clock.random() };
  }

  get state(): ReplicatedState {
    return this.applier.state;
  }

  /** Whether this member is the leader and its state is loaded. */
  get mayPropose(): boolean {
    return this.core.leads && !this.status.has("loading");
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

  /** The timeout named `wait` (see `WAITS`), scaled to the measured disk and network latency, in milliseconds. */
  waitMs(wait: Wait): number {
    return waitMs(wait, this.core.timeouts);
  }

  /** How long an ordinary election may take. A member that has no leader for longer ends its watches and streams. */
  get electionMs(): number {
    return Math.max(ELECTION_TIMEOUTS * this.core.timeouts.electionTimeoutMs, this.waitMs("election"));
  }
}
