import { isUtf8 } from "node:buffer";
import { type StructuredPatchHunk as Hunk, structuredPatch } from "diff";
import { reveal } from "../../base/text/byte-text.ts";
import { count, showBytes } from "../../base/text/printable.ts";
import { type Edit, isSameValue } from "./plan.ts";

/** If more lines of a value have changed, its diff replaces the whole value. Diffing time is quadratic in this. */
const MAX_EDITS = 500;

/** The two header lines of an edit's diff, and its other lines. Invisible characters but the tab are escaped. */
export function unifiedDiff({ key, before, after, leftMs, ttlMs }: Edit): Record<"head" | "body", string> {
  const nameOf = (side: string, value: unknown, ms: number | undefined): string =>
    value === undefined ? "/dev/null" : `${side}/${reveal(showBytes(key))}${ms ? `\tTTL ${ms / 1_000} s` : ""}`;
  const lines = isSameValue(before, after) ? [] : linesOf(before ?? Buffer.of(), after ?? Buffer.of());
  return {
    head: `--- ${nameOf("a", before, leftMs)}\n+++ ${nameOf("b", after, ttlMs)}\n`,
    body: lines.map((line) => `${line.replace(/[^\t]+/g, reveal)}\n`).join(""),
  };
}

function linesOf(before: Uint8Array, after: Uint8Array): string[] {
  if ([before, after].some((value) => !isUtf8(value) || value.includes(0)))
    return [`Binary values differ: ${before.length} → ${count(after.length, "byte")}`];
  const [old, now] = [Buffer.from(before).toString(), Buffer.from(after).toString()];
  const patch = structuredPatch("", "", old, now, "", "", { context: 3, maxEditLength: MAX_EDITS });
  const span = (start: number, length: number): string => `${length === 0 ? start - 1 : start},${length}`;
  return (patch?.hunks ?? [replacement(old, now)]).flatMap(({ oldStart, oldLines, newStart, newLines, lines }) =>
    [`@@ -${span(oldStart, oldLines)} +${span(newStart, newLines)} @@`].concat(lines),
  );
}

function replacement(old: string, now: string): Hunk {
  const [removed, added] = [structuredPatch("", "", old, "").hunks[0], structuredPatch("", "", "", now).hunks[0]];
  const lines = (removed?.lines ?? []).concat(added?.lines ?? []);
  return { oldStart: 1, oldLines: removed?.oldLines ?? 0, newStart: 1, newLines: added?.newLines ?? 0, lines };
}
