import {
  HttpMethod,
  IsomorphicFetchHttpLibrary,
  KubeConfig,
  type KubernetesObject,
  RequestContext,
  type ResponseContext,
} from "@kubernetes/client-node";
import { MANAGER } from "../manifests/labels.ts";
import { answeredError, KubeError, unansweredError, tolerate } from "./kube-error.ts";
import { isKind, type Kind, pathOf, type Place } from "./resources.ts";

/** The API group of SecurityContextConstraints, which only OpenShift has. */
const OPENSHIFT_GROUP = "security.openshift.io";

/** The timeout for one request to the API server: twice the 5 s latency that the controller is designed to tolerate. */
const REQUEST_MS = 10_000;
const PAGE_OBJECTS = 500;
/**
 * The size limit of a list response, needed because anybody can put our labels on huge objects. It exceeds the largest
 * object that the API server stores.
 */
const MAX_LIST_BYTES = 8 * 1024 * 1024;
const MAX_PAGES = 1_000;
/** Maximum length of a line in a watch response. No object that the API server can store comes close. */
const MAX_LINE_CHARS = 16 * 1024 * 1024;

export interface ListQuery {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

/** All objects of a collection, with the resource version of the list. */
export interface ObjectList<T> {
  readonly items: readonly T[];
  readonly resourceVersion: string;
}

interface Page<T> {
  readonly items: T[];
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
}

export interface WatchEvent {
  readonly type: string;
  readonly object: KubernetesObject & { readonly code?: number; readonly message?: string };
}

export interface WatchRequest extends ListQuery {
  readonly resourceVersion: string;
  /** How long the server keeps the watch open, in seconds. The client closes the connection a little later. */
  readonly seconds: number;
  readonly onEvent: (event: WatchEvent) => void;
  readonly signal: AbortSignal;
}

export interface ApplyOptions {
  readonly subresource?: "status";
  /** The server checks the request, and changes nothing. */
  readonly dryRun?: boolean;
}

/** The request fails with `conflict` unless the object has this uid and this version. */
export interface Preconditions {
  readonly uid?: string;
  readonly resourceVersion?: string;
}

interface Exchange {
  /** Default: GET. */
  readonly method?: keyof typeof HttpMethod;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string;
  /** Default: a timeout of `REQUEST_MS`. */
  readonly signal?: AbortSignal;
}

/** A request, for metrics and tests. */
export interface SentRequest {
  readonly verb: "get" | "list" | "create" | "apply" | "patch" | "delete" | "watch";
  readonly kind: Kind | "Document";
}

/**
 * A client for one API server that returns plain JSON, exactly as the server sends it. Dates stay text, so that objects
 * can be compared with what was applied. Every failure is a `KubeError`. The client library provides configuration,
 * credentials and TLS.
 */
export class KubeClient {
  readonly #config: KubeConfig;
  readonly #onRequest: (request: SentRequest) => void;
  readonly #http = new IsomorphicFetchHttpLibrary();
  #assignsUsers: boolean | null = null;
  /** The HTTP connection pool. It is kept here, because the Kubernetes library would create one for every request. */
  #dispatcher: ReturnType<RequestContext["getDispatcher"]>;

  /** `onRequest` is called before each request. If it throws, the request is not sent. */
  constructor(config: KubeConfig, onRequest: (request: SentRequest) => void = () => {}) {
    this.#config = config;
    this.#onRequest = onRequest;
  }

  /** Null if the object does not exist. */
  async get<T extends KubernetesObject>(place: Place): Promise<T | null> {
    this.#onRequest({ verb: "get", kind: place.kind });
    return this.#call<T>("GET", place).catch(tolerate("notFound"));
  }

  /**
   * Whether the platform assigns user ids to pods and rejects pods that set their own. Queries the server only once.
   */
  async assignsUsers(): Promise<boolean> {
    if (this.#assignsUsers === null) {
      const path = `/apis/${OPENSHIFT_GROUP}`;
      const response = await this.#exchange(`GET ${path}`, path);
      const { httpStatusCode: status } = response;
      const text = await response.body.text();
      if (status >= 500 || status === 429) throw answeredError(`GET ${path}`, status, text);
      this.#assignsUsers = status === 200 && parse<KubernetesObject>(path, text).kind === "APIGroup";
    }
    return this.#assignsUsers;
  }

