import { type IncomingMessage, request } from "node:http";
import { connected, dialError, type Route } from "../../net/dialer.ts";
import type { KeyRing } from "../cluster-key/key-ring.ts";
import { type AnyCredentials, defaultCredentials } from "./credentials.ts";
import { dial, type Dialed } from "./dial.ts";

export interface FetchOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array<ArrayBuffer>;
  readonly signal?: AbortSignal;
}

/** As much of a `Response` as synod reads. Node.js takes longer to load that class than to start. */
export interface Fetched {
  readonly status: number;
  readonly headers: Pick<Headers, "get">;
  readonly body: AsyncIterable<Uint8Array> | Iterable<Uint8Array> | null;
}

/** The global `fetch` has this type too. */
export type Fetch = (url: string, options: FetchOptions) => Promise<Fetched>;

type FullFetch = (url: string, init?: RequestInit) => Promise<Response>;
type Open = (url: URL, signal: AbortSignal) => Promise<Dialed>;
type Send = (url: URL, options: FetchOptions, signal: AbortSignal) => Promise<IncomingMessage>;

/** These say that the request was not executed. */
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 307, 308]);
const SEE_OTHER = 303;
const MAX_REDIRECTS = 20;
const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 205, 304]);
/** The same limit as in the global `fetch`. A caller that waits longer learns that its request was never sent. */
const CONNECT_MS = 10_000;

/** A `fetch` with these keys, or else with the default credentials, if there are any. */
export function defaultFetch(keys?: KeyRing | null): FullFetch {
  const credentials = defaultCredentials(keys);
  return credentials === undefined ? fetchWithoutCredentials : fetchWith(credentials);
}

/**
 * Follows redirects, and never uses a proxy, which can reach neither this machine nor the network of the cluster. The
 * global `fetch` would obey NODE_USE_ENV_PROXY, and it cannot trust an intermediate CA without its root.
 */
export const fetchWithoutCredentials: FullFetch = asResponse(followRedirects);

/**
 * A `fetch` that uses credentials, needed because the global one does not accept a CA. It opens a connection for each
 * request and follows no redirects. A body must be a string or bytes. For `handshakeMs`, see `dial`.
 */
export function fetchWith(credentials: AnyCredentials, handshakeMs?: number): FullFetch {
  const open: Open = (url, signal) => dial(url, credentials, signal, handshakeMs);
  return asResponse((...call) => requestOver(open, ...call));
}

/** Like `fetchWith`, and the credentials are optional. It does not load `Response`. */
export function directFetch(credentials: AnyCredentials | undefined): Fetch {
  return fetchOver(credentials === undefined ? openDirectly : (url, signal) => dial(url, credentials, signal));
}

/** Like `defaultFetch()`, for commands that must start fast. */
export const quickFetch: Fetch = (url, options) => {
  const credentials = defaultCredentials();
  return (credentials === undefined ? asFetched(followRedirects) : directFetch(credentials))(url, options);
};

export async function readBody({ body }: Fetched): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of body ?? []) parts.push(part);
  return Buffer.concat(parts);
}

/** HTTP calls that need no other credentials than their route has. They send nothing before the server is checked. */
export function routedFetch(route: Route): Fetch {
  return fetchOver(async (url, signal) => {
    const socket = await connected(url, route, signal).catch((error: Error) => {
      throw dialError(route.tls ? new URL(url.href.replace(/^http:/, "https:")) : url, error, signal);
    });
    return { socket, headers: {} };
  });
}

/** Sends each request over a new connection from `open`. */
function fetchOver(open: Open): Fetch {
  return asFetched((...call) => requestOver(open, ...call));
}

function asFetched(send: Send): Fetch {
  return async (url, options) => {
    const { signal = new AbortController().signal } = options;
    const response = await send(new URL(url), options, signal);
    const headers = { get: (name: string) => response.headers[name.toLowerCase()]?.toString() ?? null };
    return { status: response.statusCode as number, headers, body: partsOf(response, signal) };
  };
}

async function* partsOf(response: IncomingMessage, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch (error) {
    throw failure(error, signal);
  }
}

function asResponse(send: Send): FullFetch {
  return async (url, init = {}) => {
    const signal = init.signal ?? new AbortController().signal;
    const headers = Object.fromEntries(new Headers(init.headers));
    const options = { ...init, body: init.body ?? undefined, headers } as FetchOptions;
    return toResponse(await send(new URL(url), options, signal), signal);
  };
}

async function followRedirects(url: URL, options: FetchOptions, signal: AbortSignal): Promise<IncomingMessage> {
  for (let left = MAX_REDIRECTS; ; left--) {
    const response = await requestOver(openDirectly, url, options, signal);
    const { statusCode = 0, headers } = response;
    const isRedirect = REDIRECTS.has(statusCode) || (statusCode === SEE_OTHER && (options.method ?? "GET") === "GET");
    if (!isRedirect || headers.location === undefined || left === 0) return response;
    response.destroy();
    url = new URL(headers.location, url);
    if (!/^https?:$/.test(url.protocol)) throw failure(new Error(`a redirect to ${url.protocol}`), signal);
  }
}

async function openDirectly(url: URL, signal: AbortSignal): Promise<Dialed> {
  const late = AbortSignal.timeout(CONNECT_MS);
  const socket = await connected(url, {}, AbortSignal.any([signal, late])).catch((cause: unknown) => {
    if (late.aborted) throw dialError(url, new Error(`no connection within ${CONNECT_MS} ms`), signal);
    throw failure(cause, signal);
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
      // After the answer 101, Node.js closes the request without a response, and no abort has an effect anymore.
      const closed = (): void => reject(new Error("the connection was closed"));
      request(options, resolve).on("error", reject).on("close", closed).end(body);
    });
  } catch (error) {
    socket.destroy();
    throw failure(error, signal);
  }
}

function toResponse(response: IncomingMessage, signal: AbortSignal): Response {
  const status = response.statusCode as number;
  const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
  if (!WITHOUT_BODY.has(status)) return new Response(bodyOf(response, signal), { status, headers });
  response.resume();
  return new Response(null, { status, headers });
}

function bodyOf(response: IncomingMessage, signal: AbortSignal): ReadableStream<Uint8Array> {
  const parts = partsOf(response, signal);
  return new ReadableStream({
    pull: async (body) => {
      const part = await parts.next();
      if (part.done === true) body.close();
      else body.enqueue(part.value);
    },
    cancel: () => void response.destroy(),
  });
}

/** The error that the global `fetch` would throw. */
function failure(cause: unknown, signal: AbortSignal): unknown {
  return signal.aborted ? signal.reason : new TypeError("fetch failed", { cause });
}
