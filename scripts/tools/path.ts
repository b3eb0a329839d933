import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { TOOLS } from "./table.ts";

const FOLDER = process.env["SYNOD_TOOLS"] ?? join(homedir(), ".cache", "synod-tools");

/** The name has the version, so a new version in the table counts as not installed. */
export const toolFolder = (program: string, version: string): string => join(FOLDER, `${program}-${version}`);

const searchPath = (): string[] => (process.env["PATH"] ?? "").split(delimiter);

/** Lets this process and its children find what `npm run tools` installs. The user's own programs come first. */
export function addToolsToPath(): void {
  const folders = Object.entries(TOOLS).flatMap(([program, tool]) =>
    tool.from === "apt" ? [] : [join(toolFolder(program, tool.version), "bin")],
  );
  // Debian has mkfs.ext4 in /usr/sbin, which is only on the PATH of root.
  process.env["PATH"] = [...new Set([...searchPath(), "/usr/sbin", ...folders])].join(delimiter);
}

/** Finds a program on PATH. Returns null if it is not installed. */
export function findTool(program: string): string | null {
  const paths = searchPath().map((folder) => join(folder, program));
  return paths.find((path) => existsSync(path)) ?? null;
}
