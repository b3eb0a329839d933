import { SynodError } from "../errors/synod-error.ts";

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` on Windows, where Node.js cannot sync a folder. Without that, a power failure could
 * undo writes that the member has acknowledged. Client commands do work on Windows.
 */
export function requireDurableFolders(): void {
  if (process.platform !== "win32") return;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    "Members do not run on Windows itself, because it cannot sync folders. " +
      "Run this command in WSL 2 (`wsl --install`) or in a Linux container. " +
      "All other commands work here, with --endpoint.",
  );
}

/** The release that the tests run, as in bin/synod.mjs. The client runs on older ones too. */
const OLDEST = "26.10";

function rankOf(version: string): number {
  const [major, minor] = version.split(".");
  return Number(major) * 1000 + Number(minor);
}

/** Throws `SYNOD_ERR_BAD_REQUEST` if this runtime or this system cannot run a member. `caller` names the function. */
export function requireMemberPlatform(caller: string): void {
  const other = ["Bun", "Deno"].find((runtime) => runtime in globalThis);
  if (other !== undefined || rankOf(process.versions.node) < rankOf(OLDEST))
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${caller} needs Node.js ${OLDEST} or newer, and this is ${other ?? process.version}. ` +
        "Only the client runs here.",
    );
  requireDurableFolders();
}
