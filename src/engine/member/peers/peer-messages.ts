import { ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { readBallot, readConfiguration, readSlot, writeBallot, writeConfiguration } from "../../../paxos/encoding.ts";
import type { Slot } from "../../../paxos/ids.ts";
import { isUrgent, readMessage, writeMessage } from "../../../paxos/message-codec.ts";
import type { Message } from "../../../paxos/messages.ts";
import type { Result, ResultRules } from "../../state-machine.ts";
import { readAnyResult, writeAnyResult } from "../../state/results.ts";
import { readError, writeError } from "./error-codec.ts";
import {
  readMemberAnswer,
  readMemberRequest,
  writeMemberAnswer,
  writeMemberRequest,
  type MemberRequest,
  type MemberAnswer,
} from "./member-request-codec.ts";
import { type HealthReport, readProblem, writeProblem } from "./health-report.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import { readEpochs, writeEpochs } from "../../../paxos/epochs.ts";
import { type LogReport, readLogReport, writeLogReport } from "./log-report.ts";
import { readStateReport, type StateReport, writeStateReport } from "./state-report.ts";
import type { Reading } from "../time/log-clock.ts";

/** The outcome of one forwarded write. `index` is its position in its batch. */
export interface ForwardedAnswer {
  readonly index: number;
  readonly outcome: Result | SynodError;
}

/** Messages between members: the Paxos core's messages, and node-level messages that the core never sees. */
export type PeerMessage =
  | { readonly type: "paxos"; readonly message: Message }
  /** Client writes that a follower passes to the leader. Never sent twice (rule 22, exactly once). */
  | { readonly type: "forward"; readonly id: number; readonly commands: readonly Uint8Array[] }
  /** The outcomes of some writes of batch `id`. Each write is answered once. */
  | { readonly type: "forwarded"; readonly id: number; readonly answers: readonly ForwardedAnswer[] }
  /**
   * Asks for `length` bytes of a snapshot at or above `minSlot`. `slot` names the snapshot being read; 0 accepts any. A
   * request for no bytes gets an empty part, after all parts that were sent before.
   */
  | {
      readonly type: "snapshotRequest";
      readonly minSlot: Slot;
      readonly slot: Slot;
      readonly offset: number;
      readonly length: number;
    }
  | {
      readonly type: "snapshotChunk";
      readonly handle: SnapshotHandle;
      readonly size: number;
      readonly offset: number;
      readonly bytes: Uint8Array;
    }
  /** The requested snapshot does not exist, or no longer does. */
  | { readonly type: "snapshotUnavailable"; readonly minSlot: Slot }
  /** A membership request for the leader. Sent again if no response comes. */
  | { readonly type: "memberRequest"; readonly id: number; readonly request: MemberRequest }
  | { readonly type: "memberAnswer"; readonly id: number; readonly answer: MemberAnswer }
  /** The first message on every link, and then sent every second (rule 6, same slot, same state). */
  | ({ readonly type: "logReport" } & LogReport)
  /** The sender's state hash. Sent every second on each open link, if the state machine has `runsUserCode`. */
  | ({ readonly type: "state" } & StateReport)
  /** Whether the sender's disk is full (rule 15, full disk). */
  | { readonly type: "disk"; readonly full: boolean }
  /** The sender's health (rule 9a, health). Sent every second, and when it changes. */
  | ({ readonly type: "health" } & HealthReport)
  /** The leader asks a member to lock out releases that do not support this state version. */
  | { readonly type: "allowVersion"; readonly version: number }
  /**
   * The reply to `allowVersion`: releases that lack this state version now refuse the member's data directory (rule
   * 25a, rolling updates).
   */
  | { readonly type: "versionAllowed"; readonly version: number }
  /** Measures the round trip. The pong repeats `id`, and tells how long its sender's syncs take. */
  | { readonly type: "ping"; readonly id: number }
  | { readonly type: "pong"; readonly id: number; readonly syncMicroseconds: number }
  /**
   * `time`: the leader announces log time without writing an entry. `timeConfirmed`: a member confirms that it was live
   * until that time (rule 25, leases).
   */
  | ({ readonly type: "time" | "timeConfirmed" } & Reading)
  /** How much memory the sender's state may use (rule 15a, full memory). */
  | { readonly type: "memory"; readonly quotaBytes: number };

type MessageType = PeerMessage["type"];

interface Format<T extends MessageType> {
  write(writer: ByteWriter, message: PeerMessage & { type: T }, results: ResultRules): ByteWriter;
  read(reader: ByteReader, results: ResultRules): Omit<PeerMessage & { type: T }, "type">;
}

const VERSION: Format<"allowVersion" | "versionAllowed"> = {
  write: (writer, { version }) => writer.u32(version),
  read: (reader) => ({ version: reader.u32() }),
};
const READING: Format<"time" | "timeConfirmed"> = {
  write: (writer, { timeMs, ballot }) => writeBallot(writer.u53(timeMs), ballot),
  read: (reader) => ({ timeMs: reader.u53(), ballot: readBallot(reader) }),
};

/**
 * The encoder and decoder of each message type. A type's index here is its first byte on the wire, so add new types at
 * the end.
 */
const FORMATS: { readonly [T in MessageType]: Format<T> } = {
  paxos: {
    write: (writer, { message }) => writeMessage(writer, message),
    read: (reader) => ({ message: readMessage(reader) }),
  },
  forward: {
    write: (writer, { id, commands }) =>
      commands.reduce((to, command) => to.bytes(command), writer.u53(id).u32(commands.length)),
    read: (reader) => ({ id: reader.u53(), commands: reader.list(4, () => reader.bytes()) }),
  },
  forwarded: {
    write: (writer, { id, answers }, results) =>
      answers.reduce((to, answer) => writeAnswer(to, answer, results), writer.u53(id).u32(answers.length)),
    read: (reader, results) => ({ id: reader.u53(), answers: reader.list(6, () => readAnswer(reader, results)) }),
  },
  snapshotRequest: {
    write: (writer, { minSlot, slot, offset, length }) => writer.u53(minSlot).u53(slot).u53(offset).u32(length),
    read: (reader) => ({
      minSlot: readSlot(reader),
      slot: readSlot(reader),
      offset: reader.u53(),
      length: reader.u32(),
    }),
  },
  snapshotChunk: {
    write: (writer, { handle, size, offset, bytes }) => writeHandle(writer, handle).u53(size).u53(offset).bytes(bytes),
    read: (reader) => ({ handle: readHandle(reader), size: reader.u53(), offset: reader.u53(), bytes: reader.bytes() }),
  },
  snapshotUnavailable: {
    write: (writer, { minSlot }) => writer.u53(minSlot),
    read: (reader) => ({ minSlot: readSlot(reader) }),
  },
  logReport: { write: writeLogReport, read: readLogReport },
  memberRequest: {
    write: (writer, { id, request }) => writeMemberRequest(writer.u53(id), request),
    read: (reader) => ({ id: reader.u53(), request: readMemberRequest(reader) }),
  },
  memberAnswer: {
    write: (writer, { id, answer }) => writeMemberAnswer(writer.u53(id), answer),
    read: (reader) => ({ id: reader.u53(), answer: readMemberAnswer(reader) }),
  },
  disk: { write: (writer, { full }) => writer.u8(Number(full)), read: (reader) => ({ full: reader.boolean() }) },
  allowVersion: VERSION,
  versionAllowed: VERSION,
  memory: {
    write: (writer, { quotaBytes }) => writer.u53(quotaBytes),
    read: (reader) => ({ quotaBytes: reader.u53() }),
  },
  ping: { write: (writer, { id }) => writer.u53(id), read: (reader) => ({ id: reader.u53() }) },
  pong: {
    write: (writer, { id, syncMicroseconds }) => writer.u53(id).u53(syncMicroseconds),
    read: (reader) => ({ id: reader.u53(), syncMicroseconds: reader.u53() }),
  },
  health: {
    write: (writer, { problem, behind, hears }) => writeProblem(writer, problem).u8(Number(behind)).u8(Number(hears)),
    read: (reader) => ({ problem: readProblem(reader), behind: reader.boolean(), hears: reader.boolean() }),
  },
  time: READING,
  timeConfirmed: READING,
  state: { write: writeStateReport, read: readStateReport },
};

/** The type that each first byte stands for. */
export const PEER_MESSAGE_TYPES = Object.keys(FORMATS) as readonly MessageType[];

/** Small messages share buffers of this size, because allocating memory for each one costs more than writing it. */
const SHARED_BYTES = 8_192;
const MAX_SHARED_MESSAGE = 512;
const shared = new ByteWriter(SHARED_BYTES);

/** Encodes a message. The result may be sent to several peers. */
export function encodePeerMessage(message: PeerMessage, results: ResultRules): Uint8Array {
  const size = sizeHint(message);
  const writer = size <= MAX_SHARED_MESSAGE ? shared.reset() : new ByteWriter(size);
  const { write } = FORMATS[message.type] as Format<MessageType>;
  return write(writer.u8(PEER_MESSAGE_TYPES.indexOf(message.type)), message, results).take();
}

const HEAD_BYTES = 128;

/** Estimates the encoded size, so that the buffer rarely has to grow. */
function sizeHint(message: PeerMessage): number {
  if (message.type === "snapshotChunk") return message.bytes.length + (4 + message.handle.epochs.length) * HEAD_BYTES;
  if (message.type === "forward")
    return message.commands.reduce((sum, command) => sum + command.length + 4, HEAD_BYTES);
  if (message.type !== "paxos") return HEAD_BYTES;
  const inner = message.message;
  if (inner.type === "accept" || inner.type === "chosenEntries") {
    return inner.values.reduce((sum, value) => sum + value.length + 4, HEAD_BYTES);
  }
  if (inner.type === "promise") return inner.entries.reduce((sum, entry) => sum + entry.value.length + 48, HEAD_BYTES);
  return HEAD_BYTES;
}

/** Decodes a message from a peer. Its byte arrays are views into `bytes`. Throws `DecodeError`. */
export function decodePeerMessage(bytes: Uint8Array, results: ResultRules): PeerMessage {
  const reader = new ByteReader(bytes);
  const type = PEER_MESSAGE_TYPES[reader.u8()];
  if (type === undefined) throw new DecodeError(`unknown peer message ${bytes[0]}`);
  const message = Object.assign(FORMATS[type].read(reader, results), { type }) as PeerMessage;
  reader.end();
  return message;
}

function writeAnswer(writer: ByteWriter, { index, outcome }: ForwardedAnswer, results: ResultRules): ByteWriter {
  if (outcome instanceof SynodError) writeError(writer.u32(index).u8(1), outcome);
  else writeAnyResult(results, writer.u32(index).u8(0), outcome);
  return writer;
}

function readAnswer(reader: ByteReader, results: ResultRules): ForwardedAnswer {
  return { index: reader.u32(), outcome: reader.boolean() ? readError(reader) : readAnyResult(results, reader) };
}

function writeHandle(writer: ByteWriter, handle: SnapshotHandle): ByteWriter {
  writeConfiguration(writer.u53(handle.slot), handle.configuration).u53(handle.configurationSlot);
  writeEpochs(writer, handle.epochs);
  return writeBallot(writeBallot(writer, handle.leaderBallot), handle.promised)
    .u53(handle.leaderChanges)
    .text(handle.cluster)
    .u32(handle.checksum);
}

function readHandle(reader: ByteReader): SnapshotHandle {
  return {
    slot: readSlot(reader),
    configuration: readConfiguration(reader),
    configurationSlot: readSlot(reader),
    epochs: readEpochs(reader),
    leaderBallot: readBallot(reader),
    promised: readBallot(reader),
    leaderChanges: reader.u53(),
    cluster: reader.text(),
    checksum: reader.u32(),
  };
}

/** The priority for a message. Votes and heartbeats overtake bulk data (rule 26, bounded work). */
export function priorityOf(message: PeerMessage): "urgent" | "bulk" {
  const { type } = message;
  if (type === "paxos") return isUrgent(message.message) ? "urgent" : "bulk";
  return type === "forward" || type === "forwarded" || type === "snapshotChunk" ? "bulk" : "urgent";
}
