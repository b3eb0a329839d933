import { KEY_SPACE } from "../workloads.ts";
import type { RecordedWritesResult } from "./job.ts";
import { keyName } from "./payload.ts";

/** The acknowledged write with the highest revision of each key. Afterwards every member must have these values. */
export class RecordedWrites {
  readonly #revisions = new Float64Array(KEY_SPACE);
  readonly #serials = new Float64Array(KEY_SPACE);
  #acknowledged = 0;
  #unknown = 0;
  #lastSerial = 0;

  /** A unique number for the next value. */
  nextSerial(): number {
    this.#lastSerial += 1;
    return this.#lastSerial;
  }

  acknowledged(key: number, serial: number, revision: number): void {
    this.#acknowledged += 1;
    if (revision <= (this.#revisions[key] as number)) return;
    this.#revisions[key] = revision;
    this.#serials[key] = serial;
  }

  /** Counts a failed write that may still have been executed. */
  unknown(): void {
    this.#unknown += 1;
  }

  result(): RecordedWritesResult {
    const entries = [];
    for (let key = 0; key < KEY_SPACE; key++) {
      const revision = this.#revisions[key] as number;
      if (revision > 0) entries.push({ key: keyName(key), revision, serial: this.#serials[key] as number });
    }
    return { entries, acknowledged: this.#acknowledged, unknown: this.#unknown };
  }
}
