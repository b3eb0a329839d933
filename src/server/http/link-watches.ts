import { busyAtLimit } from "../../base/limit-errors.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { MAX_WATCHES } from "../../api/client-protocol.ts";
import { badRequest } from "../../base/input/checks.ts";
import { type WatchOptions, writeChanges } from "../../api/watch-messages.ts";
import type { ChangeBatch, HistoryPosition, Watch } from "../../store/watch-types.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import type { Account } from "../../net/memory-accounting/accounting.ts";
import type { TaskQueue } from "../../net/scheduler/task-queue.ts";
import { chargedWatch } from "./charged-watch.ts";
import type { Service } from "../../api/service.ts";

/** The part of a `ClientLink` that its watches use. */
export interface WatchOutput {
  /** Whether the send buffer is full. The link calls `resume` once it has drained. */
  isFull(): boolean;
  begun(id: number, from: HistoryPosition): void;
  /** Sends the same changes to some watches. The bytes are shared with other connections. */
  changes(ids: readonly number[], changes: Uint8Array): void;
  ended(id: number, error: SynodError): void;
  /** Arranges a call of `flush`. */
  schedule(): void;
}

/** The watches of one client connection. Those that get the same changes at the same time share one message. */
export class LinkWatches {
  readonly #account: Account;
  readonly #service: Service;
  readonly #output: WatchOutput;
  readonly #taskQueue: TaskQueue;
  readonly #open = new Map<number, Watch>();
  /** The next message, and the watches that get it. */
  #changes: Uint8Array | null = null;
  #ids: number[] = [];
  /** The watches that wait for the send buffer to drain, the longest-waiting first. */
  readonly #paused = new Set<number>();
  #isResuming = false;
  #isClosing = false;

  constructor(account: Account, service: Service, output: WatchOutput, taskQueue: TaskQueue) {
    this.#taskQueue = taskQueue;
    this.#account = account;
    this.#service = service;
    this.#output = output;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Opens a watch under the id that the client chose. Throws a `SynodError` if it is refused at once. */
  open(id: number, options: WatchOptions): void {
    if (this.#open.has(id)) throw badRequest("Another watch on this connection has the same id.");
    if (this.#open.size >= MAX_WATCHES) throw busyAtLimit("linkWatches");
    // Keep `options` out of the callbacks below, because its keys would keep the whole WebSocket message in memory.
    const { previous } = options;
    const watch = chargedWatch(this.#account, this.#service, options, {
      take: (batch) => this.#take(id, batch, previous),
      ended: (error) => this.#ended(id, error),
    });
    this.#open.set(id, watch);
    this.#output.begun(id, watch.from);
  }

  /** Returns false if there is no such watch: the member may have just ended it. */
  close(id: number): boolean {
    // Send the pending changes first, because some may be for the watch that is closing.
    this.flush();
    this.#open.get(id)?.close();
    this.#paused.delete(id);
    return this.#open.delete(id);
  }

  /** Ends all watches, which can take several turns. If `error` is given, it is sent to the client. */
  closeAll(error: SynodError | null): void {
    this.#isClosing = true;
    this.#taskQueue.each(this.#open.keys(), (id) => {
      this.close(id);
      if (error !== null) this.#ended(id, error);
    });
  }

  /** Flushes the changes that were held back so that more watches could share them. */
  flush(): void {
    const changes = this.#changes;
    if (changes === null) return;
    const ids = this.#ids;
    this.#changes = null;
    this.#ids = [];
    this.#output.changes(ids, changes);
  }

  /** Continues the watches that had to wait. */
  resume(): void {
    if (this.#paused.size === 0 || this.#isResuming) return;
    this.#isResuming = true;
    const ids = this.#paused.values();
    this.#taskQueue.repeat(() => {
      const id = this.#output.isFull() ? undefined : ids.next().value;
      if (id === undefined) return (this.#isResuming = false);
      this.#paused.delete(id);
      this.#open.get(id)?.resume();
      return true;
    });
  }

  #take(id: number, batch: ChangeBatch, withPrevious: boolean): boolean {
    if (this.#isClosing) return false;
    if (this.#output.isFull()) {
      this.#paused.add(id);
      return false;
    }
    const changes = encode(batch, withPrevious);
    if (this.#changes !== changes) this.flush();
    this.#changes = changes;
    this.#ids.push(id);
    this.#output.schedule();
    return true;
  }

  #ended(id: number, error: SynodError): void {
    this.#open.delete(id);
    this.#paused.delete(id);
    this.flush();
    this.#output.ended(id, error);
  }
}

const encodings = { full: new WeakMap<ChangeBatch, Uint8Array>(), short: new WeakMap<ChangeBatch, Uint8Array>() };

/** Encodes each batch once for all connections. */
function encode(batch: ChangeBatch, withPrevious: boolean): Uint8Array {
  const known = withPrevious ? encodings.full : encodings.short;
  return known.getOrInsertComputed(batch, () => {
    const writer = new ByteWriter();
    writeChanges(writer, batch, withPrevious);
    return writer.take();
  });
}
