import { assert } from "../../base/codec/assert.ts";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import { Digest, mix, mixInteger } from "../../base/codec/digest.ts";
import type { Result, StateMachine, Steps } from "../state-machine.ts";
import { decodeEngineCommand, type Fork, isEngineCode, type SessionToken, toTimestampMs } from "./commands.ts";
import { ForkTable } from "./fork-table.ts";
import { continueAfter } from "./new-cluster-numbers.ts";
import { type EngineResult, mixAnyResult } from "./results.ts";
import { ANYBODY, type Sender } from "./sender.ts";
import { DEFAULT_SESSION_LIMITS, type SessionLimits } from "./deduplication/session-limits.ts";
import { SessionTable } from "./deduplication/session-table.ts";
import type { StatePosition } from "./snapshot-format.ts";
import { StateSnapshot } from "./snapshot.ts";
import type { StateTable } from "./state-table.ts";
import { weightOfSize } from "./weight.ts";

/** A result, or the steps that produce it. */
export type Execution<R> = R | EngineResult | Steps<R | EngineResult>;

/** All results that a state can give. */
export type ResultOf<S extends ReplicatedState> = ReturnType<S["apply"]>;

/** A state's approximate memory use, in bytes (rule 15a, full memory). */
export interface StateMemory {
  /** Objects on the JavaScript heap. */
  readonly heap: number;
  readonly buffers: number;
  /** The part of `buffers` that the machine gives up by itself when memory is short. */
  readonly expendable: number;
  /** The part of `expendable` that is freed only when later writes need the space. It must not block those writes. */
  readonly leftOver: number;
  /** The extra memory that the state would need temporarily if all its data were deleted. */
  readonly deletions: number;
}

const SESSION_CLOSED: EngineResult = Object.freeze({ type: "sessionClosed" });
const TIMESTAMPED: EngineResult = Object.freeze({ type: "timestamped" });
const TIME_ADVANCED: EngineResult = Object.freeze({ type: "timeAdvanced" });

/**
 * The base class of every state machine's state. It has log time, a version, sessions, alarms about forks, and a
 * checksum. A machine extends it with its own data and commands. The whole state must be a pure function of the log.
 */
export abstract class ReplicatedState<R extends Result = Result> {
  readonly machine: StateMachine<ReplicatedState, R>;
  /**
   * The cost of the commands since the last snapshot beyond their size, in bytes of log that would take as long to
   * replay. A machine may add to it, and then gets a snapshot sooner. It is not replicated.
   */
  workSinceSnapshot = 0;
  readonly #sessions: SessionTable<R>;
  readonly #forks = new ForkTable();
  readonly #head = new Digest();
  readonly #body = new Digest();
  #digested = false;
  /** The remaining steps of the current command, if it takes several. */
  #unfinished: Steps<R | EngineResult> | null = null;
  #slot = 0;
  #version: number;
  #logTimeMs = 0;
  /** The ballot of the leader that last set log time. */
  #timeBallot: Uint8Array = new Uint8Array();
  #loggedAtMs = 0;
  #checksum = 0;

  constructor(machine: StateMachine<ReplicatedState, R>, limits: SessionLimits = DEFAULT_SESSION_LIMITS) {
    this.machine = machine;
    this.#version = machine.versions.first;
    this.#sessions = new SessionTable(limits, machine.results);
  }

  // What a subclass must implement.

  /**
   * Applies one of the machine's commands, and keeps no reference to it. A `DecodeError` refuses the command, so throw
   * it before any change, and not from a step. Between steps, readers must see the state as it was before the command.
   */
  protected abstract execute(command: Uint8Array): Execution<R>;

  /** The machine's data, for snapshots. Always the same tables in the same order. */
  protected abstract get ownTables(): readonly StateTable[];

  // Hooks that a subclass may override.

  /** Runs after every command, also after the engine's. */
  protected commandEnded(): void {}

