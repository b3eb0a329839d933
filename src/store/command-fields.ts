import { atLimit } from "../base/limit-reached.ts";
import { DecodeError } from "../base/codec/byte-reader.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { decodeEngineCommand, isEngineCode } from "../engine/state/commands.ts";
import { type CommandCode, COMMANDS, RETRY_KEY, RETRY_NONE, RETRY_SESSION } from "./command-table.ts";
import { alarmChangeOf } from "./alarms.ts";
import { keyToText } from "./key.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES } from "./limits.ts";
import { type LeaseId, NO_LEASE } from "./records.ts";
import { attributesOf } from "./attributes-table.ts";
import { watermarkOf } from "./archive-table.ts";

/** The size of a lease's id. */
const LEASE_BYTES = 8;

/** The value of `prevRevision` in an unconditional write. */
export const UNCONDITIONAL = -1;

/**
 * Parses an encoded command and holds the positions of its fields. One object is reused for all commands, so that
 * parsing allocates no memory. All integers are little-endian; u53 takes eight bytes.
 *
 *     put, delete          type u8, retry u8, retry fields, body
 *     transaction          type u8, retry u8, retry fields, body as in transactions/transaction-codec.ts
 *     retry fields         none; or length u32 and UTF-8; or session u53, sequence u53, acknowledged u53
 *     body                 conditional u8, prevRevision u53 if conditional, key length u32, key, value
 *     grantLease           type u8, retry u8, retry fields, id i64, ttl u53, nonce u53
 *     renewLease           type u8, id i64
 *     renewLeases          type u8, id i64 for each lease
 *     revokeLease          type u8, retry u8, retry fields, id i64
 *     compact              type u8, retry u8, retry fields, revision u53
 *     setAlarm             type u8, kind u8, member i64, raised u8
 *     swapAttributes       type u8, body as in attributes-table.ts
 *     setArchiveWatermark  type u8, body as in archive-table.ts
 *     changeUsers          type u8, body as in etcd-users/user-change.ts
 *
 * Two requests are the same request if their bodies are equal; the retry fields do not count.
 */
export class CommandFields {
  /** The command's type code; 0 for an empty command. */
  code = 0 as CommandCode;
  retry = RETRY_NONE;
  idempotencyStart = 0;
  idempotencyEnd = 0;
  session = 0;
  sequence = 0;
  acknowledged = 0;
  /** Where the body starts; the command's length if it has none. */
  bodyStart = 0;
  prevRevision = UNCONDITIONAL;
  keyStart = 0;
  /** The end of the key and the start of the value. */
  keyEnd = 0;
  lease: LeaseId = NO_LEASE;
  ttlMs = 0;
  nonce = 0;
  revision = 0;

  /**
   * Reads `bytes`, in time that does not depend on the value's size. For a transaction it reads only the retry fields,
   * and for a batch of renewals only the count. Throws `DecodeError`.
   */
  parse(bytes: Uint8Array): void {
    this.code = (bytes[0] ?? 0) as CommandCode;
    need(bytes, 0, 1);
    this.bodyStart = bytes.length;
    this.retry = RETRY_NONE;
    if (isEngineCode(this.code)) return void decodeEngineCommand(bytes);
    switch (this.code) {
      case COMMANDS.put.code:
      case COMMANDS.delete.code:
        return this.#parseWrite(bytes);
      case COMMANDS.transaction.code:
        this.bodyStart = this.#parseRetry(bytes);
        return;
      case COMMANDS.grantLease.code:
        // The lease id is left out of the body, which must be equal in all retries: a member picks a new id each time
        // that an HTTP client repeats a grant.
        this.bodyStart = this.#parseRetry(bytes) + LEASE_BYTES;
        this.lease = i64(bytes, this.bodyStart - LEASE_BYTES);
        this.ttlMs = u53(bytes, this.bodyStart);
        this.nonce = u53(bytes, this.bodyStart + 8);
        return end(bytes, this.bodyStart + 16);
      case COMMANDS.revokeLease.code:
        this.bodyStart = this.#parseRetry(bytes);
        this.lease = i64(bytes, this.bodyStart);
        return end(bytes, this.bodyStart + LEASE_BYTES);
      case COMMANDS.renewLease.code:
        this.lease = i64(bytes, 1);
        return end(bytes, 9);
      case COMMANDS.renewLeases.code:
        if (bytes.length % LEASE_BYTES !== 1) throw new DecodeError("a lease id has eight bytes");
        return;
      case COMMANDS.setAlarm.code:
        return void alarmChangeOf(bytes);
      case COMMANDS.compact.code:
        this.bodyStart = this.#parseRetry(bytes);
        this.revision = u53(bytes, this.bodyStart);
        return end(bytes, this.bodyStart + 8);
      case COMMANDS.setArchiveWatermark.code:
        return void watermarkOf(bytes);
      case COMMANDS.swapAttributes.code:
        return void attributesOf(bytes);
      case COMMANDS.changeUsers.code:
        this.bodyStart = 1;
        return;
      default:
        // `satisfies never` makes the compiler report any command in the table that has no case here.
        throw new DecodeError(`unknown command code ${String(this.code satisfies never)}`);
    }
  }

