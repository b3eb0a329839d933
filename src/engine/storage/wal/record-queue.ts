import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import type { WalRecord } from "../../../paxos/records.ts";
import { recordBytesBound, writeRecord } from "./record-codec.ts";

/** The encoded records of one batch. */
export interface EncodedRecords {
  readonly records: readonly WalRecord[];
  readonly bytes: Uint8Array;
}

/** Encodes `records` with `writer`. The bytes stay in its buffer and are valid until its next use. */
export function encodeRecords(records: readonly WalRecord[], writer: ByteWriter): EncodedRecords {
  writer.reset();
  for (const record of records) writeRecord(writer, record);
  return { records, bytes: writer.view() };
}

/** Records waiting for the current sync to finish. */
export class RecordQueue {
  #waiting: WalRecord[] = [];
  #waitingBytes = 0;
  /** Reused for each batch, so that encoding allocates no memory. */
  readonly #writer = new ByteWriter();

  get length(): number {
    return this.#waiting.length;
  }

  get bytes(): number {
    return this.#waitingBytes;
  }

  push(records: readonly WalRecord[]): void {
    for (const record of records) {
      this.#waiting.push(record);
      this.#waitingBytes += recordBytesBound(record);
    }
  }

  /**
   * Removes the oldest records for the next batch: as many as fit into `maxBytes`, but at least one unless the queue is
   * empty. It never takes more than `maxCount`. The encoded bytes are valid until the next call.
   */
  take(maxBytes: number, maxCount: number): EncodedRecords {
    let count = 0;
    let bytes = 0;
    for (const record of this.#waiting) {
      const size = recordBytesBound(record);
      if (count === maxCount || (count > 0 && bytes + size > maxBytes)) break;
      bytes += size;
      count += 1;
    }
    const taken = count === this.#waiting.length ? this.#waiting : this.#waiting.slice(0, count);
    this.#waiting = count === this.#waiting.length ? [] : this.#waiting.slice(count);
    this.#waitingBytes -= bytes;
    return encodeRecords(taken, this.#writer);
  }
}
