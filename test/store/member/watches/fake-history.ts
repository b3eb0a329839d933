import type { ChangeSource } from "../../../../src/store/member/watches/scan.ts";
import { type KeyRecord, type Change, NO_LEASE } from "../../../../src/store/records.ts";

/** A history of changes that is as simple as possible. An empty value deletes the key. */
export class FakeHistory implements ChangeSource {
  revision = 1;
  compactRevision = 0;
  /** All changes since the beginning, including the compacted ones. */
  readonly all: Change[] = [];
  readonly #records = new Map<string, KeyRecord>();

  get heldRevision(): number {
    return this.compactRevision;
  }

  /** Writes all keys at one revision. */
  write(keys: readonly string[], value = "v"): void {
    this.revision += 1;
    for (const key of keys) {
      const previous = this.#records.get(key) ?? null;
      const record: KeyRecord | null =
        value === ""
          ? null
          : {
              value: Buffer.from(value),
              createRevision: previous?.createRevision ?? this.revision,
              modRevision: this.revision,
              version: (previous?.version ?? 0) + 1,
              lease: NO_LEASE,
            };
      if (record === null) this.#records.delete(key);
      else this.#records.set(key, record);
      this.all.push({ key: Buffer.from(key), revision: this.revision, record, previous });
    }
  }

  compact(revision: number): void {
    this.compactRevision = Math.max(this.compactRevision, revision);
  }

  *changes(from: number, skip: number): Iterable<Change> {
    if (from < this.compactRevision) throw new Error(`revision ${from} is compacted`);
    let left = skip;
    for (const change of this.all) {
      if (change.revision < from) continue;
      if (change.revision === from && left > 0) left -= 1;
      else yield change;
    }
  }
}
