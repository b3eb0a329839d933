import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import { crc32 } from "../base/codec/crc32.ts";
import { Digest, mix } from "../base/codec/digest.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { readLimit } from "../engine/state/results.ts";
import type { Refusal, ResultRules, StateMachine, Steps } from "../engine/state-machine.ts";
import { encodeEngineCommand, readSessionToken } from "../engine/state/commands.ts";
import { type Execution, ReplicatedState, type StateMemory } from "../engine/state/replicated-state.ts";
import { ANYBODY } from "../engine/state/sender.ts";
import { ACCEPTED, applyCommand, outcomeOf } from "./apply.ts";
import type { Machine } from "./machine.ts";
import { type MachineObserver, UserTable } from "./snapshots.ts";
import { decode } from "./state/encoding.ts";
import { hashOf, State } from "./state/state.ts";

/**
 * The first byte of a command. `start` has a version u32 and the initial state. `execute` and `shrink` have a session's
 * token, a time u53, a seed u53 and the user's command.
 */
export const COMMAND = { start: 1, execute: 2, shrink: 3, openSession: 4 };

export type UserResult = Refusal | { readonly type: "applied"; readonly outcome: Uint8Array };

/**
 * The fixed size, in units of 64 bytes, that a rejected command's result counts toward its session's limit. It covers
 * the longest error description.
 */
const REJECTION_PARTS = 32;
/**
 * The delay between a change and the next comparison of state hashes among members, for each MB of state. It grows with
 * the state, so that hashing stays cheap.
 */
const COMPARE_MS = 1_000;

/**
 * Error messages differ between releases, including those of Node.js. So the text of a rejection affects neither the
 * checksum nor the size of a session.
 */
const RESULTS: ResultRules<UserResult> = {
  refusal: (code, limit) => ({ type: "refused", code, ...(limit && { limit }) }),
  write: (writer, result) =>
    result.type === "refused"
      ? writer
          .u8(0)
          .text(result.code)
          .text(result.limit ?? "")
      : writer.u8(1).bytes(result.outcome),
  read: (reader, code) =>
    code === 0
      ? RESULTS.refusal(reader.text() as ErrorCode, readLimit(reader).limit)
      : { type: "applied", outcome: reader.bytes().slice() },
  mix: (sum, result) =>
    mix(sum, result.type === "refused" ? 0 : result.outcome[0] === ACCEPTED ? crc32(result.outcome) : 1),
  parts: (result) =>
    result.type === "applied" && result.outcome[0] === ACCEPTED ? 1 + (result.outcome.length >> 6) : REJECTION_PARTS,
  dataBytes: (result) => (result.type === "applied" && result.outcome.length > 4_096 ? result.outcome.length : 0),
};

/** Adapts the user's machine to the engine's `StateMachine` interface. */
export function adapt(machine: Machine, observer: MachineObserver = {}): StateMachine<UserState, UserResult> {
  const adapted: StateMachine<UserState, UserResult> = {
    // The prefix keeps a user's machine apart from the key-value store, even if it is named "store".
    name: `user:${machine.name ?? "machine"}`,
    versions: { first: 1, newest: machine.version ?? 1 },
    runsUserCode: true,
    create: () => new UserState(adapted, machine, observer),
    // The engine never retries. `Calls` makes all retries, so that it knows whether a command whose session has expired
    // may have run before.
    commands: {
      grows: (command) => command[0] === COMMAND.execute,
      isSafeToRetry: () => false,
      needsLogTime: () => true,
    },
    results: RESULTS,
  };
  return adapted;
}

export class UserState extends ReplicatedState<UserResult> {
  readonly #module: Machine;
  readonly #observer: MachineObserver;
  readonly #table: UserTable;
  #userCodeSlot = 0;
  /** The last slot in which the whole state was mixed into the checksum. */
  #hashedSlot = 0;

  constructor(adapted: StateMachine<UserState, UserResult>, machine: Machine, observer: MachineObserver) {
    super(adapted);
    this.#module = machine;
    this.#observer = observer;
    this.#table = new UserTable(machine, observer, () => this.version);
  }

