import type { LogRead } from "../../../paxos/interface.ts";
import type { ValueBytes } from "../../../paxos/messages.ts";
import type { Context } from "../context.ts";
import type { Slot } from "../../../paxos/ids.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";

type Needs = Pick<Context, "parts" | "core" | "applier" | "status" | "step">;

/** Reads entries for archivers, and for peers that are further behind than the log in memory reaches. */
export class LogServer {
  readonly #context: Needs;
  readonly #failed: (error: unknown) => void;
  readonly #running = new Set<string>();

  constructor(context: Needs, failed: (error: unknown) => void) {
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
      if (!this.#context.status.has("stopping")) report();
    };
    void this.#context.parts.storage.readValues(request.fromSlot, throughSlot, maxBytes).then(
      (values) => end(() => this.#answer(read, values)),
      (error: unknown) => end(() => this.#failed(error)),
    );
  }

  /** Reads applied entries from memory or the disk: at least one, unless a snapshot has replaced the first. */
  async read(from: Slot, through: Slot, maxBytes: number): Promise<readonly ValueBytes[]> {
    const { core, applier, parts } = this.#context;
    const { log } = core;
    const last = Math.min(through, applier.slot);
    if (from > log.truncatedThrough) return log.slice(from, last, maxBytes).map(({ value }) => value);
    if (!log.isOnlyOnDisk(from)) return [];
    try {
      return await parts.storage.readValues(from, Math.min(last, log.truncatedThrough) as Slot, maxBytes);
    } catch (error) {
      if (!this.#context.status.has("stopping")) this.#failed(error);
      throw new SynodError("SYNOD_ERR_DISK", "This member cannot read its WAL, and logs which file. Ask another one.");
    }
  }

  #answer(read: LogRead, values: readonly ValueBytes[]): void {
    this.#context.parts.observer.logRead?.(values.reduce((sum, value) => sum + value.length, 0));
    this.#context.step({ type: "logRead", read, values });
  }
}
