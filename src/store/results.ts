import type { RefusingLimit } from "../base/limit-errors.ts";
import { atLimit } from "../base/limit-reached.ts";
import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { ERRORS, type ErrorCode } from "../base/errors/table.ts";
import { mix, mixInteger } from "../base/codec/digest.ts";
import type { Refusal, ResultRules } from "../engine/state-machine.ts";
import { type EngineResult, readAnyResult, readLimit, writeAnyResult } from "../engine/state/results.ts";
import type { LeaseStatus } from "./queries.ts";
import type { LeaseId } from "./records.ts";
import {
  readTransactionResult,
  recordBytes,
  withoutRecords,
  writeTransactionResult,
} from "./transactions/result-codec.ts";
import type { TransactionResult } from "./transactions/transaction.ts";
import { type Denial, DENIALS } from "./etcd-users/denial.ts";

/** The result of applying a command. It is the same on every member. */
export type Result = StoreResult | EngineResult;

export type StoreResult =
  /** `revision`: the key's new mod revision, which is also the store's revision. */
  | { readonly type: "written"; readonly revision: number }
  /** `revision`: the store's revision, unchanged if the key did not exist. */
  | { readonly type: "deleted"; readonly revision: number; readonly deleted: 0 | 1 }
  /**
   * `repeated`: this is the response to a retry. The branch, revisions and counts come from the first execution, but
   * the records that it read are not returned again.
   */
  | ({ readonly type: "transaction"; readonly repeated: boolean } & TransactionResult)
  /** A retried grant returns the lease's current remaining TTL. */
  | ({ readonly type: "leaseGranted" } & LeaseStatus)
  | { readonly type: "leaseRenewed"; readonly id: LeaseId; readonly ttlMs: number }
  /** One result per lease, in order, as if each had been renewed by a separate command. */
  | { readonly type: "leasesRenewed"; readonly results: readonly StoreResult[] }
  /** `deleted`: the number of keys that belonged to the lease. */
  | { readonly type: "leaseRevoked"; readonly revision: number; readonly deleted: number }
  /** `revision`: the oldest revision that can still be read. */
  | { readonly type: "compacted"; readonly revision: number }
  | { readonly type: "alarmSet"; readonly changed: boolean }
  /** The result of `swapAttributes`, whether or not it took effect. The sender reads the attributes to find out. */
  | { readonly type: "attributesOffered" }
  | { readonly type: "archiveMarked" }
  | { readonly type: "usersChanged" }
  /** etcd's users and roles do not allow the command. Only commands from the etcd port get this result. */
  | { readonly type: "denied"; readonly reason: Denial }
  /**
   * `revision`: with `SYNOD_ERR_PRECONDITION` the key's mod revision, or 0 if there is no such key. With
   * `SYNOD_ERR_COMPACTED` the oldest revision that can be read.
   */
  | (Refusal & { readonly revision: number });

const WRITTEN = 1;
const DELETED = 2;
const REFUSED = 6;
const TRANSACTION = 7;
const LEASE_GRANTED = 8;
const LEASE_RENEWED = 9;
const LEASE_REVOKED = 10;
const COMPACTED = 11;
const LEASES_RENEWED = 13;
const USERS_CHANGED = 14;
const DENIED = 15;
const ALARM_SET = 30;
const ATTRIBUTES_OFFERED = 16;
const ARCHIVE_MARKED = 31;

export const STORE_RESULTS: ResultRules<StoreResult> = {
  refusal: (code, limit) => ({ ...refused(code), ...(limit && { limit }) }),
  write: writeStoreResult,
  read: readStoreResult,
  mix: mixResult,
  parts: (result) => (result.type === "transaction" ? 1 + countResults(result) : 1),
  dataBytes: (result) => (result.type === "transaction" ? recordBytes(result) : 0),
  // A denial is not recorded for retries, so that a retry can succeed once the user has the permission.
  isForgotten: (result) => result.type === "denied",
  separate: separateResults,
};

/** Expands the results of a proposal to one per write, including renewals that share a command. */
export function separateResults<R extends Result>(results: readonly R[]): readonly (R | StoreResult)[] {
  const last = results.at(-1);
  return last?.type === "leasesRenewed" ? [...results.slice(0, -1), ...last.results] : results;
}

function countResults({ results }: TransactionResult): number {
  return results.reduce((sum, each) => sum + 1 + (each.type === "transaction" ? countResults(each) : 0), 0);
}

/**
 * The result to keep for retries. It omits the records that a transaction read, which could take any amount of memory.
 */
export function remembered(result: StoreResult): StoreResult {
  if (result.type !== "transaction") return result;
  const { revision, succeeded, results } = withoutRecords(result);
  return { type: "transaction", repeated: true, revision, succeeded, results };
}

export function refused(code: ErrorCode, revision = 0): StoreResult & Refusal {
  return { type: "refused", code, revision };
}

/** A refusal that names its limit, and counts in `synod_limits_reached_total`. */
export function refusedAtLimit(code: ErrorCode, limit: RefusingLimit): StoreResult & Refusal {
  return atLimit(limit, { ...refused(code), limit });
}