  get started(): boolean {
    return this.#table.started;
  }

  /** Runs `look` on a throwaway draft of the user's state, and returns a copy of its result. */
  read<T>(look: (draft: unknown) => T): T {
    return this.#table.state.read(look);
  }

  protected get ownTables(): readonly UserTable[] {
    return [this.#table];
  }

  override get memory(): StateMemory {
    return { ...super.memory, heap: super.memory.heap + this.#table.state.weight };
  }

  /** Keeps log time advancing while nobody writes, because the user's state may hold deadlines that we cannot see. */
  override get hasDeadlines(): boolean {
    return this.started;
  }

  override nextDeadlineMs(): number {
    return this.#table.compareAtMs || Infinity;
  }

  override get logChecksum(): number {
    return this.#table.logChecksum;
  }

  override get userCodeSlot(): number {
    return this.#userCodeSlot;
  }

  override coversDataAt(slot: number): boolean {
    return this.#table.compareAtMs === 0 || this.#hashedSlot > slot;
  }

  override hashData(): number {
    return hashOf(this.#table.state.pieces());
  }

  protected override commandEnded(): void {
    this.#table.logChecksum = this.mixCommand(this.logChecksum) >>> 0;
  }

  protected execute(command: Uint8Array): Execution<UserResult> {
    const reader = new ByteReader(command);
    const code = reader.u8();
    if (code === COMMAND.start) return this.#start(reader.u32(), decode(reader));
    // Open sessions with a command code of our own, because a cluster that is out of space refuses the engine's
    // `openSession`. Without a session, nobody could send a command that shrinks the state.
    if (code === COMMAND.openSession)
      return this.executeEngineCommand(encodeEngineCommand({ type: "openSession" }), ANYBODY);
    if (code !== COMMAND.execute && code !== COMMAND.shrink) throw new DecodeError(`unknown command code ${code}`);
    const token = readSessionToken(reader);
    const digest = this.digest(command, reader.position);
    const { logTimeMs, version } = this;
    const context = { timeMs: reader.u53(), random: randomFrom(reader.raw(8)), logTimeMs, version };
    const decoded = decode(reader);
    const earlier = this.earlierResult(token, digest);
    if (earlier !== null) return earlier;
    const outcome = applyCommand(this.#module, this.#table.state, decoded, context, this.#observer.changed);
    return this.remember(this.#ended(outcome));
  }

  /**
   * Applies the `start` command, which sets the initial state once. That state travels in the log, because a later
   * release of the user's machine may have another `initial`, and must still replay to the same result.
   */
  #start(version: number, initial: unknown): UserResult {
    if (!this.started) {
      if (version > this.version) return RESULTS.refusal("SYNOD_ERR_UPDATING");
      this.#table.state = new State(initial);
      this.#table.started = true;
      this.#observer.changed?.();
    }
    return this.#ended(outcomeOf(ACCEPTED, undefined));
  }

  #ended(outcome: Uint8Array): UserResult {
    this.#userCodeSlot = this.slot;
    if (outcome[0] === ACCEPTED)
      this.#table.compareAtMs ||= this.logTimeMs + COMPARE_MS * Math.ceil(this.#table.state.weight / 1e6);
    return { type: "applied", outcome };
  }

  protected override timeAdvanced(): Steps<void> | null {
    return this.logTimeMs >= this.nextDeadlineMs() ? this.#hashState() : null;
  }

  *#hashState(): Steps<void> {
    let hash = 0;
    for (const piece of this.#table.state.pieces()) yield void (hash = crc32(piece, hash));
    this.mixIntoChecksum(hash);
    this.#table.compareAtMs = 0;
    this.#userCodeSlot = this.#hashedSlot = this.slot;
  }
}

function randomFrom(seed: Uint8Array): () => number {
  let draws = 0;
  return () => {
    const digest = new Digest();
    digest.of(seed, 0, seed.length, mix(0, draws++));
    return ((digest.high >>> 11) * 2 ** 32 + (digest.low >>> 0)) / 2 ** 53;
  };
}
