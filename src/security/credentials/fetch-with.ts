import { type IncomingMessage, request } from "node:http";
import type { KeyRing } from "../cluster-key/key-ring.ts";
import { type AnyCredentials, defaultCredentials } from "./credentials.ts";
import { dial, type Dialed, dialWithoutCredentials } from "./dial.ts";

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 205, 304]);

/** A `fetch` with these keys, or else with the default credentials, if there are any. */
export function defaultFetch(keys?: KeyRing | null): Fetch {
  const credentials = defaultCredentials(keys);
  return credentials === undefined ? fetchWithoutCredentials : fetchWith(credentials);
}

/**
 * The global `fetch`, with its proxies and redirects. But that one cannot trust an intermediate CA without its root. It
 * then fails in the handshake, so the request can go over a direct connection instead.
 */
export async function fetchWithoutCredentials(target: string, init: RequestInit): Promise<Response> {
  try {
    return await fetch(target, init);
  } catch (error) {
    const lacksRoot = (error as { cause?: { code?: string } } | null)?.cause?.code === "UNABLE_TO_GET_ISSUER_CERT";
    if (!lacksRoot || new URL(target).protocol !== "https:") throw error;
    const direct = fetchOver((url, signal) =>
      dialWithoutCredentials(url, signal).catch((cause: unknown) => Promise.reject(failure(cause, signal))),
    );
    return direct(target, init);
  }
}

/**
 * A `fetch` that uses credentials, needed because the global one does not accept a CA. It opens a connection for each
 * request and follows no redirects. A body must be a string or bytes. For `handshakeMs`, see `dial`.
 */
export function fetchWith(
  credentials: AnyCredentials,
  handshakeMs?: number,
): (url: string, init?: RequestInit) => Promise<Response> {
  return fetchOver((url, signal) => dial(url, credentials, signal, handshakeMs));
}

/** A `fetch` that sends each request over a new connection from `open`. */
export function fetchOver(
  open: (url: URL, signal: AbortSignal) => Promise<Dialed>,
): (url: string, init?: RequestInit) => Promise<Response> {
  return async (target, init = {}) => {
    const url = new URL(target);
    const signal = init.signal ?? new AbortController().signal;
    const body = (init.body ?? undefined) as string | Uint8Array | undefined;
    const given = Object.fromEntries(new Headers(init.headers));
    const length = body === undefined ? {} : { "content-length": Buffer.byteLength(body) };
    const { socket, headers } = await open(url, signal);
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const options = {
          method: init.method,
          path: url.pathname + url.search,
          headers: { host: url.host, ...length, ...headers, ...given },
          createConnection: () => socket,
          signal,
        };
        request(options, resolve).on("error", reject).end(body);
      });
      return toResponse(response, signal);
    } catch (error) {
      socket.destroy();
      throw failure(error, signal);
    }
  };
}

function toResponse(response: IncomingMessage, signal: AbortSignal): Response {
  const status = response.statusCode as number;
  const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
  if (!WITHOUT_BODY.has(status)) return new Response(bodyOf(response, signal), { status, headers });
  response.resume();
  return new Response(null, { status, headers });
}

function bodyOf(response: IncomingMessage, signal: AbortSignal): ReadableStream<Uint8Array> {
  const parts = response[Symbol.asyncIterator]();
  return new ReadableStream({
    pull: async (body) => {
      const part = await parts.next().catch((error: unknown) => Promise.reject(failure(error, signal)));
      if (part.done === true) body.close();
      else body.enqueue(part.value as Buffer);
    },
    cancel: () => void response.destroy(),
  });
}

/** The error that the global `fetch` would throw. */
function failure(cause: unknown, signal: AbortSignal): unknown {
  return signal.aborted ? signal.reason : new TypeError("fetch failed", { cause });
}
