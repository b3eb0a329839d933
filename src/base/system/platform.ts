import { SynodError } from "../errors/synod-error.ts";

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

/** Throws `SYNOD_ERR_BAD_REQUEST` if this runtime or this system cannot run a member. `caller` names the function. */
export function requireMemberPlatform(caller: string): void {
  const other = ["Bun", "Deno"].find((runtime) => runtime in globalThis);
  if (other !== undefined)
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${caller} needs Node.js, and this is ${other}. Only the client runs here.`,
    );
  refuseWindows(NO_MEMBERS);
}
