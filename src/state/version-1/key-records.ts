import { assert } from "../../codec/assert.ts";
import type { ByteReader } from "../../codec/byte-reader.ts";
import { ALL_KEYS } from "../key-range.ts";
import { NO_LEASE } from "../records.ts";
import type { FrozenTable, StateTable } from "../state-table.ts";
import type { KeyStore } from "../store/key-store.ts";

const RECORD_KIND = 2;

/**
 * The keys in the snapshot format of state version 1: the current records only, without history and leases. Members
 * write this format until all of them know version 2 (rule 25a, rolling updates).
 */
export class KeyRecordsOfVersion1 implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #store: KeyStore;

  constructor(store: KeyStore) {
    this.#store = store;
  }

  get size(): number {
    return this.#store.size;
  }

  freeze(): FrozenTable {
    const store = this.#store;
    const frozen = store.freeze();
    return {
      size: frozen.size,
      *writeRecords(writer) {
        for (const key of store.keys(ALL_KEYS, frozen.revision)) {
          const record = store.get(key, frozen.revision);
          assert(record !== null, "a frozen store keeps its records");
          const { value, createRevision, modRevision, version } = record;
          writer.u32(1 + 3 * 8 + 4 + key.length + value.length).u8(RECORD_KIND);
          yield void writer.u53(createRevision).u53(modRevision).u53(version).bytes(key).raw(value);
        }
      },
      release: () => frozen.release(),
    };
  }

  /**
   * Version 1 has no counters. The history must restart here, though: records arrive in key order, while the change log
   * must be in revision order.
   */
  readCounters(): void {
    this.#store.restartAt(this.#store.revision);
  }

  readRecord(reader: ByteReader): void {
    const createRevision = reader.u53();
    const modRevision = reader.u53();
    const version = reader.u53();
    const key = reader.bytes();
    const value = reader.raw(reader.remaining);
    this.#store.restore({ key, value, createRevision, modRevision, version, lease: NO_LEASE });
  }
}
