import type { ServerResponse } from "node:http";
import { CLUSTER_HEADER } from "../../api/other-cluster.ts";
import type { ChangeBatch, HistoryPosition, Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import type { Account } from "../../net/memory-accounting/accounting.ts";
import { chargedWatch } from "./charged-watch.ts";
import type { Service } from "../../api/service.ts";
import type { HistoryReader } from "../../store/transactions/step-records.ts";
import { currentText, encodeBatch, errorText, progressText, putsText, type WatchStyle } from "./watch-documents.ts";
import { written } from "./written.ts";

/** The watch pauses while more than this many bytes are unsent. */
const MAX_UNSENT_BYTES = 64 * 1024;

export type WatchStreamOptions = WatchRequest & WatchStyle;

/** A response that stays open to tell of a change, or of the turn of a lock's waiter. */
export type OpenWatch = Pick<WatchStream, "heartbeat" | "ended">;

/** One response to `GET /v1/watch`. Its last document has the code of the error that ended the watch. */
export class WatchStream implements WatchReader {
  readonly #response: ServerResponse;
  readonly #options: WatchStreamOptions;
  readonly #watch: Watch;
  #next: HistoryPosition;
  /** Whether something was written since the last heartbeat. */
  #isActive = true;
  /** Whether the current keys are still being sent. The changes wait in the history meanwhile. */
  #isListing = false;

  /** Throws a `SynodError`, and writes nothing, if the member refuses the watch. `onEnd` is called once. */
  constructor(
    response: ServerResponse,
    account: Account,
    service: Service,
    options: WatchStreamOptions,
    onEnd: () => void,
  ) {
    this.#response = response;
    this.#options = options;
    this.#watch = chargedWatch(account, service, options, this);
    this.#next = this.#watch.from;
    response.on("drain", () => this.#watch.resume());
    response.once("close", () => {
      this.#watch.close();
      onEnd();
    });
  }

  /**
   * Sends the headers, and a first document with the watch's start position. If `history` is given, the stream begins
   * with the current keys, which are read from it.
   */
  begin(history?: HistoryReader): void {
    const type = this.#options.format === "lines" ? "application/x-ndjson" : "text/event-stream";
    this.#response.writeHead(200, {
      "content-type": `${type}; charset=utf-8`,
      "cache-control": "no-store",
      "x-accel-buffering": "no",
      ...(this.#options.cluster !== null && { [CLUSTER_HEADER]: this.#options.cluster }),
    });
    if (history === undefined) this.#response.write(progressText(this.#next, this.#options));
    else this.#list(history).catch((error: SynodError) => this.ended(error));
  }

  /** Sends the keys as they are just before the watch's start. It reads each page once the client has taken the last. */
  async #list(history: HistoryReader): Promise<void> {
    this.#isListing = true;
    const { start, end } = this.#options;
    const revision = this.#next.revision - 1;
    for await (const { parts, more } of history.chunks({ start, end, revision, limit: 0 }, putsText)) {
      if (this.#response.writableEnded) return;
      const page = Buffer.from(currentText(revision, parts.splice(0).join(""), more, this.#options));
      if (!(await written(this.#response, page))) return;
    }
    this.#isListing = false;
    this.#watch.resume();
  }

  take(batch: ChangeBatch): boolean {
    if (this.#isListing || this.#response.writableEnded || this.#response.writableLength > MAX_UNSENT_BYTES)
      return false;
    this.#next = batch.next;
    if (batch.changes.length === 0) return true;
    this.#isActive = true;
    const documents = encodeBatch(batch, this.#options);
    this.#response.write(documents);
    return true;
  }

  ended(error: SynodError): void {
    if (!this.#response.writableEnded) this.#response.end(errorText(error.toBody(), this.#options.format));
  }

  /** After an idle interval, reports the store's revision. This also shows that the connection works. */
  heartbeat(): void {
    const isQuiet = !this.#isActive && !this.#isListing && this.#response.writableLength === 0;
    if (isQuiet && !this.#response.writableEnded) this.#response.write(progressText(this.#next, this.#options));
    this.#isActive = false;
  }
}
