import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { ROOT } from "../harness/paths.ts";

/** Name and text of every script in a directory of the repository. */
export function scriptsIn(
  directory: "docs/lessons" | "docs/missions" | "docs/scenarios",
): [name: string, text: string][] {
  return readdirSync(join(ROOT, directory))
    .filter((file) => file.endsWith(".txt"))
    .toSorted()
    .map((file) => [basename(file, ".txt"), readFileSync(join(ROOT, directory, file), "utf8")]);
}
