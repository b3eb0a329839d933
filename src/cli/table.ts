import { createRequire } from "node:module";
import { printable } from "../base/text/printable.ts";

type Row = readonly string[];

const require = createRequire(import.meta.url);

/**
 * The width of a cell on a terminal. The package `string-width` takes longer to load than Node.js to start, so it is
 * loaded only for a cell that is not printable ASCII.
 */
function stringWidth(cell: string): number {
  return /^[ -~]*$/.test(cell) ? cell.length : (require("string-width") as typeof import("string-width")).default(cell);
}

/** Formats columns as wide as their longest cell, separated by two spaces. */
export function formatTable(head: Row, rows: readonly Row[]): string {
  return tableInParts(head)(rows);
}

/** Like `formatTable`, for rows that arrive in parts. The first part has the head, and later ones can widen a column. */
export function tableInParts(head: Row): (rows: readonly Row[]) => string {
  const unprinted = [head];
  let widths = head.map(() => 0);
  return (rows) => {
    const all = [...unprinted.splice(0), ...rows].map((row) => row.map(printable));
    widths = widths.map((least, column) =>
      all.reduce((width, row) => Math.max(width, stringWidth(row[column] ?? "")), least),
    );
    const padded = (cell: string, column: number): string =>
      cell + " ".repeat(Math.max(0, (widths[column] ?? 0) - stringWidth(cell)));
    return all.map((row) => `${row.map(padded).join("  ").trimEnd()}\n`).join("");
  };
}
