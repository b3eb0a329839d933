import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { ROOT } from "../../tools/harness/paths.ts";

/** Name and text of every script in a folder of the repository. */
export function scriptsIn(folder: "docs/lessons" | "docs/missions" | "docs/scenarios"): [name: string, text: string][] {
  return readdirSync(join(ROOT, folder))
    .filter((file) => file.endsWith(".txt"))
    .toSorted()
    .map((file) => [basename(file, ".txt"), readFileSync(join(ROOT, folder, file), "utf8")]);
}