/** Mixes a result into `state`, for the running checksum. */
function mixResult(state: number, result: StoreResult): number {
  switch (result.type) {
    case "written":
      return mixInteger(mix(state, WRITTEN), result.revision);
    case "deleted":
      return mixInteger(mix(mix(state, DELETED), result.deleted), result.revision);
    case "transaction":
      return mixInteger(mix(mix(state, TRANSACTION), result.succeeded ? 1 : 0), result.revision);
    case "leaseGranted":
      return mixInteger(mix(state, LEASE_GRANTED), result.remainingMs);
    case "leaseRenewed":
      return mixInteger(mix(state, LEASE_RENEWED), result.ttlMs);
    case "leasesRenewed":
      return result.results.reduce(mixResult, mix(state, LEASES_RENEWED));
    case "leaseRevoked":
      return mixInteger(mixInteger(mix(state, LEASE_REVOKED), result.revision), result.deleted);
    case "alarmSet":
      return mix(mix(state, ALARM_SET), result.changed ? 1 : 0);
    case "compacted":
      return mixInteger(mix(state, COMPACTED), result.revision);
    case "attributesOffered":
      return mix(state, ATTRIBUTES_OFFERED);
    case "archiveMarked":
      return mix(state, ARCHIVE_MARKED);
    case "usersChanged":
      return mix(state, USERS_CHANGED);
    case "denied":
      return mix(mix(state, DENIED), DENIALS.indexOf(result.reason));
    case "refused": {
      let mixed = mixInteger(mix(state, REFUSED), result.revision);
      for (let at = 0; at < result.code.length; at++) mixed = mix(mixed, result.code.charCodeAt(at));
      return mixed;
    }
  }
}

export function encodeResult(result: Result): Uint8Array {
  return writeResult(new ByteWriter(64), result).finish();
}

/** Appends a result to `writer`. */
export function writeResult(writer: ByteWriter, result: Result): ByteWriter {
  return writeAnyResult(STORE_RESULTS, writer, result);
}

function writeStoreResult(writer: ByteWriter, result: StoreResult): ByteWriter {
  switch (result.type) {
    case "written":
      return writer.u8(WRITTEN).u53(result.revision);
    case "deleted":
      return writer.u8(DELETED).u53(result.revision).u8(result.deleted);
    case "transaction":
      writeTransactionResult(writer.u8(TRANSACTION).u8(result.repeated ? 1 : 0), result);
      return writer;
    case "leaseGranted":
      return writer.u8(LEASE_GRANTED).i64(result.id).u53(result.ttlMs).u53(result.remainingMs);
    case "leaseRenewed":
      return writer.u8(LEASE_RENEWED).i64(result.id).u53(result.ttlMs);
    case "leasesRenewed":
      return result.results.reduce(writeResult, writer.u8(LEASES_RENEWED).u32(result.results.length));
    case "leaseRevoked":
      return writer.u8(LEASE_REVOKED).u53(result.revision).u53(result.deleted);
    case "alarmSet":
      return writer.u8(ALARM_SET).u8(result.changed ? 1 : 0);
    case "compacted":
      return writer.u8(COMPACTED).u53(result.revision);
    case "attributesOffered":
      return writer.u8(ATTRIBUTES_OFFERED);
    case "archiveMarked":
      return writer.u8(ARCHIVE_MARKED);
    case "usersChanged":
      return writer.u8(USERS_CHANGED);
    case "denied":
      return writer.u8(DENIED).u8(DENIALS.indexOf(result.reason));
    case "refused":
      return writer
        .u8(REFUSED)
        .u53(result.revision)
        .text(result.code)
        .text(result.limit ?? "");
  }
}

/** Reads the output of `writeResult`. Throws `DecodeError`. */
export function readResult(reader: ByteReader): Result {
  return readAnyResult(STORE_RESULTS, reader);
}

function readStoreResult(reader: ByteReader, type: number): StoreResult {
  switch (type) {
    case WRITTEN:
      return { type: "written", revision: reader.u53() };
    case DELETED: {
      const revision = reader.u53();
      return { type: "deleted", revision, deleted: reader.boolean() ? 1 : 0 };
    }
    case TRANSACTION:
      return { type: "transaction", repeated: reader.boolean(), ...readTransactionResult(reader) };
    case LEASE_GRANTED:
      return { type: "leaseGranted", id: reader.i64(), ttlMs: reader.u53(), remainingMs: reader.u53() };
    case LEASE_RENEWED:
      return { type: "leaseRenewed", id: reader.i64(), ttlMs: reader.u53() };
    case LEASES_RENEWED:
      return {
        type: "leasesRenewed",
        results: Array.from({ length: reader.count(1) }, () => readStoreResult(reader, reader.u8())),
      };
    case LEASE_REVOKED:
      return { type: "leaseRevoked", revision: reader.u53(), deleted: reader.u53() };
    case ALARM_SET:
      return { type: "alarmSet", changed: reader.boolean() };
    case COMPACTED:
      return { type: "compacted", revision: reader.u53() };
    case ARCHIVE_MARKED:
      return { type: "archiveMarked" };
    case ATTRIBUTES_OFFERED:
      return { type: "attributesOffered" };
    case USERS_CHANGED:
      return { type: "usersChanged" };
    case DENIED:
      return { type: "denied", reason: readDenial(reader) };
    case REFUSED: {
      const revision = reader.u53();
      return { type: "refused", code: readCode(reader), revision, ...readLimit(reader) };
    }
    default:
      throw new DecodeError(`unknown result type ${type}`);
  }
}

function readDenial(reader: ByteReader): Denial {
  const reason = DENIALS[reader.u8()];
  if (reason === undefined) throw new DecodeError("unknown denial");
  return reason;
}

function readCode(reader: ByteReader): ErrorCode {
  const code = reader.text();
  if (!Object.hasOwn(ERRORS, code)) throw new DecodeError("unknown error code");
  return code as ErrorCode;
}
