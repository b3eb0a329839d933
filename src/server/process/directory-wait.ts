import { SynodError } from "../../base/errors/synod-error.ts";

export interface DirectoryWait {
  /** How long to wait for the directory while another process holds it, in milliseconds. 0 does not wait. */
  readonly forMs: number;
  nowMs(): number;
  pause(ms: number): Promise<void>;
  /** Called when the wait begins and every ten seconds, with the time waited. */
  waiting(waitedMs: number): void;
  /** Cancels the wait. */
  readonly signal?: AbortSignal;
}

/** How often to try the lock again, and how often to log the wait. The caller sets the deadline. */
const RETRY_MS = 200;
const REPORT_MS = 10_000;

/**
 * Opens a directory, and waits while another process holds its lock. After a forced deletion of a pod, its old process
 * may still run for a while.
 *
 * Throws `SYNOD_ERR_DIRECTORY_LOCKED` after the timeout, `SYNOD_ERR_STOPPING` when `signal` is aborted, and every other
 * error of `open`.
 */
export async function openWhenFree<T>(open: () => Promise<T>, wait: DirectoryWait): Promise<T> {
  const startedMs = wait.nowMs();
  for (let reportedMs = -Infinity; ; await wait.pause(RETRY_MS)) {
    if (wait.signal?.aborted === true) throw new SynodError("SYNOD_ERR_STOPPING");
    try {
      return await open();
    } catch (error) {
      const waitedMs = wait.nowMs() - startedMs;
      const locked = error instanceof SynodError && error.code === "SYNOD_ERR_DIRECTORY_LOCKED";
      if (!locked || waitedMs >= wait.forMs) throw error;
      if (waitedMs - reportedMs < REPORT_MS) continue;
      wait.waiting(waitedMs);
      reportedMs = waitedMs;
    }
  }
}
