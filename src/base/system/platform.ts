import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SynodError } from "../errors/synod-error.ts";
import { PACKAGE_ROOT } from "./package-root.ts";

/**
 * The error message for starting a member on Windows. Without a sync of the data directory, a power failure could undo
 * acknowledged writes.
 */
export const NO_MEMBERS = "Members do not run on Windows itself, because Node.js cannot sync a directory there.";

/** Throws `SYNOD_ERR_BAD_REQUEST` on Windows, with `reason` and what to do instead. */
export function refuseWindows(reason: string): void {
  if (process.platform !== "win32") return;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    `${reason} Run this in WSL 2 (\`wsl --install\`) or in a Linux container.`,
  );
}

/** Whether this Node.js version is supported. `range` names the oldest release of each major; later majors pass too. */
function isSupported(version: string, range: string): boolean {
  const numbersOf = (release: string) => release.match(/\d+/g)?.map(Number) as [major: number, minor: number];
  const [major, minor] = numbersOf(version);
  const oldest = range.split("||").map(numbersOf);
  return oldest.some((first) => major === first[0] && minor >= first[1]) || oldest.every((first) => major > first[0]);
}

/** Throws `SYNOD_ERR_BAD_REQUEST` if this runtime or this system cannot run a member. `caller` names the function. */
export function requireMemberPlatform(caller: string): void {
  const range: string = JSON.parse(readFileSync(join(PACKAGE_ROOT, "package.json"), "utf8")).engines.node;
  const other = ["Bun", "Deno"].find((runtime) => runtime in globalThis);
  if (other !== undefined || !isSupported(process.version, range))
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${caller} needs Node.js ${range}, and this is ${other ?? process.version}. Only the client runs here.`,
    );
  refuseWindows(NO_MEMBERS);
}
