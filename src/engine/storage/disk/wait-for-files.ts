import { setTimeout as pause } from "node:timers/promises";

/** The pause after an attempt has failed, so slow attempts never overlap. */
const RETRY_MS = 100;
/** EMFILE: this process has too many open files. ENFILE: the whole system does. */
const SHORTAGES: ReadonlySet<string | undefined> = new Set(["EMFILE", "ENFILE"]);

/**
 * Retries `open` until a file descriptor is available. Running out of descriptors is not a disk fault and clears up as
 * connections close, so it must not fence a member. `waiting` is called once if `open` has to be retried.
 */
export async function whenFilesAreFree<T>(open: () => Promise<T>, waiting: (error: Error) => void): Promise<T> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await open();
    } catch (error) {
      if (!(error instanceof Error) || !SHORTAGES.has((error as NodeJS.ErrnoException).code)) throw error;
      if (isFirst) waiting(error);
    }
    await pause(RETRY_MS);
  }
}
