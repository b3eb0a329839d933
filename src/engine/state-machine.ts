// The interface between the engine and the state machine that it replicates. README.md explains how to write one.
import type { ByteReader } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { RefusingLimit } from "../base/limit-errors.ts";
import type { ErrorCode } from "../base/errors/table.ts";

/** The first byte of an encoded command or result is its code. A machine may use the codes below this one. */
export const FIRST_ENGINE_CODE = 240;

/** The name and versions of a state machine, by which members check that they are compatible. */
export interface MachineIdentity {
  /** A member refuses the directories and the peers of a machine with another name. */
  readonly name: string;
  /**
   * The state versions that this release understands. Every log begins with `first`, which is 1. The state rises to
   * `newest` once all members understand that (rule 25a, rolling updates).
   */
  readonly versions: { readonly first: number; readonly newest: number };
}

/** A deterministic state machine. Its state `S` extends `ReplicatedState`, and its commands have the results `R`. */
export interface StateMachine<S = unknown, R extends Result = Result> extends MachineIdentity {
  /** Returns a new state, to which nothing was applied. */
  create(): S;
  /**
   * Whether commands run an application's code, which may be slow, or differ between restarts and between members. If
   * so, the engine times each command, takes a snapshot at each shutdown, and repairs a diverged state.
   */
  readonly runsUserCode?: boolean;
  readonly commands: CommandRules;
  readonly results: ResultRules<R>;
}

/** What the engine needs to know about an encoded command. The bytes may be malformed, and no method may throw. */
export interface CommandRules {
  /**
   * Whether the command can make the state larger. It is then refused while disks or memory are full (rule 15, full
   * disk).
   */
  grows(command: Uint8Array): boolean;
  /** Whether the command may be sent again after an unknown outcome, like one in a session (rule 22, exactly once). */
  isSafeToRetry(command: Uint8Array): boolean;
  /**
   * Whether the leader must set log time right before the command. Other commands may see a time that is 250 ms old.
   */
  needsLogTime?(command: Uint8Array): boolean;
  /** The first state version that supports the command. The command is refused until the state has that version. */
  versionOf?(command: Uint8Array): number;
  /** The command without those optional parts that this state version does not know. It is sent in that form. */
  downgrade?(command: Uint8Array, version: number): Uint8Array;
  /** Whether the command overtakes other writes on an overloaded member. */
  isUrgent?(command: Uint8Array): boolean;
  /**
   * Whether only a leader may create the command. A peer that forwards one violates the protocol (rule 27a, sound
   * messages).
   */
  isLeaderOnly?(command: Uint8Array): boolean;
  /**
   * The length of the command's prefix that identifies its sender. The engine uses that prefix to share the capacity
   * for writes fairly among senders.
   */
  senderBytes?(command: Uint8Array): number;
  /** Merges writes of one proposal into fewer commands. `ResultRules.separate` then gives each write its result. */
  join?<W extends { readonly command: Uint8Array }>(writes: readonly W[]): JoinedWrites<W>;
}

export interface JoinedWrites<W> {
  /** The writes, reordered to match the results of `commands`. */
  readonly writes: readonly W[];
  readonly commands: Uint8Array[];
}

/** The result of a command. It is immutable, and the same on every member. */
export interface Result {
  readonly type: string;
}

/** The result of a command that changed nothing. Every machine has one. */
export interface Refusal extends Result {
  readonly type: "refused";
  readonly code: ErrorCode;
  /** The limit that caused the refusal. It only selects the error's message, so it is no part of the checksum. */
  readonly limit?: RefusingLimit;
}

/** How the engine sends, remembers and compares a machine's results. */
export interface ResultRules<R extends Result = Result> {
  refusal(code: ErrorCode, limit?: RefusingLimit): R & Refusal;
  /** Appends the result's code, and then its fields. */
  write(writer: ByteWriter, result: R): ByteWriter;
  /** Reads the fields after `code`. The result must keep no view of a snapshot's bytes. Throws `DecodeError`. */
  read(reader: ByteReader, code: number): R;
  /** Mixes the result into a checksum, with the functions of base/codec/digest.ts. */
  mix(checksum: number, result: R): number;
  /**
   * The size of a result that a session keeps, in parts of up to 64 encoded bytes. At most 1 MiB in all. Default: 1.
   */
  parts?(result: R): number;
  /** The payload size of a result that can be large. The leader does not send such results over a congested link. */
  dataBytes?(result: R): number;
  /** Whether sessions do not record this result, so that a retry of the command can still succeed. */
  isForgotten?(result: R): boolean;
  /** Undoes `CommandRules.join` for the results of one proposal. */
  separate?(results: readonly R[]): readonly R[];
}

/**
 * Work that is done in steps. Each step takes well under a millisecond, so that a large command does not hold up the
 * event loop (rule 26, bounded work).
 */
export type Steps<T> = Generator<void, T, undefined>;
