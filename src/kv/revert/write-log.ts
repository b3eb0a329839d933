import { count, printable, showBytes } from "../../base/text/printable.ts";
import { timeText } from "../../base/text/times.ts";
import { diffRows, formatsOf, type Row, valueRows } from "../../base/text/value-lines.ts";
import { byteStringOf } from "../../store/key.ts";
import { type Change, type KeyRecord, NO_LEASE, type Stamp } from "../../store/records.ts";

/** How much of a write is shown: its first keys, until they have this many bytes, and the first lines of each. */
const SHOWN = { keys: 5, bytes: 256 * 1024, lines: 12 };
/**
 * `readOmitted` requests about `atOnce` bytes at a time, and adds `each` for every change, to limit the number of
 * requests too. With far more, the member would answer `SYNOD_ERR_BUSY`.
 */
const READ_BYTES = { atOnce: 4 * 1024 * 1024, each: 4 * 1024 };

/** One revision, described for people. */
export interface LoggedWrite {
  readonly revision: number;
  /** A score for how much this write deleted or overwrote. Only keys that a revert can put back count. */
  readonly harm: number;
  readonly text: string;
}

/** A selection of the writes to a range, oldest first, and the total number of writes. */
export interface Writes {
  readonly total: number;
  readonly shown: readonly LoggedWrite[];
}

type Effect = "deleted" | "changed" | "created";

interface ShownChange {
  readonly key: Uint8Array;
  readonly effect: Effect;
  /** The values as byte strings. Null if the key did not exist, or that version is compacted. */
  before: string | null;
  after: string | null;
  /** The size of both values if they are still to be read, or else 0. */
  readonly omittedBytes: number;
}

interface Summary extends Stamp {
  readonly revision: number;
  readonly counts: Record<Effect, number>;
  readonly changes: ShownChange[];
  harm: number;
  bytes: number;
}

/** The last `limit` writes, and the `limit` that did most harm, so that a busy writer cannot hide a large delete. */
export function selectWrites<T extends Pick<LoggedWrite, "harm">>(all: readonly T[], limit: number): T[] {
  const worst = new Set(all.toSorted((a, b) => a.harm - b.harm).slice(-limit));
  return all.filter((each, index) => worst.has(each) || index >= all.length - limit);
}

/** Takes changes in the order of their revisions, and keeps the writes that `selectWrites` chooses. */
export class WriteLog {
  total = 0;
  readonly #limit: number;
  readonly #isPartial: boolean;
  #kept: Summary[] = [];

  /** `isPartial` says that the caller may add only some of each revision's changes. */
  constructor(limit: number, isPartial = false) {
    this.#limit = limit;
    this.#isPartial = isPartial;
  }

