import { DecodeError } from "../base/codec/byte-reader.ts";
import { SynodError } from "../base/errors/synod-error.ts";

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

/** Whether an operation failed because the disk is full or the user's quota is used up. */
export function isNoSpace(error: unknown): boolean {
  const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined;
  return code === "ENOSPC" || code === "EDQUOT";
}
