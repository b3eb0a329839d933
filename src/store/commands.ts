import { ByteReader, DecodeError, readWhole } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import {
  decodeEngineCommand,
  type EngineCommand,
  isEngineCode,
  type SessionToken,
  writeEngineCommand,
  writeSessionToken,
} from "../engine/state/commands.ts";
import { type Alarm, alarmChangeOf, writeAlarm } from "./alarms.ts";
import { CommandFields, UNCONDITIONAL } from "./command-fields.ts";
import { COMMANDS, RETRY_KEY, RETRY_NONE, RETRY_SESSION } from "./command-table.ts";
import { keyFromText, keyToText } from "./key.ts";
import { type LeaseId, NO_LEASE } from "./records.ts";
import { type VersionedAttributes, attributesOf, writeAttributes } from "./attributes-table.ts";
import { checkTransaction, checkTtl } from "./transactions/check.ts";
import { readTransaction, writeTransaction } from "./transactions/transaction-codec.ts";
import type { Transaction } from "./transactions/transaction.ts";
import { readUserChange, type UserChange, writeUserChange } from "./etcd-users/user-change.ts";
import { type ArchiveWatermark, watermarkOf, writeWatermark } from "./archive-table.ts";

/** How the state machine recognizes a repeated write (rule 22, exactly once). */
export type RetryToken =
  /** No deduplication: a repeated write is executed again. */
  | { readonly kind: "none" }
  /** Deduplicates by the client's idempotency key, for a limited time (`StateLimits.idempotencyWindowMs`). */
  | { readonly kind: "key"; readonly key: string }
  /** Deduplicates by the write's sequence number within a client session. */
  | ({ readonly kind: "session" } & SessionToken);

/**
 * `prevRevision` makes a write conditional: the write is refused unless this is the key's current mod revision, or 0
 * for a key that does not exist. Null means no condition.
 */
export type Command =
  | {
      readonly type: "put";
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly prevRevision: number | null;
      readonly retry: RetryToken;
    }
  | {
      readonly type: "delete";
      readonly key: Uint8Array;
      readonly prevRevision: number | null;
      readonly retry: RetryToken;
    }
  | { readonly type: "transaction"; readonly transaction: Transaction; readonly retry: RetryToken }
  /**
   * Creates a lease with an unused id. `nonce` is a random number from 0 to 2^53 - 1. It lets a retry recognize the
   * lease that the first attempt created, even if another client has reused the id since.
   */
  | {
      readonly type: "grantLease";
      readonly id: LeaseId;
      readonly ttlMs: number;
      readonly nonce: number;
      readonly retry: RetryToken;
    }
  | { readonly type: "renewLease"; readonly id: LeaseId }
  /** A batch of renewals from several clients. Each one succeeds or fails independently. */
  | { readonly type: "renewLeases"; readonly ids: readonly LeaseId[] }
  /** Ends a lease and deletes its keys. */
  | { readonly type: "revokeLease"; readonly id: LeaseId; readonly retry: RetryToken }
  | { readonly type: "setAlarm"; readonly alarm: Alarm; readonly raised: boolean }
  /** Deletes the history before `revision`. */
  | { readonly type: "compact"; readonly revision: number; readonly retry: RetryToken }
  /** Replaces the archiver's watermark, if this is its next version. */
  | { readonly type: "setArchiveWatermark"; readonly watermark: ArchiveWatermark }
  /** Replaces the table of member attributes, if this is its next version. */
  | { readonly type: "swapAttributes"; readonly attributes: VersionedAttributes }
  | { readonly type: "changeUsers"; readonly change: UserChange }
  | EngineCommand;

export const NO_RETRY: RetryToken = Object.freeze({ kind: "none" });

/**
 * Commands up to about this many bytes are encoded in a shared buffer and copied out of it, which is faster than
 * allocating a writer for each.
 */
const LARGEST_SHARING = 2_048;
const shared = new ByteWriter(2 * LARGEST_SHARING);
let growing = new ByteWriter(2 * LARGEST_SHARING);
/** An upper bound on the bytes of a write without its key, value and idempotency key. */
const WRITE_OVERHEAD = 48;

/**
 * Encodes a command for the log. Sizes are not checked here: see `validateCommand`. Throws `SYNOD_ERR_BAD_REQUEST` if
 * the idempotency key has a lone surrogate.
 */