  /** Records a change. It copies the key and the values that it keeps. */
  add({ key, revision, record, previous, deletion, omittedBytes = 0 }: Change): void {
    if (this.#kept.at(-1)?.revision !== revision) this.#begin(revision, record ?? deletion ?? {});
    const write = this.#kept.at(-1) as Summary;
    const effect = record === null ? "deleted" : record.version === 1 ? "created" : "changed";
    write.counts[effect] += 1;
    if (((record ?? previous)?.lease ?? NO_LEASE) === NO_LEASE)
      write.harm += { deleted: 2, changed: 1, created: 0 }[effect];
    if (write.changes.length === SHOWN.keys || write.bytes > SHOWN.bytes) return;
    const valueOf = (version: KeyRecord | null): string | null => version && byteStringOf(version.value);
    write.changes.push({
      key: Uint8Array.from(key),
      effect,
      before: valueOf(previous),
      after: valueOf(record),
      omittedBytes,
    });
    write.bytes += omittedBytes + (previous?.value.length ?? 0) + (record?.value.length ?? 0);
  }

  #begin(revision: number, { timeMs, author }: Stamp): void {
    if (this.#kept.length > 4 * this.#limit) this.#kept = selectWrites(this.#kept, this.#limit);
    const counts = { deleted: 0, changed: 0, created: 0 };
    this.#kept.push({ revision, timeMs, author, counts, changes: [], harm: 0, bytes: 0 });
    this.total += 1;
  }

  /** Reads the omitted values of the writes that are shown. Call it after the last `add`. */
  async readOmitted(read: (key: Uint8Array, revision: number) => Promise<Uint8Array>): Promise<void> {
    const fill = async (change: ShownChange, side: "before" | "after", revision: number): Promise<void> => {
      if (change[side] !== null) change[side] = byteStringOf(await read(change.key, revision));
    };
    let [reads, bytes] = [[] as Promise<void>[], 0];
    for (const { revision, changes } of selectWrites(this.#kept, this.#limit))
      for (const change of changes.filter(({ omittedBytes }) => omittedBytes > 0)) {
        reads.push(fill(change, "before", revision - 1), fill(change, "after", revision));
        if ((bytes += change.omittedBytes + READ_BYTES.each) < READ_BYTES.atOnce) continue;
        await Promise.all(reads);
        [reads, bytes] = [[], 0];
      }
    await Promise.all(reads);
  }

  finish(): Writes {
    const described = (write: Summary): LoggedWrite => ({
      revision: write.revision,
      harm: write.harm,
      text: textOf(write, this.#isPartial),
    });
    return { total: this.total, shown: selectWrites(this.#kept, this.#limit).map(described) };
  }
}

function textOf({ revision, timeMs, author = "unknown", counts, changes }: Summary, isPartial: boolean): string {
  const all = counts.deleted + counts.changed + counts.created;
  const sums = Object.entries(counts).flatMap(([effect, keys]) => (keys === 0 ? [] : `${keys} ${effect}`));
  const body = changes.flatMap((change) => [
    `${change.effect} ${showBytes(change.key)}`,
    ...linesOf(change).map((line) => `  ${line}`),
  ]);
  const more = count(all - changes.length, "more key");
  if (all > changes.length) body.push(isPartial ? `and at least ${more}` : `and ${more}; in all ${sums.join(", ")}`);
  const head = [
    `revision ${revision}`,
    `Author: ${author}`,
    `Time:   ${timeMs === undefined ? "unknown" : timeText(timeMs)}`,
  ];
  return [...head, "", ...body.map((line) => `    ${line}`), ""].map(printable).join("\n");
}

function linesOf({ effect, before, after }: ShownChange): string[] {
  const values = [before, after].filter((value) => value !== null);
  const formats = values.map((value) => formatsOf(value)[0]);
  if (formats.includes("hex")) return [`(${values.map(({ length }) => length).join(" → ")} bytes, not text)`];
  if (before === null || after === null) {
    const rows = valueRows(before ?? after ?? "", "text");
    const lines = firstLines(rows.map((row) => ({ ...row, label: row.label && (after === null ? "-" : "+") })));
    return effect === "changed" ? ["(the value before is compacted)", ...lines] : lines;
  }
  if (before === after) return ["(the same value)"];
  const asJson = formats.includes("text") ? [] : diffRows(before, after, "json");
  const rows = asJson?.length === 0 ? diffRows(before, after, "text") : asJson;
  return rows === null ? [`(${before.length} → ${after.length} bytes, too different to compare)`] : firstLines(rows);
}

/** Shortens a diff to its first rows of each kind, so that many removed rows do not hide the added ones. */
function firstLines(rows: readonly Row[]): string[] {
  const shown = new Set(
    [...Map.groupBy(rows, ({ kind }) => kind).values()].flatMap((all) => all.slice(0, SHOWN.lines)),
  );
  const lines = rows.filter((row) => shown.has(row)).map(({ label, text }) => `${label || " "} ${text}`);
  return rows.length > shown.size ? [...lines, `(${count(rows.length - shown.size, "more line")})`] : lines;
}
