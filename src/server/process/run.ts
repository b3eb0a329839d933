import { write } from "node:fs";
import { SynodError } from "../../base/errors/synod-error.ts";
import { ignoredSignals } from "../../base/system/nohup.ts";

/** How long `killProcess` allows for its last line. It cannot await that write, because the write may hang. */
const KILL_DELAY_MS = 100;

/** A node that runs in this process. */
export interface RunningNode {
  readonly url: string;
  /** Resolves when the process must exit and be started again. Absent if that never happens. */
  readonly restart?: Promise<RestartCause>;
  /** Resolves when the process should exit for good. */
  readonly removed?: Promise<void>;
  stop(): Promise<void>;
  /** How long a graceful stop may take before the process is killed, in milliseconds. */
  stopTimeoutMs(): number;
}

/** The exit codes that ask the process manager for a restart: EX_IOERR and EX_TEMPFAIL of sysexits.h. */
export const RESTART_EXIT_CODES = { disk: 74, reset: 75 } as const;
export type RestartCause = keyof typeof RESTART_EXIT_CODES;
/**
 * Tells the process manager that the disk has failed. The process prints this line before it stops, because the failed
 * disk can make the stop hang, and a killed process has no exit code.
 */
export const DISK_FAILED_LINE = '{"synod":"diskFailed"}\n';
/** The pauses between starts, where synod itself restarts a member. */
export const RESTART_BACK_OFF = { firstMs: 250, mostMs: 10_000 };

export interface NodeProcessOptions {
  readonly name: string;
  /**
   * Also stop when standard input closes. The process manager holds the other end, which closes no matter how the
   * manager dies.
   */
  readonly stopWithParent: boolean;
}

/**
 * Runs one node in this process: starts it, prints the line with its URL that the process manager waits for, and stops
 * it on SIGTERM, SIGINT or SIGHUP. Those also abort the signal given to `start`, with their name as the reason.
 *
 * Exit codes: 0 stopped, 1 could not start, 74 and 75 must be started again. A node that does not stop in time is
 * killed.
 */
export async function runNodeProcess(
  start: (signal: AbortSignal) => Promise<RunningNode>,
  options: NodeProcessOptions,
): Promise<void> {
  const stopping = new AbortController();
  const started = start(stopping.signal);
  const stopWith = (exitCode: number, signal?: NodeJS.Signals): void => {
    if (stopping.signal.aborted) return;
    stopping.abort(signal);
    // Stop the node once it has started. Ignore a failed start here, because the `catch` below handles it.
    void started.then(
      (node) => exitAfter(node, exitCode),
      () => {},
    );
  };
  const stop = (): void => stopWith(0);
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const)
    if (!ignoredSignals.has(signal)) process.on(signal, () => stopWith(0, signal));
  // A closed stdout or stderr must not kill the process, especially not before it has shut down gracefully.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  if (options.stopWithParent) {
    process.stdin.on("end", stop).on("error", stop).resume();
  }
  try {
    const node = await started;
    // Do not use process.stdout: it blocks while nothing reads from it.
    write(1, listeningLine(options.name, node.url), () => {});
    void node.removed?.then(stop);
    void node.restart?.then((cause) => {
      if (cause === "disk") write(1, DISK_FAILED_LINE, () => {});
      stopWith(RESTART_EXIT_CODES[cause]);
    });
  } catch (error) {
    // Stop reading standard input, so that the process exits by itself once the caller has handled the error.
    if (options.stopWithParent) process.stdin.pause();
    if (stopping.signal.aborted && error instanceof SynodError && error.code === "SYNOD_ERR_STOPPING") return;
    throw error;
  }
}

async function exitAfter(node: RunningNode, exitCode: number): Promise<void> {
  const timeoutMs = node.stopTimeoutMs();
  const timer = setTimeout(
    () => killProcess(`The node did not stop within ${timeoutMs} ms. Killing its process.`),
    timeoutMs,
  );
  try {
    await node.stop();
    clearTimeout(timer);
    process.exit(exitCode);
  } catch (error) {
    killProcess(error instanceof SynodError ? `${error.code}: ${error.message}` : String(error));
  }
}

/**
 * Kills the process without waiting for its threads: one may hang in a write or a sync, and a normal exit would wait
 * for it. The reason is written by another thread, because that write may hang too.
 */
function killProcess(why: string): void {
  write(2, `${why}\n`, () => {});
  setTimeout(() => process.kill(process.pid, "SIGKILL"), KILL_DELAY_MS);
}

/** The line that a node process prints when it listens. It is JSON, like the log. */
export function listeningLine(name: string, url: string): string {
  return `${JSON.stringify({ synod: "listening", memberName: name, url })}\n`;
}

/** The URL in a line made by `listeningLine`; null for any other line. */
export function parseListeningLine(line: string): string | null {
  if (!line.startsWith('{"synod":"listening"')) return null;
  try {
    const value = JSON.parse(line) as { url?: unknown };
    return typeof value.url === "string" ? value.url : null;
  } catch {
    return null;
  }
}