  /** Runs when a leader has moved log time on, perhaps by 0 ms. Returns the work that this causes, if there is any. */
  protected timeAdvanced(_elapsedMs: number): Steps<void> | null {
    return null;
  }

  /** Whether anything, such as a lease, can expire. The leader then keeps advancing log time, even without writes. */
  get hasDeadlines(): boolean {
    return false;
  }

  /**
   * The log time at which `timeAdvanced` has work next. Without an override, that work can be `MAX_UNLOGGED_MS` late.
   */
  nextDeadlineMs(): number {
    return Infinity;
  }

  /** A number that grows with each change that followers should see at once. */
  get revision(): number {
    return this.#slot;
  }

  /**
   * The checksum that detects a forked log: it differs if two members applied different entries. With `runsUserCode`,
   * it must cover only the commands and their slots.
   */
  get logChecksum(): number {
    return this.checksum;
  }

  /** With `runsUserCode`: the last slot that ran the user's code or hashed its data, since the state was loaded. */
  get userCodeSlot(): number {
    return 0;
  }

  /** Whether `checksum` also covers the data that the state had at `slot`, and not only the results up to there. */
  coversDataAt(_slot: number): boolean {
    return true;
  }

  /** With `runsUserCode`: a hash of the user's data, computed in one step. */
  hashData(): number {
    return 0;
  }

