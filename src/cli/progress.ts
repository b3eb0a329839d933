import type { Narrator, Report } from "../base/text/progress.ts";

/** How often the progress is updated on a terminal. */
const TERMINAL_MS = 1_000;
/** How often the progress is printed to a file or pipe, which keeps every line. */
const LOG_MS = 10_000;
const CLEAR_LINE = "\u001B[K";

interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/**
 * Runs `work`, and shows its progress. Quick work prints nothing. A terminal gets one line, which is erased at the end.
 */
export async function withProgress<T>(
  title: string,
  work: (report: Report) => T | Promise<T>,
  output: Output = process.stderr,
): Promise<T> {
  const startMs = performance.now();
  const everyMs = output.isTTY === true ? TERMINAL_MS : LOG_MS;
  let shownMs = startMs;
  let state: string | null = "";
  const clear = (): void => {
    if (output.isTTY === true && shownMs > startMs) output.write(CLEAR_LINE);
  };
  const show = (): void => {
    if (state === null) return;
    shownMs = performance.now();
    timer.refresh();
    const line = `synod: ${title}${state && `: ${state}`} (${Math.round((shownMs - startMs) / 1_000)} s)`;
    output.write(output.isTTY === true ? `${CLEAR_LINE}${line.slice(0, (output.columns || 80) - 1)}\r` : `${line}\n`);
  };
  using cleanUp = new DisposableStack();
  cleanUp.defer(clear);
  const timer = cleanUp.adopt(setInterval(show, everyMs).unref(), clearInterval);
  return await work((next) => {
    state = next;
    if (next === null) clear();
    // Also print progress here, because synchronous work keeps the interval timer from firing.
    if (performance.now() - shownMs >= everyMs) show();
  });
}

export const narrator: Narrator = {
  progress: withProgress,
  say: (line) => void process.stdout.write(`${line}\n`),
  warn: (line) => void process.stderr.write(`Warning: ${line}\n`),
};