export function encodeCommand(command: Command): Uint8Array {
  if (
    command.type === "transaction" ||
    command.type === "renewLeases" ||
    command.type === "changeUsers" ||
    command.type === "setArchiveWatermark" ||
    command.type === "swapAttributes"
  )
    return encodeOfAnySize(command);
  const bytes =
    WRITE_OVERHEAD + ("key" in command ? command.key.length : 0) + ("value" in command ? command.value.length : 0);
  return bytes > LARGEST_SHARING
    ? writeCommand(new ByteWriter(bytes), command).take()
    : pooledCopy(writeCommand(shared.reset(), command).view());
}

/** Encodes a command whose size is not known in advance, in a buffer that grows as needed. */
function encodeOfAnySize(command: Command): Uint8Array {
  const writer = writeCommand(growing.reset(), command);
  if (writer.length <= LARGEST_SHARING) return pooledCopy(writer.view());
  growing = new ByteWriter(2 * LARGEST_SHARING);
  return writer.take();
}

const MAX_POOLED_BYTES = 1024;
const POOL_BYTES = 8 * 1024;

let pool = new Uint8Array(POOL_BYTES);
let used = 0;

/**
 * Copies bytes that are needed only for a short time. Small copies share a buffer, so each can keep 8 KiB in memory.
 */
function pooledCopy(bytes: Uint8Array): Uint8Array {
  if (bytes.length > MAX_POOLED_BYTES) return bytes.slice();
  if (used + bytes.length > POOL_BYTES) {
    pool = new Uint8Array(POOL_BYTES);
    used = 0;
  }
  pool.set(bytes, used);
  used += bytes.length;
  return pool.subarray(used - bytes.length, used);
}

function writeCommand(writer: ByteWriter, command: Command): ByteWriter {
  switch (command.type) {
    case "put":
      return writeBody(writeRetry(writer.u8(COMMANDS.put.code), command.retry), command.key, command.prevRevision).raw(
        command.value,
      );
    case "delete":
      return writeBody(writeRetry(writer.u8(COMMANDS.delete.code), command.retry), command.key, command.prevRevision);
    case "transaction":
      writeTransaction(writeRetry(writer.u8(COMMANDS.transaction.code), command.retry), command.transaction);
      return writer;
    case "grantLease":
      return writeRetry(writer.u8(COMMANDS.grantLease.code), command.retry)
        .i64(command.id)
        .u53(command.ttlMs)
        .u53(command.nonce);
    case "renewLease":
      return writer.u8(COMMANDS.renewLease.code).i64(command.id);
    case "revokeLease":
      return writeRetry(writer.u8(COMMANDS.revokeLease.code), command.retry).i64(command.id);
    case "renewLeases":
      return command.ids.reduce((written, id) => written.i64(id), writer.u8(COMMANDS.renewLeases.code));
    case "setAlarm":
      return writeAlarm(writer.u8(COMMANDS.setAlarm.code), command.alarm).u8(command.raised ? 1 : 0);
    case "compact":
      return writeRetry(writer.u8(COMMANDS.compact.code), command.retry).u53(command.revision);
    case "setArchiveWatermark":
      return writeWatermark(writer.u8(COMMANDS.setArchiveWatermark.code), command.watermark);
    case "swapAttributes":
      return writeAttributes(writer.u8(COMMANDS.swapAttributes.code), command.attributes);
    case "changeUsers":
      return writeUserChange(writer.u8(COMMANDS.changeUsers.code), command.change);
    default:
      return writeEngineCommand(writer, command);
  }
}

function writeRetry(writer: ByteWriter, retry: RetryToken): ByteWriter {
  switch (retry.kind) {
    case "none":
      return writer.u8(RETRY_NONE);
    case "key":
      return writer.u8(RETRY_KEY).bytes(keyFromText(retry.key));
    case "session":
      return writeSessionToken(writer.u8(RETRY_SESSION), retry);
  }
}

function writeBody(writer: ByteWriter, key: Uint8Array, prevRevision: number | null): ByteWriter {
  if (prevRevision === null) return writer.u8(0).bytes(key);
  return writer.u8(1).u53(prevRevision).bytes(key);
}

