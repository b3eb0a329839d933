import { type IncomingMessage, request } from "node:http";
import { connect } from "../../net/dialer.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { defaultCredentials } from "../../security/credentials/credentials.ts";
import { dial, type Dialed } from "../../security/credentials/dial.ts";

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
  const credentials = defaultCredentials(options.keys) ?? (options.url.startsWith("https:") ? {} : undefined);
  if (credentials === undefined) return follow(options, null);
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), options.idleMs ?? DIAL_MS);
  const signal = AbortSignal.any([options.signal, late.signal]);
  const dialed = await dial(new URL(options.url), credentials, signal).catch(() => null);
  clearTimeout(timer);
  if (dialed !== null) await follow(options, dialed);
}

function follow(
  { url, lastEventId, onOpen, onEvent, signal, idleMs, bytesPerMs }: FollowOptions,
  dialed: Dialed | null,
): Promise<void> {
  const connection = { protocol: "http:", createConnection: () => dialed?.socket ?? connect(new URL(url)) };
  return new Promise((ended) => {
    const headers = {
      ...dialed?.headers,
      accept: "text/event-stream",
      ...(lastEventId === undefined ? {} : { "last-event-id": lastEventId }),
    };
    const sent = request(url, { headers, ...connection, signal }, (response) => {
      if (response.statusCode !== 200) return void response.destroy();
      const parser = new EventStreamParser(onEvent);
      onOpen?.();
      response.on("data", (bytes: Buffer) => {
        try {
          parser.push(bytes);
        } catch {
          response.destroy();
        }
      });
      if (bytesPerMs !== undefined) throttle(response, bytesPerMs);
      response.on("error", () => {});
    });
    if (idleMs !== undefined) sent.setTimeout(idleMs, () => sent.destroy());
    sent
      .on("error", () => {})
      .on("close", ended)
      .end();
  });
}

function throttle(response: IncomingMessage, bytesPerMs: number): void {
  let bytes = 0;
  response.on("data", ({ length }: Buffer) => {
    bytes += length;
    if (bytes < BURST_BYTES) return;
    response.pause();
    setTimeout(() => response.resume(), bytes / bytesPerMs);
    bytes = 0;
  });
}
