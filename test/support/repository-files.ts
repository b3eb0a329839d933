import { readdirSync, readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { ROOT } from "../harness/paths.ts";

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const IGNORED = [".git", ...read(".gitignore").trim().split("\n")];

function filesIn(directory: string): string[] {
  return readdirSync(join(ROOT, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (IGNORED.some((pattern) => matchesGlob(pattern.startsWith("/") ? `/${path}` : entry.name, pattern))) return [];
    if (entry.isDirectory()) return filesIn(path);
    return entry.isFile() ? [path] : [];
  });
}

/** The text files that .gitignore does not name. This does not ask Git, because a ZIP of the sources has no repository. */
export const REPOSITORY_FILES: readonly { readonly path: string; readonly text: string }[] = filesIn("")
  .map((path) => ({ path, text: read(path) }))
  .filter(({ text }) => !text.includes("\0"));

/** Each match of a global `pattern` as `path:match`, like `git grep -o`. */
export function grep(pattern: RegExp): string[] {
  return REPOSITORY_FILES.flatMap(({ path, text }) => (text.match(pattern) ?? []).map((match) => `${path}:${match}`));
}
