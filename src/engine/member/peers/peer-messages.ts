import { unreachable } from "../../../base/codec/assert.ts";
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
import { type HistoryReport, readHistoryReport, writeHistoryReport } from "./history-report.ts";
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
  | ({ readonly type: "history" } & HistoryReport)
  /** The members of a user's machine send it on each open link, every second. */
  | ({ readonly type: "state" } & StateReport)
  /** Whether the sender's disk is full (rule 15, full disk). */
  | { readonly type: "disk"; readonly full: boolean }
  /** The sender's health (rule 9a, health). Sent every second, and when it changes. */
  | ({ readonly type: "health" } & HealthReport)
  /** The leader asks a member to lock out releases that do not support this state version. */
  | { readonly type: "allowVersion"; readonly version: number }
  /** The member confirms that it has locked out those releases (rule 25a, rolling updates). */
  | { readonly type: "versionAllowed"; readonly version: number }
  /** Measures the round trip. The pong repeats `id`, and tells how long its sender's syncs take. */
  | { readonly type: "ping"; readonly id: number }
  | { readonly type: "pong"; readonly id: number; readonly syncMicroseconds: number }
  /** A leader's log time between two entries, and the time until which a member has worked (rule 25, leases). */
  | ({ readonly type: "time" | "timeConfirmed" } & Reading)
  /** How much memory the sender's state may use (rule 15a, full memory). */
  | { readonly type: "memory"; readonly quotaBytes: number };

// The first byte of a message gives its type.
export const PAXOS = 0;
export const FORWARD = 1;
export const FORWARDED = 2;
const SNAPSHOT_REQUEST = 3;
const SNAPSHOT_CHUNK = 4;
const SNAPSHOT_UNAVAILABLE = 5;
export const HISTORY = 6;
const MEMBER_REQUEST = 7;
const MEMBER_ANSWER = 8;
export const DISK = 9;
const ADMIT_STATE = 10;
const STATE_ADMITTED = 11;
const MEMORY = 12;
const PING = 13;
const PONG = 14;
export const HEALTH = 15;
const TIME = 16;
const TIME_CONFIRMED = 17;
const STATE = 18;

/**
 * Most messages are small. They share buffers of this size, because allocating memory for each one costs more than
 * writing it.
 */
const SHARED_BYTES = 8_192;
const MAX_SHARED_MESSAGE = 512;
const shared = new ByteWriter(SHARED_BYTES);

/** Encodes a message. The result may be sent to several peers. */
export function encodePeerMessage(message: PeerMessage, results: ResultRules): Uint8Array {
  const size = sizeHint(message);
  const writer = size <= MAX_SHARED_MESSAGE ? shared.reset() : new ByteWriter(size);
  switch (message.type) {
    case "paxos":
      return writeMessage(writer.u8(PAXOS), message.message).take();
    case "forward":
      writer.u8(FORWARD).u53(message.id).u32(message.commands.length);
      for (const command of message.commands) writer.bytes(command);
      return writer.take();
    case "forwarded":
      writer.u8(FORWARDED).u53(message.id).u32(message.answers.length);
      for (const { index, outcome } of message.answers) writeOutcome(writer.u32(index), outcome, results);
      return writer.take();
    case "snapshotRequest":
      return writer
        .u8(SNAPSHOT_REQUEST)
        .u53(message.minSlot)
        .u53(message.slot)
        .u53(message.offset)
        .u32(message.length)
        .take();
    case "snapshotChunk":
      return writeHandle(writer.u8(SNAPSHOT_CHUNK), message.handle)
        .u53(message.size)
        .u53(message.offset)
        .bytes(message.bytes)
        .take();
    case "snapshotUnavailable":
      return writer.u8(SNAPSHOT_UNAVAILABLE).u53(message.minSlot).take();
    case "history":
      return writeHistoryReport(writer.u8(HISTORY), message).take();
    case "state":
      return writeStateReport(writer.u8(STATE), message).take();
    case "memberRequest":
      return writeMemberRequest(writer.u8(MEMBER_REQUEST).u53(message.id), message.request).take();
    case "memberAnswer":
      return writeMemberAnswer(writer.u8(MEMBER_ANSWER).u53(message.id), message.answer).take();
    case "disk":
      return writer
        .u8(DISK)
        .u8(message.full ? 1 : 0)
        .take();
    case "health":
      return writeProblem(writer.u8(HEALTH), message.problem)
        .u8(message.behind ? 1 : 0)
        .u8(message.hears ? 1 : 0)
        .take();
    case "allowVersion":
      return writer.u8(ADMIT_STATE).u32(message.version).take();
    case "versionAllowed":
      return writer.u8(STATE_ADMITTED).u32(message.version).take();
    case "ping":
      return writer.u8(PING).u53(message.id).take();
    case "pong":
      return writer.u8(PONG).u53(message.id).u53(message.syncMicroseconds).take();
    case "time":
      return writeBallot(writer.u8(TIME).u53(message.timeMs), message.ballot).take();
    case "timeConfirmed":
      return writeBallot(writer.u8(TIME_CONFIRMED).u53(message.timeMs), message.ballot).take();
    case "memory":
      return writer.u8(MEMORY).u53(message.quotaBytes).take();
    default:
      return unreachable(message);
  }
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
  const kind = reader.u8();
  if (kind === PAXOS) return { type: "paxos", message: readMessage(reader) };
  const message = readNodeMessage(reader, kind, results);
  reader.end();
  return message;
}

