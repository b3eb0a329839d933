import { count, quoteBytes } from "../../base/text/printable.ts";

export const LEASED = "of locks, scheduled jobs, leases or TTLs";

/** Counts the keys that a command leaves alone for each reason, and keeps the first `limit` of them. */
export class Skipped {
  readonly #limit: number;
  readonly #reasons = new Map<string, { total: number; readonly keys: string[] }>();

  constructor(limit = 10) {
    this.#limit = limit;
  }

  /** `reason` continues the words "It skips 2 keys". */
  add(reason: string, key: Uint8Array): void {
    const found = this.#reasons.getOrInsert(reason, { total: 0, keys: [] });
    if ((found.total += 1) <= this.#limit) found.keys.push(quoteBytes(key));
  }

  toString(): string {
    const lines = Array.from(this.#reasons, ([reason, { total, keys }]) => {
      const more = total > keys.length ? ` and ${total - keys.length} more` : "";
      return `It skips ${count(total, "key")} ${reason}: ${keys.join(", ")}${more}\n`;
    });
    return lines.join("");
  }
}
