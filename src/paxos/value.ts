import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { type Ballot, ZERO_BALLOT } from "./ballot.ts";
import { readBallot, readConfiguration, writeBallot, writeConfiguration } from "./encoding.ts";
import type { Configuration } from "./configuration.ts";
import type { ValueBytes } from "./messages.ts";

/**
 * The value of a slot.
 *
 * `origin` is the ballot in which the value was first proposed. A ballot proposes once in each slot, so (slot, origin)
 * is unique. This is how a proposer tells its own value from a value with the same content that another member
 * proposed.
 */
export type Value =
  /** Fills a gap that a new leader found in the log. */
  | { readonly kind: "noop" }
  /**
   * The first new entry of every leader, which serves once this entry is chosen (rule 3, adopt per slot). `boot` is
   * random for each process, so two barriers differ even if a member on a restored volume reuses a ballot.
   */
  | { readonly kind: "barrier"; readonly ballot: Ballot; readonly boot?: number | undefined }
  /** A batch of client commands. The core never looks inside. */
  | { readonly kind: "commands"; readonly origin: Ballot; readonly commands: readonly Uint8Array[] }
  /** The membership from the next slot on (rule 16, configuration in the log). */
  | { readonly kind: "configuration"; readonly origin: Ballot; readonly configuration: Configuration };

const NOOP = 0;
const BARRIER = 1;
const COMMANDS = 2;
const CONFIGURATION = 3;

/**
 * Small values are encoded into shared buffers of this size, which the log then refers to. A buffer for each value
 * would cost more memory than the value itself.
 */
const SHARED_BYTES = 8_192;
const LARGEST_SHARING = 512;
const shared = new ByteWriter(SHARED_BYTES);

/** Encodes a value. This happens once: the bytes are then sent, stored and compared as they are. */
export function encodeValue(value: Value): ValueBytes {
  switch (value.kind) {
    case "noop":
      return Uint8Array.of(NOOP);
    case "barrier": {
      const writer = writeBallot(new ByteWriter(40).u8(BARRIER), value.ballot);
      return writer.u53(value.boot ?? 0).take();
    }
    case "commands": {
      const total = value.commands.reduce((sum, command) => sum + command.length + 4, 64);
      const room = total <= LARGEST_SHARING ? shared.reset() : new ByteWriter(total);
      const writer = writeBallot(room.u8(COMMANDS), value.origin).u32(value.commands.length);
      for (const command of value.commands) writer.bytes(command);
      return writer.take();
    }
    case "configuration": {
      const writer = writeBallot(new ByteWriter().u8(CONFIGURATION), value.origin);
      return writeConfiguration(writer, value.configuration).take();
    }
  }
}

/** Decodes a value. Commands are views into `bytes`, not copies. Throws `DecodeError`. */
export function decodeValue(bytes: ValueBytes): Value {
  const reader = new ByteReader(bytes);
  const kind = reader.u8();
  const value = readValue(reader, kind);
  reader.end();
  return value;
}

/**
 * Like `decodeControlValue`, but throws `DecodeError` for malformed commands, too. It creates no views of them, because
 * that would dominate the cost.
 */
export function checkValue(bytes: ValueBytes): ReturnType<typeof decodeControlValue> {
  if (bytes[0] !== COMMANDS) return decodeControlValue(bytes);
  const reader = new ByteReader(bytes);
  reader.u8();
  readBallot(reader);
  for (let left = reader.count(4); left > 0; left--) reader.skipBytes();
  reader.end();
  return null;
}

/** Decodes a value that the core itself acts on. Returns null for commands, which are by far the most frequent. */
export function decodeControlValue(bytes: ValueBytes): Exclude<Value, { kind: "commands" }> | null {
  if (bytes[0] === COMMANDS) return null;
  const value = decodeValue(bytes);
  return value.kind === "commands" ? null : value;
}

/** The ballot in which a value was first proposed. No-ops are all alike, and have the zero ballot. */
export function originOf(bytes: ValueBytes): Ballot {
  const reader = new ByteReader(bytes);
  return reader.u8() === NOOP ? ZERO_BALLOT : readBallot(reader);
}

export function holdsCommands(bytes: ValueBytes): boolean {
  return bytes[0] === COMMANDS;
}

function readValue(reader: ByteReader, kind: number): Value {
  switch (kind) {
    case NOOP:
      return { kind: "noop" };
    case BARRIER:
      return { kind: "barrier", ballot: readBallot(reader), boot: reader.u53() || undefined };
    case COMMANDS: {
      const origin = readBallot(reader);
      const count = reader.count(4);
      const commands: Uint8Array[] = [];
      for (let index = 0; index < count; index++) commands.push(reader.bytes());
      return { kind: "commands", origin, commands };
    }
    case CONFIGURATION:
      return { kind: "configuration", origin: readBallot(reader), configuration: readConfiguration(reader) };
    default:
      throw new DecodeError(`unknown value kind ${kind}`);
  }
}
