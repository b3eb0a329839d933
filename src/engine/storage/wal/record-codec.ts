import { unreachable } from "../../../base/codec/assert.ts";
import { type ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { readBallot, readSlot, writeBallot } from "../../../paxos/encoding.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { WalRecord } from "../../../paxos/records.ts";

const PROMISED = 1;
const CAMPAIGN = 2;
const ACCEPTED = 3;
const LEARNED = 4;
const CHOSEN = 5;
const PROBE = 6;

/** Upper bound for the size of a record without its value. */
const MAX_FIXED_BYTES = 64;

/** Upper bound for the bytes that `writeRecord` writes for this record. */
export function recordBytesBound(record: WalRecord): number {
  return record.type === "accepted" || record.type === "learned"
    ? MAX_FIXED_BYTES + record.value.length
    : MAX_FIXED_BYTES;
}

export function writeRecord(writer: ByteWriter, record: WalRecord): void {
  switch (record.type) {
    case "promised":
      writeBallot(writer.u8(PROMISED), record.ballot);
      return;
    case "campaign":
      writeBallot(writer.u8(CAMPAIGN), record.ballot);
      return;
    case "accepted":
      writeBallot(writer.u8(ACCEPTED).u53(record.slot), record.ballot).bytes(record.value);
      return;
    case "learned":
      writer.u8(LEARNED).u53(record.slot).bytes(record.value);
      return;
    case "chosen":
      writer.u8(CHOSEN).u53(record.through);
      return;
    case "probe":
      writer.u8(PROBE);
      return;
    default:
      unreachable(record);
  }
}

/** Reads one record. Its value is a view of the input. Throws `DecodeError`. */
export function readRecord(reader: ByteReader): WalRecord {
  const type = reader.u8();
  switch (type) {
    case PROMISED:
      return { type: "promised", ballot: readBallot(reader) };
    case CAMPAIGN:
      return { type: "campaign", ballot: readBallot(reader) };
    case ACCEPTED:
      return { type: "accepted", slot: readEntrySlot(reader), ballot: readBallot(reader), value: reader.bytes() };
    case LEARNED:
      return { type: "learned", slot: readEntrySlot(reader), value: reader.bytes() };
    case CHOSEN:
      return { type: "chosen", through: readSlot(reader) };
    case PROBE:
      return { type: "probe" };
    default:
      throw new DecodeError(`unknown record type ${type}`);
  }
}

/** Reads the `count` records that fill the rest of a batch. Throws `DecodeError`. */
export function readRecords(reader: ByteReader, count: number): WalRecord[] {
  // Reject an impossible count: each record takes at least one byte.
  if (count > reader.remaining) throw new DecodeError(`${count} records do not fit into the batch`);
  const records: WalRecord[] = [];
  for (let index = 0; index < count; index++) records.push(readRecord(reader));
  reader.end();
  return records;
}

function readEntrySlot(reader: ByteReader): Slot {
  const slot = readSlot(reader);
  if (slot === 0) throw new DecodeError("slots start at 1");
  return slot;
}
