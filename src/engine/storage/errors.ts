import { DecodeError } from "../../base/codec/byte-reader.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

/**
 * The error for stored bytes that are wrong in a way that no crash explains. The member that encounters it must fence
 * itself (rule 14, corrupt disk).
 */
export function corrupt(file: string, offset: number, why: string): SynodError {
  return new SynodError("SYNOD_ERR_CORRUPT", `${file} at byte ${offset}: ${why}`, { file, offset, why });
}

/** Runs `decode` and turns a `DecodeError` into `SYNOD_ERR_CORRUPT` for this file and offset. */
export function decodeOrCorrupt<T>(file: string, offset: number, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    if (error instanceof DecodeError) throw corrupt(file, offset, error.message);
    throw error;
  }
}

/** Adds `path` to an error that lacks it. Node.js names no file in the error of a read, a write or a sync. */
export function withPath<E>(error: E, path: string): E {
  if (error instanceof Error && !error.message.includes(path)) error.message += ` '${path}'`;
  return error;
}

/** Whether an operation failed because the disk is full or the user's quota is used up. */
export function isNoSpace(error: unknown): boolean {
  const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined;
  return code === "ENOSPC" || code === "EDQUOT";
}

/** ext4 and XFS report their own failed checks as EBADMSG (74) and EUCLEAN (117). Node has no names for them. */
const CORRUPTION_CODE =
  /^(SYNOD_ERR_CORRUPT|ENOENT|EIO|ENODATA|EILSEQ|EBADMSG|UNKNOWN|Unknown system error -(74|117))$/;

/** Whether a read failed because the data is wrong, gone or unreadable. A missing permission is not corruption. */
export function isCorruption(error: unknown): error is Error {
  return error instanceof Error && "code" in error && CORRUPTION_CODE.test(String(error.code));
}

/**
 * Repeats `read` while it reports corruption, because a disk may return wrong bytes once for an intact file (rule 14,
 * corrupt disk). `read` must check what it reads, and change nothing.
 */
export function reread<T>(read: () => Promise<T>, attempts = 3): Promise<T> {
  return read().catch((error: unknown) => {
    if (attempts === 1 || !isCorruption(error)) throw error;
    return reread(read, attempts - 1);
  });
}
