import { isUtf8 } from "node:buffer";
import { count, printableJson, showBytes } from "../../base/text/printable.ts";
import type { Source } from "./key-file.ts";

const SHOWN_CHARACTERS = 40;
/** An excerpt begins this far before the first character that differs. */
const CONTEXT_CHARACTERS = 10;

const HEADINGS = {
  create: (keys: string) => `It brings back ${keys}:`,
  change: (keys: string) => `It overwrites ${keys}:`,
  delete: (keys: string) => `It deletes ${keys} that did not exist then:`,
  leased: (keys: string) => `It skips ${keys} of locks, scheduled jobs, leases or TTLs:`,
};
const SIGNS = { create: "+", change: "~", delete: "-", leased: "!" };

const WRITES = ["create", "change", "delete"] as const;

/** The treatment of a key that differs. A revert leaves `leased` and `newer` keys alone. */
export type Kind = (typeof WRITES)[number] | "leased" | "newer";

/** Counts the keys that differ, and describes up to `limit` of each kind. */
export class Preview {
  sources: Record<"now" | "past", Source> = { now: { revision: 0 }, past: { revision: 0 } };
  /** The number of keys that exist on either side, whether or not they differ. */
  compared = 0;
  readonly #limit: number;
  readonly #counts: Record<Kind, number> = { create: 0, change: 0, delete: 0, leased: 0, newer: 0 };
  readonly #examples: { readonly kind: Kind; readonly text: string }[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  get writes(): number {
    return WRITES.reduce((sum, kind) => sum + this.#counts[kind], 0);
  }

  add(kind: Kind, key: Uint8Array, now: Uint8Array | undefined, past: Uint8Array | undefined): void {
    if ((this.#counts[kind] += 1) > this.#limit) return;
    const values = [now, past].filter((value) => value !== undefined);
    this.#examples.push({ kind, text: `${printableJson(showBytes(key))}  ${excerpts(values).join(" -> ")}` });
  }

  *lines(): Generator<string> {
    const counts = this.#counts;
    for (const kind of [...WRITES, "leased" as const].filter((each) => counts[each] > 0)) {
      const shown = this.#examples.filter((example) => example.kind === kind);
      yield HEADINGS[kind](count(counts[kind], "key"));
      for (const { text } of shown) yield `  ${SIGNS[kind]} ${text}`;
      if (counts[kind] > shown.length) yield `  and ${counts[kind] - shown.length} more (see --limit)`;
    }
    if (counts.newer > 0) yield `It leaves ${count(counts.newer, "key")} alone that somebody wrote since.`;
  }
}

/** Shortens a key's two values for the preview. Long values often begin alike, so it shows where they first differ. */
function excerpts(values: readonly Uint8Array[]): string[] {
  const texts = values.map((value) => Buffer.from(value).toString());
  const [first = "", second = ""] = texts;
  let alike = 0;
  while (alike < first.length && first[alike] === second[alike]) alike += 1;
  const start = alike < SHOWN_CHARACTERS - CONTEXT_CHARACTERS ? 0 : alike - CONTEXT_CHARACTERS;
  return values.map((value, index) => {
    const [text = "", size] = [texts[index], count(value.length, "byte")];
    if (!isUtf8(value)) return `(${size})`;
    const shown = text.slice(start, start + SHOWN_CHARACTERS);
    return shown === text ? printableJson(text) : `${printableJson(shown)} (part of ${size})`;
  });
}