  #parseWrite(bytes: Uint8Array): void {
    this.bodyStart = this.#parseRetry(bytes);
    need(bytes, this.bodyStart, 1);
    const conditional = bytes[this.bodyStart] as number;
    if (conditional > 1) throw new DecodeError(`not a boolean: ${conditional}`);
    this.prevRevision = conditional === 1 ? u53(bytes, this.bodyStart + 1) : UNCONDITIONAL;
    const lengthAt = this.bodyStart + (conditional === 1 ? 9 : 1);
    const length = u32(bytes, lengthAt);
    this.keyStart = lengthAt + 4;
    need(bytes, this.keyStart, length);
    this.keyEnd = this.keyStart + length;
    if (this.code === COMMANDS.delete.code) end(bytes, this.keyEnd);
  }

  /** Parses the command's retry token, and returns the offset of the body that follows it. */
  #parseRetry(bytes: Uint8Array): number {
    need(bytes, 1, 1);
    this.retry = bytes[1] as number;
    switch (this.retry) {
      case RETRY_NONE:
        return 2;
      case RETRY_KEY:
        return this.#parseIdempotencyKey(bytes);
      case RETRY_SESSION:
        this.session = u53(bytes, 2);
        this.sequence = u53(bytes, 10);
        this.acknowledged = u53(bytes, 18);
        // Reject a request that acknowledges its own result, which the client cannot have yet.
        if (this.acknowledged >= this.sequence) throw new DecodeError("the sequence number is already acknowledged");
        return 26;
      default:
        throw new DecodeError(`unknown retry token ${this.retry}`);
    }
  }

  #parseIdempotencyKey(bytes: Uint8Array): number {
    const length = u32(bytes, 2);
    need(bytes, 6, length);
    this.idempotencyStart = 6;
    this.idempotencyEnd = 6 + length;
    if (!isUtf8(bytes, 6, 6 + length)) throw new DecodeError("not valid UTF-8");
    return this.idempotencyEnd;
  }

  /**
   * Checks the key, value and idempotency key of a parsed command of `size` bytes against their limits. Returns the
   * error code, or null.
   */
  violation(size: number): ErrorCode | null {
    if (this.code === COMMANDS.put.code || this.code === COMMANDS.delete.code) {
      const keyBytes = this.keyEnd - this.keyStart;
      if (keyBytes < 1 || keyBytes > MAX_KEY_BYTES) return atLimit("keyBytes", "SYNOD_ERR_KEY_LENGTH");
      if (size - this.keyEnd > MAX_VALUE_BYTES) return atLimit("valueBytes", "SYNOD_ERR_VALUE_TOO_LARGE");
    }
    if (this.retry !== RETRY_KEY) return null;
    const idempotencyBytes = this.idempotencyEnd - this.idempotencyStart;
    return idempotencyBytes < 1 || idempotencyBytes > MAX_IDEMPOTENCY_KEY_BYTES ? "SYNOD_ERR_BAD_REQUEST" : null;
  }
}

function need(bytes: Uint8Array, at: number, length: number): void {
  if (length > bytes.length - at) throw new DecodeError(`needs ${length} bytes at ${at} of ${bytes.length}`);
}

function end(bytes: Uint8Array, at: number): void {
  if (bytes.length !== at) throw new DecodeError(`${bytes.length - at} bytes left over`);
}

function u32(bytes: Uint8Array, at: number): number {
  need(bytes, at, 4);
  return word(bytes, at);
}

function u53(bytes: Uint8Array, at: number): number {
  need(bytes, at, 8);
  const high = word(bytes, at + 4);
  if (high > 0x1fffff) throw new DecodeError("integer above 2^53 - 1");
  return high * 0x100000000 + word(bytes, at);
}

function i64(bytes: Uint8Array, at: number): bigint {
  need(bytes, at, 8);
  return BigInt.asIntN(64, (BigInt(word(bytes, at + 4)) << 32n) | BigInt(word(bytes, at)));
}

function word(bytes: Uint8Array, at: number): number {
  const top = (bytes[at + 3] as number) << 24;
  return ((bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16) | top) >>> 0;
}

function isUtf8(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    if ((bytes[at] as number) >= 0x80) return keyToText(bytes.subarray(start, end)) !== null;
  }
  return true;
}
