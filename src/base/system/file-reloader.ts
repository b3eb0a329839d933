import type { Cancel } from "../time/clock.ts";
import { systemClock } from "./system-clock.ts";

/**
 * How often the files are read again, and so the longest delay before a new key, certificate or access rule applies.
 */
const POLL_MS = 1_000;

/**
 * Calls `reload` every second, but never twice at once. It polls because Kubernetes replaces a mounted Secret by
 * swapping a link, which a watch of the file would miss.
 *
 * `reload` must leave the last good content in use when it fails. `onProblem` hears of a problem once while it lasts.
 */
export function reloadFiles(reload: () => Promise<unknown>, onProblem: (error: Error) => void): Cancel {
  let isReloading = false;
  let problem: string | null = null;
  const reloadOnce = async (): Promise<void> => {
    isReloading = true;
    try {
      await reload();
      problem = null;
    } catch (error) {
      if ((error as Error).message !== problem) onProblem(error as Error);
      problem = (error as Error).message;
    }
    isReloading = false;
  };
  return systemClock.every(POLL_MS, () => void (isReloading || reloadOnce()));
}
