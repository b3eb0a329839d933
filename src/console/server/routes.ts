import { createHash } from "node:crypto";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { keyOf } from "../../api/bytes.ts";
import { leaseFromText } from "../../store/leases/lease-text.ts";
import { badRequest, matching, text } from "../../base/input/checks.ts";
import { ConcurrencyLimiter } from "../../client/concurrency-limiter.ts";
import type { Answers } from "../answers.ts";
import { readBuiltFile } from "../../server/http/page.ts";
import { anyBytes, decimal } from "../../server/http/parameters.ts";
import { queryOf } from "../../server/http/request-fields.ts";
import type { Given } from "../../server/http/routes.ts";
import { MAX_KEY_BYTES } from "../../store/limits.ts";
import { Elections } from "./elections.ts";
import { readLevel, readSpace } from "./folders.ts";
import { readHistory, readValue } from "./history.ts";
import { Inspector } from "./inspector.ts";
import { readLease, readLeases } from "./leases.ts";
import { loadOf, ratesOf } from "./load.ts";
import { readLocks } from "./locks.ts";
import { askAll, type Node, readMembers } from "./members.ts";
import type { Reader } from "./reader.ts";
import { readWatches } from "./watches.ts";
import type { LinkToken } from "./link-token.ts";

/** Requests of one kind run one at a time, however many windows are open. This many may wait. */
const MAX_WAITING = 64;

const name = matching<string>(`at most ${MAX_KEY_BYTES} bytes long`, (value) => String(value).length <= MAX_KEY_BYTES);
const PARAMETERS = { prefix: name, from: name, key: anyBytes, revision: decimal(), id: text };

const HEADERS = {
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
};

export interface ConsoleOptions {
  /** Tells the viewer which cluster this is. */
  readonly cluster: string;
  /** The start of a shell command that reaches this cluster. */
  command(): string;
}

interface Call extends Given<typeof PARAMETERS> {
  readonly serially: <T>(work: () => Promise<T>) => Promise<T>;
  readonly signal: AbortSignal;
}

type Handlers = { readonly [Name in keyof Answers]: (call: Call) => Promise<Answers[Name]> };

/** Serves the console at `/console`, and its data at `/console/api/NAME`. No route forwards a request, or writes. */
export function addConsoleRoutes(
  app: FastifyInstance,
  nodes: () => readonly Node[],
  token: LinkToken,
  options: ConsoleOptions,
): void {
  const [inspector, closing, limiter] = [new Inspector(nodes), new AbortController(), new ConcurrencyLimiter()];
  app.addHook("onClose", () => {
    closing.abort();
    return inspector.close();
  });
  app.addHook("onRequest", async (_request, reply) => void reply.headers(HEADERS));
  app.get("/console", sendConsole);
  const handlers = handlersOf(nodes, inspector, new Elections(closing.signal), options);
  for (const [route, handle] of Object.entries(handlers))
    app.get(`/console/api/${route}`, async (request, reply) => {
      token.requireInHeader(request);
      const left = new AbortController();
      reply.raw.once("close", () => left.abort());
      const { signal } = left;
      const serially: Call["serially"] = (work) => limiter.take(`requests for ${route}`, MAX_WAITING, signal, work);
      return handle({ ...queryOf(request.url, PARAMETERS), signal, serially });
    });
}

function handlersOf(
  nodes: () => readonly Node[],
  inspector: Inspector,
  elections: Elections,
  options: ConsoleOptions,
): Handlers {
  const reading =
    <T>(read: (reader: Reader, call: Call) => Promise<T>) =>
    async (call: Call) => {
      // Create the reader outside `serially`: without a quorum that takes seconds, which would add up in the queue.
      const reader = await inspector.reader(call.signal);
      return { ...(await call.serially(() => read(reader, call))), isStale: reader.isStale };
    };
  return {
    viewer: async () => ({ ...(await inspector.permissions()), cluster: options.cluster, synod: options.command() }),
    level: reading((reader, { prefix = "", from = "" }) => readLevel(reader, prefix, from)),
    history: reading((reader, { key = "", revision = 0 }) => readHistory(reader, keyOf(key), revision)),
    value: reading((reader, { key = "", revision = 0 }) => readValue(reader, keyOf(key), revision)),
    locks: reading((reader, { prefix = "" }) => readLocks(reader, prefix)),
    leases: reading((reader, { prefix = "" }) => readLeases(reader, prefix)),
    lease: reading((reader, { id = "", prefix = "" }) => {
      const lease = leaseFromText(id);
      if (lease === null) throw badRequest("The id of a lease has up to 16 hex digits.");
      return readLease(reader, lease, prefix);
    }),
    space: reading((reader, { prefix = "" }) => readSpace(reader, prefix)),
    watches: ({ serially }) => serially(() => readWatches(nodes())),
    load: async ({ serially }) => {
      const { answers, missing } = await serially(() => askAll(nodes(), loadOf));
      return { clients: ratesOf(answers.flatMap(({ clients }) => clients)), missing };
    },
    members: async ({ serially }) => {
      for (const { url, state } of nodes()) if (state === "running") elections.follow(url);
      return { ...(await serially(() => readMembers(nodes()))), elections: elections.list() };
    },
  };
}

/** Sends the console's HTML page. It contains no cluster data, so it needs no token. */
function sendConsole({ host }: FastifyRequest, reply: FastifyReply): FastifyReply {
  const html = readBuiltFile("console.html").toString();
  const hashOf = (element: RegExp): string =>
    `'sha256-${createHash("sha256")
      .update(element.exec(html)?.[1] ?? "")
      .digest("base64")}'`;
  const policy = [
    "default-src 'none'",
    `script-src ${hashOf(/<script type="module">(.*)<\/script>/s)}`,
    `style-src ${hashOf(/<style>(.*?)<\/style>/s)}`,
    "img-src data:",
    "font-src data:",
    // Let the page call only the console's API, because other routes of this server can kill members.
    `connect-src http://${host}/console/api/`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ];
  return reply.type("text/html; charset=utf-8").header("content-security-policy", policy.join("; ")).send(html);
}
