import { bound } from "../../../base/codec/bound.ts";

/** The most samples of the revision. There is at most one per second, so they cover at least ten minutes. */
const MAX_ENTRIES = bound("revisionAges", 600);
const MS_PER_ENTRY = 1_000;

/** Remembers when the store reached its recent revisions, so that the lag of a watch can be measured in time. */
export class RevisionAges {
  readonly #entries: { readonly revision: number; readonly atMs: number }[] = [];

  /** Records that the store is now at `revision`. The more often this is called, the more accurate the ages are. */
  note(revision: number, nowMs: number): void {
    const last = this.#entries.at(-1);
    if (last !== undefined && (revision <= last.revision || nowMs < last.atMs + MS_PER_ENTRY)) return;
    this.#entries.push({ revision, atMs: nowMs });
    if (this.#entries.length > MAX_ENTRIES.value) this.#entries.shift();
  }

  /**
   * How long ago the store reached `revision`, in milliseconds. The result can be up to a second too low. For revisions
   * older than all entries, returns the age of the oldest entry.
   */
  ageMs(revision: number, nowMs: number): number {
    const reached = this.#entries.find((entry) => entry.revision >= revision);
    return reached === undefined ? 0 : nowMs - reached.atMs;
  }
}
