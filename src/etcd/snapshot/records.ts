import protobuf from "protobufjs/minimal.js";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import type { KeyVersion, LeaseId } from "../../store/records.ts";
import type { Entry } from "./bolt-format.ts";
import { MAX_IMPORTED_COUNTER } from "../../store/snapshot-validation.ts";

/** A snapshot is a bbolt file, followed by its SHA-256. */
export const DIGEST_BYTES = 32;
/** The keys in the `meta` bucket that record the last finished and the last started compaction. */
export const COMPACTION_KEYS = ["finishedCompactRev", "scheduledCompactRev"];
/** The version of etcd's file format that we write. Both etcd 3.6 and 3.7 can restore it. */
export const ETCD_STORAGE_VERSION = "3.6.0";

const REVISION_BYTES = 17;
const SEPARATOR = "_".charCodeAt(0);
const TOMBSTONE = "t".charCodeAt(0);
const WORD = 2 ** 32;
const NO_BYTES = new Uint8Array();
/** The wire types of protobuf that these records use. */
const VARINT = 0;
const BYTES = 2;

export interface EtcdLease {
  readonly id: LeaseId;
  readonly ttlMs: number;
}

/** The revision as u64, `_`, the index of the change in that revision as u64, and `t` for a delete. Big-endian. */
export function encodeRevision(revision: number, index = 0, isDelete = false): Buffer {
  const bytes = Buffer.alloc(REVISION_BYTES + (isDelete ? 1 : 0));
  bytes.writeUInt32BE(Math.floor(revision / WORD), 0);
  bytes.writeUInt32BE(revision % WORD, 4);
  bytes[8] = SEPARATOR;
  bytes.writeUInt32BE(index, 13);
  if (isDelete) bytes[REVISION_BYTES] = TOMBSTONE;
  return bytes;
}

/** Throws `DecodeError`, like all decoders here. */
export function decodeRevision(bytes: Buffer): number {
  const length = REVISION_BYTES + (bytes[REVISION_BYTES] === TOMBSTONE ? 1 : 0);
  if (bytes.length !== length || bytes[8] !== SEPARATOR) throw new DecodeError("a revision is malformed");
  return counterOf(bytes.readBigInt64BE());
}

/** An entry of the bucket `key`. Its value is a `mvccpb.KeyValue`, byte for byte as etcd writes it. */
export function encodeVersion({ key, revision, record }: KeyVersion, index: number): Entry {
  const fields =
    record === null ? [key] : [key, record.createRevision, revision, record.version, record.value, record.lease];
  return { key: encodeRevision(revision, index, record === null), value: encodeFields(fields) };
}

export function decodeVersion(entry: Entry): KeyVersion {
  const revision = decodeRevision(entry.key);
  const { bytes, numbers } = decodeFields(entry.value);
  const key = bytes.get(1) ?? NO_BYTES;
  if (entry.key.length > REVISION_BYTES || entry.value.length === 0) return { key, revision, record: null };
  const record = {
    createRevision: counterOf(numbers.get(2)),
    modRevision: counterOf(numbers.get(3)),
    version: counterOf(numbers.get(4)),
    value: bytes.get(5) ?? NO_BYTES,
    lease: numbers.get(6) ?? 0n,
  };
  const wasCreated = record.createRevision > 0 && record.createRevision <= revision;
  if (key.length === 0 || record.modRevision !== revision || !wasCreated || record.version === 0)
    throw new DecodeError(`a key at revision ${revision} is malformed`);
  return { key, revision, record };
}

/** An entry of the bucket `lease`. etcd counts whole seconds, so the TTL is rounded up. */
export function encodeLease({ id, ttlMs }: EtcdLease): Entry {
  const key = Buffer.alloc(8);
  key.writeBigInt64BE(id);
  return { key, value: encodeFields([id, Math.ceil(ttlMs / 1_000)]) };
}

export function decodeLease({ key, value }: Entry): EtcdLease {
  const { numbers } = decodeFields(value);
  const id = numbers.get(1) ?? 0n;
  if (id === 0n || key.length !== 8 || key.readBigInt64BE() !== id) throw new DecodeError("a lease has a wrong id");
  return { id, ttlMs: counterOf((numbers.get(2) ?? 0n) * 1_000n) };
}

/** Encodes a protobuf message whose fields are numbered from 1. Omits fields that are zero or empty. */
function encodeFields(fields: readonly (Uint8Array | number | bigint)[]): Uint8Array {
  const writer = protobuf.Writer.create();
  let tag = 0;
  for (const field of fields) {
    tag += 8;
    if (field instanceof Uint8Array) {
      if (field.length > 0) writer.uint32(tag | BYTES).bytes(field);
    } else if (field !== 0 && field !== 0n) {
      writer.uint32(tag | VARINT).int64(typeof field === "number" ? field : String(field));
    }
  }
  return writer.finish();
}

function decodeFields(message: Uint8Array): { bytes: Map<number, Uint8Array>; numbers: Map<number, bigint> } {
  const [bytes, numbers] = [new Map<number, Uint8Array>(), new Map<number, bigint>()];
  const reader = protobuf.Reader.create(message);
  try {
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      if ((tag & 7) === BYTES) bytes.set(tag >>> 3, reader.bytes());
      else if ((tag & 7) === VARINT) numbers.set(tag >>> 3, bigintOf(reader.int64()));
      else reader.skipType(tag & 7);
    }
  } catch {
    throw new DecodeError("a record is not valid protobuf");
  }
  return { bytes, numbers };
}

function bigintOf({ high, low }: protobuf.Long): bigint {
  return (BigInt(high) << 32n) | BigInt(low >>> 0);
}

export function counterOf(value = 0n): number {
  if (value < 0n || value > MAX_IMPORTED_COUNTER) throw new DecodeError(`the number ${value} is out of range`);
  return Number(value);
}
