import { SynodError } from "../base/errors/synod-error.ts";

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
