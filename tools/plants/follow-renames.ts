import { globSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { findCode, nearestCode, tokenTexts } from "./find-code.ts";
import type { Patch } from "./plant.ts";

// `node tools/plants/follow-renames.ts`: adapts the patches after files moved or identifiers were renamed in
// `src`. Where a patch fits no place and the most similar code differs only in identifiers, it renames them in the
// patch, too. `patches.long.test.ts` shows the rest.

const SOURCES = join(import.meta.dirname, "../../src");
/** The fraction of tokens that must match for renames to be followed. */
const MIN_EQUAL = 0.75;
const IDENTIFIER = /^#?[A-Za-z_$][\w$]*$/;
/** A patch as it is written in the file of its planted bug. */
const PATCH = /\{\s*file: "[^"]+",\s*replace:(?:[^"'`}]|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`)*\}/g;

for (const name of readdirSync(import.meta.dirname).filter(
  (file) => file.endsWith(".ts") && !file.endsWith(".test.ts"),
)) {
  const path = join(import.meta.dirname, name);
  const before = readFileSync(path, "utf8");
  const after = before.replace(PATCH, (text) => adapt(text));
  if (after !== before) writeFileSync(path, after);
}

function adapt(text: string): string {
  // The text is an object literal of this repository. COMMAND is the one constant that patches use.
  const { file, replace } = new Function("COMMAND", `return (${text})`)("") as Patch;
  const found = findFile(file, replace);
  if (found === null) return text;
  const moved = text.replace(`"${file}"`, `"${found}"`);
  const source = readFileSync(join(SOURCES, found), "utf8");
  if (findCode(source, replace).length > 0) return moved;
  const renamed = renames(tokenTexts(replace), tokenTexts(nearestCode(source, replace)));
  if (renamed === null) return moved;
  process.stdout.write(`${found}: ${[...renamed].map((names) => names.join(" → ")).join(", ")}\n`);
  return moved.replace(/#?[A-Za-z_$][\w$]*/g, (word) => renamed.get(word) ?? word);
}

/** The new path of a file that was moved or renamed: the only one with its name, or else the only one with the code. */
function findFile(file: string, replace: string): string | null {
  const all = globSync("**/*.ts", { cwd: SOURCES });
  if (all.includes(file)) return file;
  const sameName = all.filter((other) => basename(other) === basename(file));
  const found =
    sameName.length > 0
      ? sameName
      : all.filter((other) => findCode(readFileSync(join(SOURCES, other), "utf8"), replace).length === 1);
  return found.length === 1 ? (found[0] ?? null) : null;
}

/** Old and new names. Null if the two differ in more than names, or in so many that it is probably different code. */
function renames(before: readonly string[], after: readonly string[]): Map<string, string> | null {
  if (before.filter((token, index) => token === after[index]).length < before.length * MIN_EQUAL) return null;
  const names = new Map<string, string>();
  for (const [index, old] of before.entries()) {
    const now = after[index] ?? "";
    if (old === now) continue;
    if (!IDENTIFIER.test(old) || !IDENTIFIER.test(now) || (names.get(old) ?? now) !== now) return null;
    names.set(old, now);
  }
  return names;
}
