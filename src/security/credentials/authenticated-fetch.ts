import { type IncomingMessage, request } from "node:http";
import { connected, dialError } from "../../net/dialer.ts";
import type { Route } from "../../net/route.ts";
import type { KeyRing } from "../cluster-key/key-ring.ts";
import { type AnyCredentials, defaultCredentials } from "./credentials.ts";
import type { Dialed } from "./dial.ts";

export interface FetchOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly signal?: AbortSignal;
}

/**
 * The part of a `Response` that synod reads. We avoid that class, because Node.js takes longer to load it than to
 * start.
 */
export interface Fetched {
  readonly status: number;
  readonly headers: Pick<Headers, "get">;
  readonly body: AsyncIterable<Uint8Array> | Iterable<Uint8Array> | null;
}

/** The global `fetch` has this type too. */
export type Fetch = (url: string, options: FetchOptions) => Promise<Fetched>;

type Open = (url: URL, signal: AbortSignal) => Promise<Dialed>;

/** The redirect statuses that mean that the request was not executed, so it is safe to send it again. */
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 307, 308]);
const SEE_OTHER = 303;
const MAX_REDIRECTS = 20;
/**
 * The timeout for connecting, as in the global `fetch`. If it expires first, the caller learns that its request was
 * never sent.
 */
const CONNECT_MS = 10_000;

/**
 * A `fetch` that opens a connection for each request, and sends nothing before the server is verified. It follows no
 * redirects. For `handshakeMs`, see `dial`.
 *
 * We cannot use the global `fetch`, because it accepts no CA and obeys NODE_USE_ENV_PROXY. A proxy can reach neither
 * this machine nor the network of the cluster.
 */
export function fetchWith(
  way: AnyCredentials | { readonly route: Route } = { route: {} },
  handshakeMs?: number,
): Fetch {
  return fetchOver(async (url, signal) => {
    if (typeof way === "object" && "route" in way) return openRoute(url, way.route, signal);
    // Load `dial` here, so that a short command without credentials does not wait for `node:crypto` and `node:tls`.
    return (await import("./dial.ts")).dial(url, way, signal, handshakeMs);
  });
}

/** A `fetch` that gets the connection for each request from `open`. */
export function fetchOver(open: Open): Fetch {
  return async (url, { signal = new AbortController().signal, ...options }) =>
    fetched(await requestOver(open, new URL(url), options, signal), signal);
}

/** A `fetch` without credentials. Unlike `fetchWith`, it follows redirects, because it has no secret to leak. */
export const fetchWithoutCredentials: Fetch = async (first, { signal = new AbortController().signal, ...options }) => {
  let url = new URL(first);
  for (let left = MAX_REDIRECTS; ; left--) {
    const response = await requestOver((to) => openRoute(to, {}, signal), url, options, signal);
    const { statusCode = 0, headers } = response;
    const isRedirect = REDIRECTS.has(statusCode) || (statusCode === SEE_OTHER && (options.method ?? "GET") === "GET");
    if (!isRedirect || headers.location === undefined || left === 0) return fetched(response, signal);
    response.destroy();
    url = new URL(headers.location, url);
    if (!/^https?:$/.test(url.protocol)) throw failure(new Error(`a redirect to ${url.protocol}`), signal);
  }
};

/** A `fetch` that uses these cluster keys, or else the default credentials, or else no credentials. */
export function defaultFetch(keys?: KeyRing | null): Fetch {
  const credentials = defaultCredentials(keys);
  return credentials === undefined ? fetchWithoutCredentials : fetchWith(credentials);
}

export async function readBody({ body }: Fetched): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of body ?? []) parts.push(part);
  return Buffer.concat(parts);
}

function fetched(response: IncomingMessage, signal: AbortSignal): Fetched {
  const headers = { get: (name: string) => response.headers[name.toLowerCase()]?.toString() ?? null };
  return { status: response.statusCode as number, headers, body: partsOf(response, signal) };
}

async function* partsOf(response: IncomingMessage, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch (error) {
    throw failure(error, signal);
  }
}

/** Like `dial`, it rejects with the signal's reason, or with a `SynodError` that means that nothing was sent. */
async function openRoute(url: URL, route: Route, signal: AbortSignal): Promise<Dialed> {
  const late = AbortSignal.timeout(CONNECT_MS);
  const socket = await connected(url, route, AbortSignal.any([signal, late])).catch((error: Error) => {
    signal.throwIfAborted();
    const cause = late.aborted ? new Error(`no connection within ${CONNECT_MS} ms`) : error;
    if (route.tls) throw dialError(new URL(url.href.replace(/^http:/, "https:")), cause, signal);
    // Attach the original error, so that a caller can tell when an https URL failed for lack of credentials.
    throw Object.assign(dialError(url, cause, signal) as Error, { cause });
  });
  return { socket, headers: {} };
}

async function requestOver(open: Open, url: URL, init: FetchOptions, signal: AbortSignal): Promise<IncomingMessage> {
  const { method, body } = init;
  const length = body === undefined ? {} : { "content-length": Buffer.byteLength(body) };
  const { socket, headers } = await open(url, signal);
  try {
    return await new Promise<IncomingMessage>((resolve, reject) => {
      const options = {
        method,
        path: url.pathname + url.search,
        headers: { host: url.host, ...length, ...headers, ...init.headers },
        createConnection: () => socket,
        signal,
      };
      // Reject on "close" too: after status 101, Node.js closes the request without a response, and ignores an abort.
      const closed = (): void => reject(new Error("the connection was closed"));
      request(options, resolve).on("error", reject).on("close", closed).end(body);
    });
  } catch (error) {
    socket.destroy();
    throw failure(error, signal);
  }
}

/** The error that the global `fetch` would throw. */
function failure(cause: unknown, signal: AbortSignal): unknown {
  return signal.aborted ? signal.reason : new TypeError("fetch failed", { cause });
}