  /**
   * All objects of a kind, in one namespace or in all. Read in pages. Fails with `gone` if the list expires between two
   * pages. `trim` drops unneeded fields after each page, to save memory. Without it, a huge list fails with `invalid`.
   */
  async list<T extends KubernetesObject>(
    place: Place,
    query: ListQuery = {},
    trim?: (object: T) => T,
  ): Promise<ObjectList<T>> {
    this.#onRequest({ verb: "list", kind: place.kind });
    const items: T[] = [];
    const what = `GET ${pathOf(place)}`;
    let [next, limit, bytes] = ["", PAGE_OBJECTS, 0];
    for (let page = 0; page < MAX_PAGES; page++) {
      const body = await this.#page(place, { ...query, limit: String(limit), continue: next || undefined });
      bytes += body?.length ?? Infinity;
      if (trim === undefined ? bytes > MAX_LIST_BYTES : body === null && limit === 1) break;
      limit = nextLimit(limit, body);
      if (body === null) continue;
      const { items: some, metadata } = parse<Page<T>>(what, body.toString());
      items.push(...(trim === undefined ? some : some.map(trim)));
      next = metadata?.continue ?? "";
      if (next === "") return { items, resourceVersion: metadata?.resourceVersion ?? "" };
    }
    throw new KubeError("invalid", `${what}: the list is too large.`);
  }

  /** Fetches one page of a list. Returns null if it exceeds `MAX_LIST_BYTES`. */
  async #page(place: Place, query: NonNullable<Exchange["query"]>): Promise<Buffer | null> {
    const path = pathOf(place);
    const what = `GET ${path}`;
    const response = await this.#exchange(what, path, { query });
    const parts: Uint8Array[] = [];
    let bytes = 0;
    try {
      for await (const part of (response.body.stream() ?? []) as AsyncIterable<Uint8Array>) {
        bytes += part.length;
        if (bytes > MAX_LIST_BYTES) return null;
        parts.push(part);
      }
    } catch (error) {
      throw unansweredError(what, error);
    }
    const body = Buffer.concat(parts);
    if (response.httpStatusCode !== 200) throw answeredError(what, response.httpStatusCode, body.toString());
    return body;
  }

  /** Reads JSON that is not a Kubernetes object. */
  async document<T>(path: string): Promise<T> {
    this.#onRequest({ verb: "get", kind: "Document" });
    const what = `GET ${path}`;
    return readJson(what, await this.#exchange(what, path, { accept: "*/*" }), false);
  }

  /** Requests a token for a ServiceAccount, as `kubectl create token` does. */
  async token(account: Omit<Place, "kind">, audience: string, expirationSeconds: number): Promise<string> {
    const place = { ...account, kind: "ServiceAccount", subresource: "token" } as const;
    const spec = { audiences: [audience], expirationSeconds };
    const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec };
    return (await this.#call<{ status: { token: string } }>("POST", place, {}, request)).status.token;
  }

  /** Deletes a pod if its disruption budget allows that, as `kubectl drain` does. */
  async evict({ metadata: { namespace, name, uid } = {} }: KubernetesObject): Promise<void> {
    const deleteOptions = { preconditions: { uid } };
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { namespace, name }, deleteOptions };
    await this.#call("POST", { kind: "Pod", namespace, name, subresource: "eviction" }, {}, eviction);
  }

  create<T extends KubernetesObject>(object: T): Promise<T> {
    const { kind, namespace } = placeOf(object);
    this.#onRequest({ verb: "create", kind });
    return this.#call("POST", { kind, namespace }, { fieldManager: MANAGER }, object);
  }

  /** Server-side apply: creates the object if needed, and takes the given fields over from other managers. */
  apply<T extends KubernetesObject>(object: T, { subresource, dryRun = false }: ApplyOptions = {}): Promise<T> {
    const place = { ...placeOf(object), ...(subresource === undefined ? {} : { subresource }) };
    this.#onRequest({ verb: "apply", kind: place.kind });
    const query = { fieldManager: MANAGER, force: "true", ...(dryRun ? { dryRun: "All" } : {}) };
    return this.#call("PATCH", place, query, object, "application/apply-patch+yaml");
  }

  /**
   * Sends a JSON merge patch. `metadata.uid` and `metadata.resourceVersion` act as preconditions: `conflict` if they
   * differ.
   */
  patch<T extends KubernetesObject>(place: Place, patch: object, fieldManager = MANAGER): Promise<T> {
    this.#onRequest({ verb: "patch", kind: place.kind });
    return this.#call("PATCH", place, { fieldManager }, patch, "application/merge-patch+json");
  }

  /**
   * Deletes an object, after its own grace period unless another one is given. Succeeds if the object is already gone.
   * Another object of the same name is not deleted (`conflict`).
   */
  async delete(
    place: Place,
    preconditions: Preconditions = {},
    propagationPolicy: "Background" | "Orphan" = "Background",
    gracePeriodSeconds?: number,
  ): Promise<void> {
    this.#onRequest({ verb: "delete", kind: place.kind });
    const options = { kind: "DeleteOptions", apiVersion: "v1", propagationPolicy, preconditions, gracePeriodSeconds };
    await this.#call("DELETE", place, {}, options).catch(tolerate("notFound"));
  }

