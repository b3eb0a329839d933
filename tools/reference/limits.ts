import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Limit, LIMIT_GROUPS } from "../../src/base/limits.ts";
import { ROOT } from "../programs.ts";

export const PAGE = join(ROOT, "docs/reference/limits.md");

/** The units in which a value may be shown, largest first. */
const UNITS: Record<Limit["unit"], readonly (readonly [number, string])[]> = {
  count: [[1, ""]],
  bytes: [
    [1024 * 1024, " MiB"],
    [1024, " KiB"],
    [1, " bytes"],
  ],
  milliseconds: [
    [86_400_000, " days"],
    [60_000, " min"],
    [1_000, " s"],
    [1, " ms"],
  ],
};

function cellsOf({ what, value, unit, beyond }: Limit): string[] {
  const [size, name] = UNITS[unit].find(([each]) => value % each === 0) as readonly [number, string];
  return [what, (value / size).toLocaleString("en-US") + name, beyond.endsWith(".") ? beyond : `\`${beyond}\``];
}

function tableOf(limits: readonly Limit[]): string {
  const head = ["What", "At most", "Beyond that"];
  const rows = limits.map(cellsOf);
  const widths = head.map((title, column) => Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)));
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] as number)).join(" | ")} |\n`;
  return [head, widths.map((width) => "-".repeat(width)), ...rows].map(line).join("");
}

/** The page, with a new table after the comment that names each group. */
export function withTables(page: string): string {
  return Object.entries(LIMIT_GROUPS).reduce((text, [group, limits]) => {
    const mark = `<!-- limits: ${group} -->\n\n`;
    if (!text.includes(mark)) throw new Error(`${PAGE} has no place for the group ${group}`);
    return text.replace(new RegExp(`${mark}(\\|.*\\n)*`), () => mark + tableOf(Object.values(limits)));
  }, page);
}

if (import.meta.main) writeFileSync(PAGE, withTables(readFileSync(PAGE, "utf8")));