function readNodeMessage(reader: ByteReader, kind: number, results: ResultRules): PeerMessage {
  switch (kind) {
    case FORWARD:
      return { type: "forward", id: reader.u53(), commands: reader.list(4, () => reader.bytes()) };
    case FORWARDED:
      return { type: "forwarded", id: reader.u53(), answers: reader.list(6, () => readAnswer(reader, results)) };
    case SNAPSHOT_REQUEST:
      return {
        type: "snapshotRequest",
        minSlot: readSlot(reader),
        slot: readSlot(reader),
        offset: reader.u53(),
        length: reader.u32(),
      };
    case SNAPSHOT_CHUNK:
      return {
        type: "snapshotChunk",
        handle: readHandle(reader),
        size: reader.u53(),
        offset: reader.u53(),
        bytes: reader.bytes(),
      };
    case SNAPSHOT_UNAVAILABLE:
      return { type: "snapshotUnavailable", minSlot: readSlot(reader) };
    case HISTORY:
      return { type: "history", ...readHistoryReport(reader) };
    case STATE:
      return { type: "state", ...readStateReport(reader) };
    case MEMBER_REQUEST:
      return { type: "memberRequest", id: reader.u53(), request: readMemberRequest(reader) };
    case MEMBER_ANSWER:
      return { type: "memberAnswer", id: reader.u53(), answer: readMemberAnswer(reader) };
    case DISK:
      return { type: "disk", full: reader.boolean() };
    case HEALTH:
      return { type: "health", problem: readProblem(reader), behind: reader.boolean(), hears: reader.boolean() };
    case ADMIT_STATE:
      return { type: "allowVersion", version: reader.u32() };
    case STATE_ADMITTED:
      return { type: "versionAllowed", version: reader.u32() };
    case PING:
      return { type: "ping", id: reader.u53() };
    case PONG:
      return { type: "pong", id: reader.u53(), syncMicroseconds: reader.u53() };
    case TIME:
      return { type: "time", timeMs: reader.u53(), ballot: readBallot(reader) };
    case TIME_CONFIRMED:
      return { type: "timeConfirmed", timeMs: reader.u53(), ballot: readBallot(reader) };
    case MEMORY:
      return { type: "memory", quotaBytes: reader.u53() };
    default:
      throw new DecodeError(`unknown peer message ${kind}`);
  }
}

function writeOutcome(writer: ByteWriter, outcome: Result | SynodError, results: ResultRules): void {
  if (outcome instanceof SynodError) writeError(writer.u8(1), outcome);
  else writeAnyResult(results, writer.u8(0), outcome);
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

const URGENT: ReadonlySet<PeerMessage["type"]> = new Set([
  "memberRequest",
  "memberAnswer",
  "history",
  "state",
  "disk",
  "health",
  "memory",
  "ping",
  "pong",
  "time",
  "timeConfirmed",
  "snapshotRequest",
  "snapshotUnavailable",
  "allowVersion",
  "versionAllowed",
]);

/** The lane for a message. Votes and heartbeats overtake bulk data (rule 26, bounded work). */
export function laneOf(message: PeerMessage): "urgent" | "bulk" {
  if (message.type === "paxos") return isUrgent(message.message) ? "urgent" : "bulk";
  return URGENT.has(message.type) ? "urgent" : "bulk";
}