  /**
   * Reports changes to a collection after `resourceVersion`, until the server ends the watch. Rejects with `gone` if
   * that version is too old.
   */
  async watch(place: Place, { resourceVersion, seconds, onEvent, signal, ...query }: WatchRequest): Promise<void> {
    this.#onRequest({ verb: "watch", kind: place.kind });
    const parameters = {
      ...query,
      watch: "true",
      allowWatchBookmarks: "true",
      resourceVersion,
      timeoutSeconds: String(seconds),
    };
    // Without this timeout, a silently broken connection would make the informer miss all further changes.
    const bound = AbortSignal.any([signal, AbortSignal.timeout(seconds * 1_000 + REQUEST_MS)]);
    const what = `WATCH ${pathOf(place)}`;
    const response = await this.#exchange(what, pathOf(place), { query: parameters, signal: bound });
    if (response.httpStatusCode !== 200) throw answeredError(what, response.httpStatusCode, await response.body.text());
    await readLines(what, response, onEvent);
  }

  async #call<T>(
    method: keyof typeof HttpMethod,
    place: Place,
    query: Readonly<Record<string, string>> = {},
    body?: unknown,
    contentType = "application/json",
  ): Promise<T> {
    const what = `${method} ${pathOf(place)}`;
    const response = await this.#exchange(what, pathOf(place), { method, query, body, contentType });
    return readJson(what, response, place.kind === "Secret");
  }

  async #exchange(what: string, path: string, exchange: Exchange = {}): Promise<ResponseContext> {
    const { method = "GET", query = {}, body, contentType, accept = "application/json" } = exchange;
    const signal = exchange.signal ?? AbortSignal.timeout(REQUEST_MS);
    try {
      const request = await this.#request(method, path);
      for (const [name, value] of Object.entries(query)) if (value !== undefined) request.setQueryParam(name, value);
      request.setHeaderParam("accept", accept);
      if (body !== undefined) {
        request.setHeaderParam("content-type", contentType ?? "application/json");
        request.setBody(JSON.stringify(body));
      }
      request.setSignal(signal);
      return await this.#http.send(request).toPromise();
    } catch (error) {
      // Drop the connection pool, because its TLS credentials may have expired. The next request creates a new one.
      this.#dispatcher = undefined;
      throw unansweredError(what, error);
    }
  }

  async #request(method: keyof typeof HttpMethod, path: string): Promise<RequestContext> {
    const server = this.#config.getCurrentCluster()?.server;
    if (server === undefined) throw new Error("the kubeconfig names no cluster");
    const request = new RequestContext(`${server.replace(/\/$/, "")}${path}`, HttpMethod[method]);
    await this.#config.applySecurityAuthentication(request);
    this.#dispatcher ??= request.getDispatcher();
    if (this.#dispatcher !== undefined) request.setDispatcher(this.#dispatcher);
    return request;
  }
}

/**
 * How many objects to request in a list's next page: a tenth after an oversized page (null), more after a small one.
 */
function nextLimit(limit: number, page: Buffer | null): number {
  if (page === null) return Math.ceil(limit / 10);
  return page.length < MAX_LIST_BYTES / 2 ? Math.min(2 * limit, PAGE_OBJECTS) : limit;
}

async function readJson<T>(what: string, response: ResponseContext, secret: boolean): Promise<T> {
  const text = await response.body.text().catch((error: unknown) => {
    throw unansweredError(what, error);
  });
  const { httpStatusCode: status } = response;
  if (status < 200 || status > 299) throw answeredError(what, status, text, secret);
  return parse<T>(what, text);
}

async function readLines(what: string, response: ResponseContext, onEvent: (event: WatchEvent) => void): Promise<void> {
  const stream = response.body.stream();
  if (stream === null) throw unansweredError(what, new Error("the response has no body"));
  const decoder = new TextDecoder();
  let pending = "";
  try {
    for await (const bytes of stream as AsyncIterable<Uint8Array>) {
      const lines = (pending + decoder.decode(bytes, { stream: true })).split("\n");
      pending = lines.pop() ?? "";
      if (pending.length > MAX_LINE_CHARS)
        throw new KubeError("unavailable", `${what}: a line of the response is too long.`);
      for (const line of lines) if (line !== "") take(what, parse<WatchEvent>(what, line), onEvent);
    }
  } catch (error) {
    throw error instanceof KubeError ? error : unansweredError(what, error);
  }
}

function take(what: string, event: WatchEvent, onEvent: (event: WatchEvent) => void): void {
  if (event.type === "ERROR") throw answeredError(what, event.object.code ?? 500, JSON.stringify(event.object));
  onEvent(event);
}

function parse<T>(what: string, text: string): T {
  try {
    return JSON.parse(text) as T;
  } catch {
    throw new KubeError("unavailable", `${what}: the response is not valid JSON.`);
  }
}

function placeOf({ kind = "", metadata }: KubernetesObject): Place {
  if (!isKind(kind))
    throw new KubeError("invalid", `The controller does not manage objects of kind "${kind.slice(0, 64)}".`);
  return { kind, namespace: metadata?.namespace, name: metadata?.name };
}
