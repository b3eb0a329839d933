import { setTimeout as pause } from "node:timers/promises";
import { createParser } from "eventsource-parser";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { defaultCredentials } from "../../security/credentials/credentials.ts";
import { fetchWith } from "../../security/credentials/authenticated-fetch.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";

/** One server-sent event. */
export interface StreamEvent {
  /** Empty if the event has none. */
  readonly id: string;
  readonly type: string;
  readonly data: string;
}

/** Limit on the length of an event. synod's events are far shorter. */
const MAX_PENDING_CHARS = 128 * 1024;
/** With the rate limit `bytesPerMs`, `followStream` pauses each time it has read this many bytes. */
const BURST_BYTES = 64 * 1024;
/** The timeout for opening the connection, which takes three round trips and no disk sync. */
const DIAL_MS = 10_000;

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
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => over.abort());
  const idle = idleMs === undefined ? undefined : setTimeout(() => over.abort(), idleMs);
  cleanUp.adopt(idle, clearTimeout);
  const headers = { accept: "text/event-stream", ...(lastEventId !== undefined && { "last-event-id": lastEventId }) };
  try {
    const { status, body } = await fetchWith(defaultCredentials(keys), DIAL_MS)(url, { headers, signal: over.signal });
    if (status !== 200) return;
    onOpen?.();
    const decoder = new TextDecoder();
    const parser = createParser({
      maxBufferSize: MAX_PENDING_CHARS,
      onEvent: ({ id = "", event = "message", data }) => onEvent({ id, type: event, data }),
      onError(error) {
        // Only an oversized event ends the stream. The SSE standard says to ignore errors such as unknown fields.
        if (error.type === "max-buffer-size-exceeded") throw error;
      },
    });
    let burst = 0;
    for await (const bytes of body ?? []) {
      idle?.refresh();
      parser.feed(decoder.decode(bytes, { stream: true }));
      burst += bytes.length;
      if (bytesPerMs === undefined || burst < BURST_BYTES) continue;
      await pause(burst / bytesPerMs, null, { signal: over.signal });
      burst = 0;
    }
  } catch {
    // Ignore the error, because the caller reconnects regardless of what ended the stream.
  }
}
