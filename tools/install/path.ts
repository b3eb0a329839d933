import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { TOOLS } from "./table.ts";

const DIRECTORY = process.env["SYNOD_TOOLS"] ?? join(homedir(), ".cache", "synod-tools");

/** The name has the version, so a new version in the table counts as not installed. */
export const toolDirectory = (program: string, version: string): string => join(DIRECTORY, `${program}-${version}`);

/** Holds only a link to the program. A package brings other programs too, which must not hide those of the user. */
export const linkDirectory = (program: string, version: string): string =>
  join(toolDirectory(program, version), "link");

const searchPath = (): string[] => (process.env["PATH"] ?? "").split(delimiter);

/** A PATH that finds what `npm run tools` installs, before any other version of it. */
export function pathWithTools(): string {
  const pinned = Object.entries(TOOLS).flatMap(([program, tool]) =>
    tool.from === "apt" ? [] : [linkDirectory(program, tool.version)],
  );
  // Debian has mkfs.ext4 in /usr/sbin, which is only on the PATH of root.
  return [...new Set([...pinned, ...searchPath(), "/usr/sbin"])].join(delimiter);
}

export function addToolsToPath(): void {
  process.env["PATH"] = pathWithTools();
}

/** Finds a program on PATH. Returns null if it is not installed. */
export function findTool(program: string): string | null {
  const paths = searchPath().map((directory) => join(directory, program));
  return paths.find((path) => existsSync(path)) ?? null;
}
