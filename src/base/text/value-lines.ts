import { structuredPatch } from "diff";
import { decode, hexOf, textOf } from "./byte-text.ts";

export type Format = "text" | "json" | "hex";

/** One row on the screen. The further rows of a long line have no label. */
export interface Row {
  readonly label: string;
  readonly text: string;
  readonly kind: "same" | "added" | "removed" | "gap";
  /** The start and the end of the part of `text` in which a changed line differs from its counterpart. */
  readonly mark?: readonly [number, number] | undefined;
}

/** The most rows shown for a value, because browsers limit a list's height. The largest value fits in hex. */
export const MAX_ROWS = 100_000;
const HEX_BYTES = 16;
/** The deepest indentation of JSON. Without a limit, the spaces would grow with the square of the nesting depth. */
const MAX_INDENT = 20;
/** The limit on lines times edits in a diff, because its running time is proportional to that product. */
const MAX_DIFF_WORK = 20_000_000;
const MAX_EDITS = 2_000;
/** How many characters a changed line keeps on each side of its changed part, so that this part is in sight. */
const CONTEXT = 30;

/** The formats that fit a value, the best one first. */
export function formatsOf(bytes: string): readonly [Format, ...Format[]] {
  const text = decode(bytes);
  if (text === null || text.includes("\0")) return ["hex", "text"];
  try {
    JSON.parse(text);
    return ["json", "text", "hex"];
  } catch {
    return ["text", "hex"];
  }
}

/** Formats a value as lines. A result of more than `MAX_ROWS` lines has been truncated. */
function linesOf(bytes: string, format: Format): string[] {
  if (format === "hex") return (bytes.match(new RegExp(`.{1,${HEX_BYTES}}`, "gs")) ?? []).map(hexLine);
  return format === "json" && formatsOf(bytes).includes("json")
    ? indent(textOf(bytes))
    : textOf(bytes).split("\n", MAX_ROWS + 1);
}

function hexLine(bytes: string): string {
  return `${Array.from(bytes, hexOf)
    .join(" ")
    .padEnd(3 * HEX_BYTES)} ${bytes.replace(/[^ -~]/g, ".")}`;
}

/** Changes only the spaces of valid JSON. `JSON.stringify` would round large numbers, and drop repeated fields. */
function indent(json: string): string[] {
  const lines: string[] = [];
  let [line, depth] = ["", 0];
  const breakLine = (change: number): void => {
    lines.push(line);
    line = "  ".repeat(Math.min((depth += change), MAX_INDENT));
  };
  for (const [token] of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[\w.+-]+|\S/g)) {
    if (token === "}" || token === "]") breakLine(-1);
    line += token === ":" ? ": " : token;
    if (token === "{" || token === "[") breakLine(1);
    if (token === ",") breakLine(0);
    if (lines.length > MAX_ROWS) return lines;
  }
  return [...lines, line];
}

export function valueRows(bytes: string, format: Format): Row[] {
  const labelOf = (index: number): string =>
    format === "hex" ? (index * HEX_BYTES).toString(16).padStart(6, "0") : String(index + 1);
  return linesOf(bytes, format).flatMap((text, index) => wrap({ label: labelOf(index), text, kind: "same" }));
}

/** The changed lines with their neighbours. Null if the values are too long or too different to compare. */
export function diffRows(before: string, after: string, format: Format): Row[] | null {
  const [old, now] = [linesOf(before, format), linesOf(after, format)];
  if (Math.max(old.length, now.length) > MAX_ROWS) return null;
  const maxEditLength = Math.min(MAX_EDITS, Math.ceil(MAX_DIFF_WORK / (old.length + now.length)));
  const patch = structuredPatch("", "", `${old.join("\n")}\n`, `${now.join("\n")}\n`, "", "", { maxEditLength });
  if (patch === undefined) return null;
  return patch.hunks.flatMap(({ newStart, lines }): Row[] => [
    ...(newStart > 1 ? [{ label: "⋯", text: `line ${newStart}`, kind: "gap" } as const] : []),
    ...markChanges(
      lines.map((line) => ({
        label: line.charAt(0),
        text: line.slice(1),
        kind: line[0] === "+" ? "added" : line[0] === "-" ? "removed" : "same",
      })),
      format === "hex" ? Infinity : CONTEXT,
    ).flatMap(wrap),
  ]);
}

/** Pairs each run of removed rows with the added rows after it, and marks where the two of a pair differ. */
function markChanges(rows: Row[], context: number): Row[] {
  const signs = rows.map(({ label }) => label).join("");
  for (const { index, 1: removed = "", 2: added = "" } of signs.matchAll(/(-+)(\+*)/g)) {
    for (let at = index; at < index + Math.min(removed.length, added.length); at++) {
      const [old, now] = [rows[at] as Row, rows[at + removed.length] as Row];
      [rows[at], rows[at + removed.length]] = [marked(old, now, context), marked(now, old, context)];
    }
  }
  return rows;
}

function marked(row: Row, other: Row, context: number): Row {
  const [own, theirs] = [[...row.text], [...other.text]];
  const common = Math.min(own.length, theirs.length);
  let [head, tail] = [0, 0];
  while (head < common && own[head] === theirs[head]) head += 1;
  while (head + tail < common && own.at(-1 - tail) === theirs.at(-1 - tail)) tail += 1;
  const end = own.length - tail;
  const before = (head > context ? "…" : "") + own.slice(Math.max(0, head - context), head).join("");
  const changed = own.slice(head, end).join("");
  const after = own.slice(end, end + context).join("") + (tail > context ? "…" : "");
  return { ...row, text: before + changed + after, mark: [before.length, before.length + changed.length] };
}

/** Splits a long row into several, because a browser takes seconds to lay out a megabyte in one row. */
function wrap({ mark, ...row }: Row): Row[] {
  return Array.from(row.text.matchAll(/.{1,200}|^$/gsu), ({ 0: text, index }) => ({
    ...row,
    text,
    label: index === 0 ? row.label : "",
    ...(mark && { mark: [Math.max(0, mark[0] - index), Math.max(0, mark[1] - index)] as const }),
  }));
}
