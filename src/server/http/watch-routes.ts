import type { FastifyRequest } from "fastify";
import { LIMITS } from "../../base/errors/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { keysWithPrefix, type KeyRange, oneKey } from "../../state/key-range.ts";
import { checkRange } from "../../state/transactions/check.ts";
import { parseInteger, type QueryParameters } from "./request-fields.ts";
import type { Route } from "./routes.ts";
import { WatchStream, type WatchStreamOptions } from "./watch-stream.ts";

const MAX_STREAMS = LIMITS.httpWatches.value;
/** Shows a client that its idle stream is alive. It waits for nothing. */
const HEARTBEAT_MS = 5000;

/** The open responses to `GET /v1/watch`. A single timer sends the heartbeats for all of them. */
export class WatchRoutes {
  readonly #streams = new Set<WatchStream>();
  readonly #heartbeat: NodeJS.Timeout;

  constructor(heartbeatMs = HEARTBEAT_MS) {
    this.#heartbeat = setInterval(() => this.#beat(), heartbeatMs).unref();
  }

  route(): Route {
    return {
      method: "GET",
      path: "/v1/watch",
      access: "client",
      query: ["prefix", "key", "from", "previous"],
      handler: (request, reply, parameters) => {
        const options = optionsOf(request, parameters);
        if (this.#streams.size >= MAX_STREAMS)
          throw new SynodError("SYNOD_ERR_BUSY", `This member already serves ${MAX_STREAMS} watches over HTTP.`);
        const stream = new WatchStream(reply.raw, request.account, request.caller.service, options, () =>
          this.#streams.delete(stream),
        );
        this.#streams.add(stream);
        reply.hijack();
        stream.begin();
      },
    };
  }

  /** Ends every stream. */
  close(): void {
    clearInterval(this.#heartbeat);
    for (const stream of this.#streams) stream.ended(new SynodError("SYNOD_ERR_STOPPING"));
  }

  #beat(): void {
    for (const stream of this.#streams) stream.heartbeat();
  }
}

function optionsOf(request: FastifyRequest, parameters: QueryParameters): WatchStreamOptions {
  const range = rangeOf(parameters);
  checkRange(range);
  const previous = parameters.choice("previous", "true", "false") ?? "true";
  const revision = firstRevision(request, parameters);
  return {
    ...range,
    from: revision === null ? null : { revision, skip: 0 },
    previous: previous === "true",
    format: request.headers.accept?.includes("text/event-stream") === true ? "events" : "lines",
  };
}

function rangeOf(parameters: QueryParameters): KeyRange {
  const key = parameters.key("key");
  const prefix = parameters.key("prefix");
  if (key !== undefined && prefix !== undefined) throw badRequest("Give either a key or a prefix.");
  return key === undefined ? keysWithPrefix(prefix ?? new Uint8Array(0)) : oneKey(key);
}

/** A reconnecting event stream names the revision to resume after. */
function firstRevision(request: FastifyRequest, parameters: QueryParameters): number | null {
  const from = parameters.integer("from") ?? null;
  if (from === 0) throw badRequest("from must be 1 or more. Leave it out to begin with the next change.");
  const lastSeen = request.headers["last-event-id"];
  return lastSeen === undefined ? from : parseInteger(String(lastSeen), "Last-Event-ID") + 1;
}
