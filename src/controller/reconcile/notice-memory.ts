import type { Notice } from "../plan/actions.ts";

const MAX_CLUSTERS = 1_000;

/**
 * Remembers the notices of each cluster's last pass, so that a persistent problem is reported once. It is reported
 * again only if it went away in between.
 */
export class NoticeMemory {
  readonly #reported = new Map<string, ReadonlySet<string>>();

  /** The notices that were not part of the last pass. */
  newOnes(uid: string, notices: readonly Notice[]): readonly Notice[] {
    const before = this.#reported.get(uid) ?? new Set();
    this.#reported.delete(uid);
    if (notices.length > 0) this.#reported.set(uid, new Set(notices.map(textOf)));
    const [oldest] = this.#reported.keys();
    if (this.#reported.size > MAX_CLUSTERS && oldest !== undefined) this.#reported.delete(oldest);
    return notices.filter((notice) => !before.has(textOf(notice)));
  }

  forget(uid: string): void {
    this.#reported.delete(uid);
  }
}

function textOf({ type, reason, message }: Notice): string {
  return JSON.stringify([type, reason, message]);
}