  /** The state's approximate memory use. An override must add `super.memory.heap`, which counts the sessions. */
  get memory(): StateMemory {
    return { heap: this.#sessions.bytes, buffers: 0, expendable: 0, leftOver: 0, deletions: 0 };
  }

  /** Estimates the work that a command causes beyond an ordinary write. The leader paces writes by it. */
  weigh(command: Uint8Array): number {
    return weightOfSize(command.length);
  }

  /** Whether the sender loses nothing if this command waits a moment, to share a slot with the next write. */
  mayLinger(_command: Uint8Array): boolean {
    return false;
  }

  /** Frees memory, in a number of steps of about a microsecond. Returns whether there is more to free. */
  reclaim(_maxSteps: number): boolean {
    return false;
  }

  /** An empty state at the same position, which stands in for this state while a snapshot is loaded. */
  emptied(): ReplicatedState {
    return this.machine.create().resumeAt(this.position);
  }

  /**
   * Makes this the first state of a new cluster, after the old one lost its quorum. The old one may have opened
   * sessions that are missing here, so all sessions end, and their ids continue above any that it could have issued.
   */
  beginNewCluster(nowMs: number): void {
    this.#forks.clear();
    this.#timeBallot = new Uint8Array();
    this.#loggedAtMs = toTimestampMs(nowMs);
    this.#sessions.restart((next) => continueAfter(next, nowMs));
  }

  // Methods that a subclass calls while it applies a command.

  /**
   * Hashes the command's code and its bytes from `bodyStart` on. The digest tells a retry from a different request that
   * reuses the same session token or idempotency key.
   */
  protected digest(command: Uint8Array, bodyStart: number, code = command[0] ?? 0): Digest {
    this.#digested = true;
    this.#head.of(command, 0, bodyStart, 0);
    this.#body.of(command, bodyStart, command.length, code);
    return this.#body;
  }

  /**
   * The first result of a repeated command, or a refusal (rule 22, exactly once). Null means that the machine must
   * execute the command, and then call `remember`. `body` comes from `digest`.
   */
  protected earlierResult(token: SessionToken, body: Digest, sender: Sender = ANYBODY): R | null {
    return this.#sessions.answer(token, body, this.#logTimeMs, sender);
  }

  /** Records a result in the session, for retries, and returns it. Call it after `earlierResult` returned null. */
  protected remember(result: R): R {
    this.#sessions.remember(this.#body, result);
    return result;
  }

  /** Mixes an integer into the checksum, such as a hash of the whole state. Members that differ raise an alarm. */
  protected mixIntoChecksum(value: number): void {
    this.#checksum = mixInteger(this.#checksum, value);
  }

  /**
   * Applies one of the engine's commands, such as `openSession`, on behalf of `sender`. A subclass calls this for an
   * engine command that is wrapped in one of its own, for example behind a prefix that names the sender.
   */
  protected executeEngineCommand(bytes: Uint8Array, sender: Sender): Execution<R> {
    const command = decodeEngineCommand(bytes);
    switch (command.type) {
      case "openSession":
        return { type: "sessionOpened", session: this.#sessions.open(this.#logTimeMs, sender.name) };
      case "closeSession":
        this.#sessions.close(command.session, sender);
        return SESSION_CLOSED;
      case "advanceTime":
        return this.#advanceTime(command.timeMs, command.ballot);
      case "upgradeStateVersion":
        return this.#upgradeVersion(command.version);
      case "setForkAlarm":
        return this.#forks.set(command.fork, command.raised) ?? this.machine.results.refusal("SYNOD_ERR_BUSY");
      case "timestamp":
        this.#loggedAtMs = command.wallMs;
        return TIMESTAMPED;
    }
  }

  // Public, read-only properties.

  /** The slot of the last command applied, 0 before the first one. Slots without commands do not count. */
  get slot(): number {
    return this.#slot;
  }

  /** See `MachineIdentity.versions`. */
  get version(): number {
    return this.#version;
  }

  /** The latest time in the log, in milliseconds. It begins at 0 and never goes back. See `LogClock`. */
  get logTimeMs(): number {
    return this.#logTimeMs;
  }

  /**
   * The wall clock of the leader that proposed the last applied entry, in milliseconds since 1970; 0 before the first.
   * It is for people, for example to choose a point in time to restore. It may go backwards, so nothing may expire or
   * be ordered by it.
   */
  get loggedAtMs(): number {
    return this.#loggedAtMs;
  }

  /** Positive if `ballot` is above that of the leader that last set log time, and negative if it is below. */
  compareTimeBallot(ballot: Uint8Array): number {
    return ballot.reduce((found, byte, at) => found || byte - (this.#timeBallot[at] ?? 0), 0);
  }

  /** A running 32-bit checksum of all applied commands, their slots and results (rule 6, same slot, same state). */
  get checksum(): number {
    return this.#checksum >>> 0;
  }

  /** The alarms about forks. The oldest comes first. */
  get forks(): readonly Fork[] {
    return this.#forks.raised;
  }

  get sessions(): { readonly size: number; readonly bytes: number } {
    return this.#sessions;
  }

  /** Whether a command is only partly applied. */
  get isBusy(): boolean {
    return this.#unfinished !== null;
  }

  // Methods that only the engine calls.

  /** Applies one command to completion. See `begin`. */
  apply(slot: number, command: Uint8Array): R | EngineResult {
    let result = this.begin(slot, command);
    while (result === null) result = this.resume();
    return result;
  }

  /**
   * Applies one command of a slot. Slots come in order, and so do the commands of a slot. Returns null if the command
   * needs more time: then call `resume` until it returns the result.
   */
  begin(slot: number, command: Uint8Array): R | EngineResult | null {
    assert(slot >= this.#slot, () => `slots are applied in order: ${slot} after ${this.#slot}`);
    assert(this.#unfinished === null, "a command is applied to its end before the next one begins");
    this.#slot = slot;
    this.#digested = false;
    const execution = this.#execute(command);
    if (!this.#digested) this.digest(command, command.length);
    if ("type" in execution) return this.#finish(execution);
    this.#unfinished = execution;
    return this.resume();
  }

  /** Applies the next part of the command that `begin` did not finish. */
  resume(): R | EngineResult | null {
    assert(this.#unfinished !== null, "there is a command to resume");
    const step = this.#unfinished.next();
    if (step.done !== true) return null;
    this.#unfinished = null;
    return this.#finish(step.value);
  }

  /** A frozen copy of the current state, in O(1). */
  snapshot(): StateSnapshot {
    assert(this.#unfinished === null, "a snapshot is taken between two commands");
    const tables = this.tables.map((table) => table.freeze());
    return new StateSnapshot(this.position, tables);
  }

  /** All tables, in the order of a snapshot. */
  get tables(): readonly StateTable[] {
    return [...this.ownTables, this.#sessions, this.#forks];
  }

  get position(): StatePosition {
    const { slot, version, logTimeMs, loggedAtMs, checksum } = this;
    return { slot, version, logTimeMs, timeBallot: this.#timeBallot, loggedAtMs, checksum };
  }

  /** Sets the slot, version, times and checksum of a new state, for example from a snapshot's header. */
  resumeAt(position: StatePosition): this {
    this.#slot = position.slot;
    this.#version = position.version;
    this.#logTimeMs = position.logTimeMs;
    this.#timeBallot = position.timeBallot;
    this.#loggedAtMs = position.loggedAtMs;
    this.#checksum = position.checksum;
    return this;
  }

  #execute(command: Uint8Array): Execution<R> {
    const { versions, commands, results } = this.machine;
    try {
      if (isEngineCode(command[0])) return this.executeEngineCommand(command, ANYBODY);
      // Refuse commands that are newer than the state version, as members of an older release do.
      const isTooNew = this.#version < versions.newest && (commands.versionOf?.(command) ?? 0) > this.#version;
      return isTooNew ? results.refusal("SYNOD_ERR_BAD_REQUEST") : this.execute(command);
    } catch (error) {
      if (error instanceof DecodeError) return results.refusal("SYNOD_ERR_BAD_REQUEST");
      throw error;
    }
  }

  /** Mixes the slot and the digest of the current command into `sum`. */
  protected mixCommand(sum: number): number {
    const withHead = mix(mix(mixInteger(sum, this.#slot), this.#head.low), this.#head.high);
    return mix(mix(withHead, this.#body.low), this.#body.high);
  }

  /**
   * Ends a command: expires idle sessions and updates the checksum. The checksum includes the number of sessions,
   * because no result shows which ones expired.
   */
  #finish(result: R | EngineResult): R | EngineResult {
    this.#sessions.expire(this.#logTimeMs);
    this.commandEnded();
    const sum = mix(mixInteger(this.mixCommand(this.#checksum), this.#logTimeMs), this.#sessions.size);
    this.#checksum = mixAnyResult(this.machine.results, sum, result);
    return result;
  }

  /**
   * Advances log time, unless a leader with a higher ballot has already set it. After a membership change, a deposed
   * leader's entry can follow its successor's in the log. Its clock may be ahead, and must not expire the leases that
   * the successor has granted (rule 25, leases).
   */
  #advanceTime(timeMs: number, ballot: Uint8Array): Execution<R> {
    const order = this.compareTimeBallot(ballot);
    if (order < 0) return TIME_ADVANCED;
    this.#timeBallot = ballot;
    const beforeMs = this.#logTimeMs;
    this.#logTimeMs = Math.max(this.#logTimeMs, timeMs);
    const steps = this.timeAdvanced(this.#logTimeMs - beforeMs);
    return steps === null ? TIME_ADVANCED : resultAfter(steps, TIME_ADVANCED);
  }

  #upgradeVersion(version: number): EngineResult {
    assert(version <= this.machine.versions.newest, "the state version is raised once all members understand it");
    // Force a snapshot. The application's next release may drop the code for the older version, and could then not
    // replay the entries before this one.
    if (this.machine.runsUserCode && version > this.#version) this.workSinceSnapshot = Infinity;
    this.#version = Math.max(this.#version, version);
    return { type: "stateVersionUpgraded", version: this.#version };
  }
}

function* resultAfter<T>(steps: Steps<void>, result: T): Steps<T> {
  yield* steps;
  return result;
}
