import { setTimeout as pause } from "node:timers/promises";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { defaultCredentials } from "../../security/credentials/credentials.ts";
import { fetchWith } from "../../security/credentials/fetch-with.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";

/** One server-sent event. */
export interface StreamEvent {
  readonly id: string;
  readonly type: string;
  readonly data: string;
}

/** Limit on the length of an event. synod's events are far shorter. */
const MAX_PENDING_CHARS = 128 * 1024;
/** A reader with a limited rate pauses after this many bytes. */
const BURST_BYTES = 64 * 1024;
/** For opening the connection: three round trips and no sync. */
const DIAL_MS = 10_000;

/** Parses a stream of server-sent events, however its bytes are split (WHATWG HTML, section 9.2.6). */
export class EventStreamParser {
  readonly #onEvent: (event: StreamEvent) => void;
  readonly #decoder = new TextDecoder();
  #pending = "";
  #id = "";
  #type = "";
  #data = "";

  constructor(onEvent: (event: StreamEvent) => void) {
    this.#onEvent = onEvent;
  }

  /** Throws `SYNOD_ERR_BAD_REQUEST` if an event is too long. */
  push(bytes: Uint8Array): void {
    this.#pending += this.#decoder.decode(bytes, { stream: true });
    for (;;) {
      const end = /\r\n|\n|\r(?!$)/.exec(this.#pending);
      if (end === null) break;
      const line = this.#pending.slice(0, end.index);
      this.#pending = this.#pending.slice(end.index + end[0].length);
      this.#takeLine(line);
    }
    if (this.#pending.length + this.#data.length > MAX_PENDING_CHARS) {
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", "The event stream contains an event that is too long.");
    }
  }

  #takeLine(line: string): void {
    if (line === "") return this.#dispatch();
    const colon = line.indexOf(":");
    if (colon === 0) return;
    const field = colon < 0 ? line : line.slice(0, colon);
    const value = colon < 0 ? "" : line.slice(colon + 1).replace(/^ /, "");
    if (field === "data") this.#data += `${value}\n`;
    else if (field === "event") this.#type = value;
    else if (field === "id" && !value.includes("\0")) this.#id = value;
  }

  #dispatch(): void {
    if (this.#data.length > 0) {
      this.#onEvent({ id: this.#id, type: this.#type === "" ? "message" : this.#type, data: this.#data.slice(0, -1) });
    }
    this.#type = "";
    this.#data = "";
  }
}

export interface FollowOptions {
  readonly url: string;
  /** The cluster keys. Without them, the default credentials apply. */
  readonly keys?: KeyRing | null | undefined;
  /** Start with the stored events after this one. */
  readonly lastEventId?: string;
  readonly onOpen?: () => void;
  readonly onEvent: (event: StreamEvent) => void;
  readonly signal: AbortSignal;
  /** Close the connection after this long without any data, heartbeats included. Default: never. */
  readonly idleMs?: number;
  /** Read no faster than this. Default: no limit. */
  readonly bytesPerMs?: number;
}

/** Follows an event stream. Resolves when the connection ends for any reason, including `signal`. Never rejects. */
export async function followStream(options: FollowOptions): Promise<void> {
  const { url, keys, lastEventId, onOpen, onEvent, idleMs, bytesPerMs } = options;
  const over = new EitherSignal(options.signal);
  const idle = idleMs === undefined ? undefined : setTimeout(() => over.abort(), idleMs);
  const headers = { accept: "text/event-stream", ...(lastEventId !== undefined && { "last-event-id": lastEventId }) };
  try {
    const { status, body } = await fetchWith(defaultCredentials(keys), DIAL_MS)(url, { headers, signal: over.signal });
    if (status !== 200) return;
    onOpen?.();
    const parser = new EventStreamParser(onEvent);
    let burst = 0;
    for await (const bytes of body ?? []) {
      idle?.refresh();
      parser.push(bytes);
      burst += bytes.length;
      if (bytesPerMs === undefined || burst < BURST_BYTES) continue;
      await pause(burst / bytesPerMs, null, { signal: over.signal });
      burst = 0;
    }
  } catch {
    // The caller connects again, whatever has ended the stream.
  } finally {
    clearTimeout(idle);
    over.abort();
  }
}
