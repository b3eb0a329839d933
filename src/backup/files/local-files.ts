import { open } from "node:fs/promises";
import { SynodError } from "../../base/errors/synod-error.ts";
import { privateMode } from "../../engine/storage/disk/private-mode.ts";
import { isNoSpace } from "../../engine/storage/errors.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";

/** Sync after this many bytes, because one large sync at the end would stall the WAL of a member on the same disk. */
const SYNC_BYTES = 1024 * 1024;

/** Writes a new file durably. Throws `SYNOD_ERR_NO_SPACE`, `SYNOD_ERR_DISK`, and any error from `parts`. */
export function writeParts(path: string, parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
  return writing(path, async () => {
    const file = await open(path, "wx", await privateMode("file", path));
    try {
      let unsynced = 0;
      for await (const part of parts) {
        await file.writeFile(part);
        unsynced += part.length;
        if (unsynced < SYNC_BYTES) continue;
        await file.datasync();
        unsynced = 0;
      }
      await file.datasync();
    } finally {
      await file.close();
    }
  });
}

/** Turns file system errors into `SYNOD_ERR_NO_SPACE` or `SYNOD_ERR_DISK`, with the path. */
export async function writing<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    const code = isNoSpace(error) ? "SYNOD_ERR_NO_SPACE" : "SYNOD_ERR_DISK";
    const denied = ["EROFS", "EACCES", "EPERM"].includes(error.code ?? "");
    const cure = denied ? ". Choose a directory that this user can write to." : "";
    throw new SynodError(code, `Cannot write ${path}: ${error.message}${cure}`, { denied });
  }
}

/**
 * Appends `advice` to an error of `writing` about a denied write. That error says to choose a writable directory, but a
 * container may have none.
 */
export function orAdvise(advice: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof SynodError && error.details?.["denied"] === true)) throw error;
    throw new SynodError(error.code, `${error.message}\n${advice}`);
  };
}

/** Turns file system errors into `SYNOD_ERR_BAD_REQUEST`, with the path. */
export async function reading<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    const missing = error.code === "ENOENT";
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read ${path}: ${error.message}`, { missing });
  }
}

function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && !(error instanceof SynodError) && "code" in error;
}

/** For commands that also run on Windows, where Node.js cannot sync a directory. */
class ClientFileSystem extends NodeFileSystem {
  override async syncDirectory(path: string): Promise<void> {
    if (process.platform !== "win32") await super.syncDirectory(path);
  }
}

export const clientFiles = new ClientFileSystem();
