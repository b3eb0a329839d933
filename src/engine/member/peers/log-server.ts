import type { LogRead } from "../../../paxos/interface.ts";
import type { ValueBytes } from "../../../paxos/messages.ts";
import type { Context } from "../context.ts";

/** Reads entries from the log on disk, for peers that are further behind than the log in memory reaches. */
export class LogServer {
  readonly #context: Context;
  readonly #failed: (error: unknown) => void;
  readonly #running = new Set<string>();

  constructor(context: Context, failed: (error: unknown) => void) {
    this.#context = context;
    this.#failed = failed;
  }

  /**
   * Starts a read, unless one is running for the same peer and the same type of request (rule 26, bounded work). A peer
   * that gets no response tries again after a timeout.
   */
  serve(read: LogRead): void {
    const { peer, request, throughSlot, maxBytes } = read;
    const key = `${peer} ${request.type}`;
    if (this.#running.has(key)) return;
    this.#running.add(key);
    const end = (report: () => void): void => {
      this.#running.delete(key);
      if (!this.#context.stopped) report();
    };
    void this.#context.parts.storage.readValues(request.fromSlot, throughSlot, maxBytes).then(
      (values) => end(() => this.#answer(read, values)),
      (error: unknown) => end(() => this.#failed(error)),
    );
  }

  #answer(read: LogRead, values: readonly ValueBytes[]): void {
    this.#context.parts.observer.logRead?.(values.reduce((sum, value) => sum + value.length, 0));
    this.#context.step({ type: "logRead", read, values });
  }
}
