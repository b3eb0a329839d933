import { ALL_KEYS, compareKeys, includesKey, type KeyRange } from "../../../src/store/key-range.ts";
import type { Change, KeyRecord, LeaseId, RangeItem } from "../../../src/store/records.ts";

interface ModelVersion {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly record: KeyRecord | null;
}

/**
 * The semantics of `KeyStore` in the plainest way: a list of all versions of each key, which never forgets any. Its
 * writes belong to `revision + 1` until `commit`.
 */
export class ModelStore {
  readonly #versions = new Map<string, ModelVersion[]>();
  readonly #log: Change[] = [];
  revision = 1;
  compactRevision = 0;

  get size(): number {
    return this.items(ALL_KEYS).length;
  }

  get(key: Uint8Array, revision = this.revision): KeyRecord | null {
    const versions = this.#versions.get(hex(key)) ?? [];
    return versions.findLast((version) => version.revision <= revision)?.record ?? null;
  }

  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): { createRevision: number; version: number } {
    const modRevision = this.revision + 1;
    const previous = this.get(key, modRevision);
    const createRevision = previous?.createRevision ?? modRevision;
    const version = (previous?.version ?? 0) + 1;
    this.#write(key, { value: value.slice(), createRevision, modRevision, version, lease }, previous);
    return { createRevision, version };
  }

  delete(key: Uint8Array): boolean {
    const previous = this.get(key, this.revision + 1);
    if (previous !== null) this.#write(key, null, previous);
    return previous !== null;
  }

  commit(): number {
    if (this.#log.at(-1)?.revision === this.revision + 1) this.revision += 1;
    return this.revision;
  }

  compact(revision: number): void {
    this.compactRevision = Math.max(revision, this.compactRevision);
  }

  /** All records of a range in byte order. */
  items(range: KeyRange, revision = this.revision): RangeItem[] {
    const items: RangeItem[] = [];
    for (const versions of this.#versions.values()) {
      const { key } = versions[0] as ModelVersion;
      const record = this.get(key, revision);
      if (record !== null && includesKey(range, key)) items.push({ key, ...record });
    }
    return items.toSorted((left, right) => compareKeys(left.key, right.key));
  }

  changes(from: number): Change[] {
    return this.#log.filter(({ revision }) => revision >= from && revision <= this.revision);
  }

  #write(key: Uint8Array, record: KeyRecord | null, previous: KeyRecord | null): void {
    const revision = this.revision + 1;
    const name = hex(key);
    const versions = this.#versions.get(name) ?? [];
    this.#versions.set(name, versions);
    versions.push({ key: key.slice(), revision, record });
    this.#log.push({ key: key.slice(), revision, record, previous });
  }
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
