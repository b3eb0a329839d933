import { setTimeout as pause } from "node:timers/promises";

const RETRY_MS = 100;
/** EMFILE: this process has too many open files. ENFILE: the whole system does. */
const SHORTAGES: ReadonlySet<string | undefined> = new Set(["EMFILE", "ENFILE"]);

/**
 * Calls `open` until there is a free file descriptor for it. A shortage says nothing about the disk, and passes when
 * connections close. So it must not fence a member. `waiting` is called once if there is a shortage.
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
