import { hash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** The name of everything below `directory`, with a hash for each file. */
export function contentsOf(directory: string): Record<string, string> {
  const describe = (path: string): string => (statSync(path).isFile() ? hash("sha1", readFileSync(path)) : "directory");
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return Object.fromEntries(names.map((name) => [name, describe(join(directory, name))]));
}
