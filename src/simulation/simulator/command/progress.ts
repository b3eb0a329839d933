import type { Tally } from "./tally.ts";

/** How often to update the progress bar on a terminal, and how often to print a line on other outputs. */
const BAR_MS = 500;
const LINE_MS = 10_000;

export interface ProgressOptions {
  readonly isTerminal: boolean;
  /** Milliseconds since the search started. */
  readonly nowMs: () => number;
  /** Fraction of the work that is done, from 0 to 1. */
  readonly part: (tally: Tally) => number;
  readonly write: (text: string) => void;
}

/**
 * Shows the progress of a search. On a terminal it updates one line in place; otherwise it periodically prints a new
 * line.
 */
export class Progress {
  readonly #options: ProgressOptions;
  #shownMs = 0;
  #barShown = false;

  constructor(options: ProgressOptions) {
    this.#options = options;
  }

  /** Call this often. Most calls print nothing. */
  show(tally: Tally): void {
    const { isTerminal, nowMs, part, write } = this.#options;
    const now = nowMs();
    if (now - this.#shownMs < (isTerminal ? BAR_MS : LINE_MS)) return;
    this.#shownMs = now;
    this.#barShown = isTerminal;
    const line = tally.progress(part(tally), now);
    write(isTerminal ? `\r${line}   ` : `${line}\n`);
  }

  /** Ends the updating line, so that further output starts on its own line. */
  end(): void {
    if (this.#barShown) this.#options.write("\n");
  }
}
