import type { LogRead } from "../../paxos/interface.ts";
import type { ValueBytes } from "../../paxos/messages.ts";
import type { Storage } from "../../storage/interface.ts";

export interface LogServerDeps {
  answer(read: LogRead, values: readonly ValueBytes[]): void;
  failed(error: unknown): void;
}

/** Reads entries from the log on disk, for peers that are further behind than the log in memory reaches. */
export class LogServer {
  readonly #storage: Pick<Storage, "readValues">;
  readonly #deps: LogServerDeps;
  readonly #running = new Set<string>();
  #stopped = false;

  constructor(storage: Pick<Storage, "readValues">, deps: LogServerDeps) {
    this.#storage = storage;
    this.#deps = deps;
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
      if (!this.#stopped) report();
    };
    void this.#storage.readValues(request.fromSlot, throughSlot, maxBytes).then(
      (values) => end(() => this.#deps.answer(read, values)),
      (error: unknown) => end(() => this.#deps.failed(error)),
    );
  }

  /** Discards the results of running reads. */
  stop(): void {
    this.#stopped = true;
  }
}
