import { structuredPatch } from "diff";
import { decode, hexOf, textOf } from "./text.ts";

export type Format = "text" | "json" | "hex";

/** One row on the screen. The further rows of a long line have no label. */
export interface Row {
  readonly label: string;
  readonly text: string;
  readonly kind: "same" | "added" | "removed" | "gap";
}

/** The most rows shown for a value, because browsers limit a list's height. The largest value fits in hex. */
export const MAX_ROWS = 100_000;
const HEX_BYTES = 16;
/** The deepest indentation of JSON. Without a limit, the spaces would grow with the square of the nesting depth. */
const MAX_INDENT = 20;
/** The limit on lines times edits in a diff, because its running time is proportional to that product. */
const MAX_DIFF_WORK = 20_000_000;
const MAX_EDITS = 2_000;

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
    ...lines.flatMap((line) =>
      wrap({
        label: line.charAt(0),
        text: line.slice(1),
        kind: line[0] === "+" ? "added" : line[0] === "-" ? "removed" : "same",
      }),
    ),
  ]);
}

/** Splits a long row into several, because a browser takes seconds to lay out a megabyte in one row. */
function wrap(row: Row): Row[] {
  return (row.text.match(/.{1,200}/gsu) ?? [""]).map((text, index) => ({
    ...row,
    text,
    label: index === 0 ? row.label : "",
  }));
}
