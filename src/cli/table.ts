import stringWidth from "string-width";
import { printable } from "../base/text/printable.ts";

/** Formats columns as wide as their longest cell, separated by two spaces. */
export function formatTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [head, ...rows].map((row) => row.map(printable));
  const widths = head.map((_, column) =>
    all.reduce((width, row) => Math.max(width, stringWidth(row[column] ?? "")), 0),
  );
  const lines = all.map((row) =>
    row
      .map((cell, column) => cell + " ".repeat(Math.max(0, (widths[column] ?? 0) - stringWidth(cell))))
      .join("  ")
      .trimEnd(),
  );
  return `${lines.join("\n")}\n`;
}
