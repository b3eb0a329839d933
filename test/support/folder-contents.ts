import { hash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** The name of everything below `folder`, with a hash for each file. */
export function contentsOf(folder: string): Record<string, string> {
  const describe = (path: string): string => (statSync(path).isFile() ? hash("sha1", readFileSync(path)) : "folder");
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
  return Object.fromEntries(names.map((name) => [name, describe(join(folder, name))]));
}
