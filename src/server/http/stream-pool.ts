import { busyAtLimit } from "../../base/limit-errors.ts";
import { LIMITS } from "../../base/limits.ts";
import { Shares } from "../../base/fair-shares.ts";
import { type AdmittedClient, needsNoShare } from "../gate/access-control.ts";

const SIZES = { eventStreams: LIMITS.eventStreams.value, httpWatches: LIMITS.httpWatches.value };

/** The open streams of one route. A single timer sends the heartbeats for all of them. */
export class StreamPool<Stream extends { heartbeat(): void }> {
  readonly #limit: keyof typeof SIZES;
  readonly #streams = new Set<Stream>();
  readonly #shares = new Shares();
  readonly #heartbeat: NodeJS.Timeout;

  constructor(limit: keyof typeof SIZES, heartbeatMs: number) {
    this.#limit = limit;
    this.#heartbeat = setInterval(() => this.#streams.forEach((stream) => stream.heartbeat()), heartbeatMs).unref();
  }

  /**
   * Creates a stream and adds it to the pool. Throws `SYNOD_ERR_BUSY` if the client has used up its share of streams.
   */
  open<S extends Stream>(client: AdmittedClient, create: (onEnd: () => void) => S): S {
    const { flow } = client;
    if (!needsNoShare(client) && !this.#shares.admits(flow, SIZES[this.#limit])) throw busyAtLimit(this.#limit);
    // `onEnd` becomes null if the stream ends during `create`. Such a stream is not added to the pool.
    let onEnd: (() => void) | null = () => (onEnd = null);
    const stream = create(() => onEnd?.());
    if (onEnd === null) return stream;
    onEnd = () => this.#streams.delete(stream) && this.#shares.add(flow, -1);
    this.#streams.add(stream);
    this.#shares.add(flow, 1);
    return stream;
  }

  close(end: (stream: Stream) => void): void {
    clearInterval(this.#heartbeat);
    for (const stream of this.#streams) end(stream);
  }
}