/**
 * Decodes a command. Key and value are views of `bytes`. Throws `DecodeError`. Sizes are not checked: see
 * `validateCommand`.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const fields = new CommandFields();
  fields.parse(bytes);
  if (isEngineCode(fields.code)) return decodeEngineCommand(bytes);
  switch (fields.code) {
    case COMMANDS.put.code: {
      const value = bytes.subarray(fields.keyEnd);
      const retry = retryOf(fields, bytes);
      return { type: "put", key: keyOf(fields, bytes), value, prevRevision: prevRevisionOf(fields), retry };
    }
    case COMMANDS.delete.code:
      return {
        type: "delete",
        key: keyOf(fields, bytes),
        prevRevision: prevRevisionOf(fields),
        retry: retryOf(fields, bytes),
      };
    case COMMANDS.transaction.code:
      return { type: "transaction", transaction: transactionOf(fields, bytes), retry: retryOf(fields, bytes) };
    case COMMANDS.grantLease.code:
      return {
        type: "grantLease",
        id: fields.lease,
        ttlMs: fields.ttlMs,
        nonce: fields.nonce,
        retry: retryOf(fields, bytes),
      };
    case COMMANDS.renewLease.code:
      return { type: "renewLease", id: fields.lease };
    case COMMANDS.renewLeases.code:
      return { type: "renewLeases", ids: leasesOf(bytes) };
    case COMMANDS.revokeLease.code:
      return { type: "revokeLease", id: fields.lease, retry: retryOf(fields, bytes) };
    case COMMANDS.setAlarm.code:
      return { type: "setAlarm", ...alarmChangeOf(bytes) };
    case COMMANDS.compact.code:
      return { type: "compact", revision: fields.revision, retry: retryOf(fields, bytes) };
    case COMMANDS.setArchiveWatermark.code:
      return { type: "setArchiveWatermark", watermark: watermarkOf(bytes) };
    case COMMANDS.swapAttributes.code:
      return { type: "swapAttributes", attributes: attributesOf(bytes) };
    case COMMANDS.changeUsers.code:
      return { type: "changeUsers", change: userChangeOf(bytes) };
  }
}

/** The transaction of a parsed command. Keys and values are views of `bytes`. Throws `DecodeError`. */
export function transactionOf(fields: CommandFields, bytes: Uint8Array): Transaction {
  return readWhole(bytes.subarray(fields.bodyStart), readTransaction);
}

/** Decodes the change in a parsed `changeUsers` command. Throws `DecodeError`. */
export function userChangeOf(bytes: Uint8Array): UserChange {
  return readWhole(bytes.subarray(1), readUserChange);
}

/** The lease ids in a parsed `renewLeases` command. */
export function leasesOf(bytes: Uint8Array): LeaseId[] {
  const reader = new ByteReader(bytes.subarray(1));
  const ids: LeaseId[] = [];
  while (reader.remaining > 0) ids.push(reader.i64());
  return ids;
}

function keyOf(fields: CommandFields, bytes: Uint8Array): Uint8Array {
  return bytes.subarray(fields.keyStart, fields.keyEnd);
}

function prevRevisionOf(fields: CommandFields): number | null {
  return fields.prevRevision === UNCONDITIONAL ? null : fields.prevRevision;
}

function retryOf(fields: CommandFields, bytes: Uint8Array): RetryToken {
  const { session, sequence, acknowledged } = fields;
  if (fields.retry === RETRY_NONE) return NO_RETRY;
  if (fields.retry === RETRY_SESSION) return { kind: "session", session, sequence, acknowledged };
  return { kind: "key", key: keyToText(bytes.subarray(fields.idempotencyStart, fields.idempotencyEnd)) as string };
}

/**
 * Checks a client's command before it is proposed. Throws `SYNOD_ERR_KEY_LENGTH`, `SYNOD_ERR_VALUE_TOO_LARGE`,
 * `SYNOD_ERR_TRANSACTION`, `SYNOD_ERR_TTL`, or `SYNOD_ERR_BAD_REQUEST` for a malformed command or idempotency key.
 */
export function validateCommand(bytes: Uint8Array): void {
  const fields = new CommandFields();
  try {
    fields.parse(bytes);
    checkFields(fields, bytes);
  } catch (error) {
    if (error instanceof DecodeError)
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", `The command is malformed: ${error.message}.`);
    throw error;
  }
}

function checkFields(fields: CommandFields, bytes: Uint8Array): void {
  const code = fields.violation(bytes.length);
  if (code === "SYNOD_ERR_BAD_REQUEST") throw new SynodError(code, "An idempotency key must have 1 to 256 bytes.");
  if (code !== null) throw new SynodError(code);
  if (fields.code === COMMANDS.transaction.code) checkTransaction(transactionOf(fields, bytes));
  if (fields.code !== COMMANDS.grantLease.code) return;
  if (fields.lease === NO_LEASE)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "A lease cannot have the id 0. Leave the id out to get a free one.");
  checkTtl(fields.ttlMs);
}
