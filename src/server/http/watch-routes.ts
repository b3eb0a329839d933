import type { FastifyRequest } from "fastify";
import { about, badRequest, integerFrom } from "../../base/input/checks.ts";
import { keysWithPrefix, type KeyRange, oneKey } from "../../store/key-range.ts";
import { checkRange } from "../../store/transactions/check.ts";
import { readWithClusterId, positionIn } from "./named-cluster.ts";
import { changes } from "./openapi/key-responses.ts";
import { decimal, flag, keyIn, utf8Bytes } from "./parameters.ts";
import { type Given, type Route, route } from "./routes.ts";
import type { StreamPool } from "./stream-pool.ts";
import { type OpenWatch, WatchStream, type WatchStreamOptions } from "./watch-stream.ts";

const QUERY = {
  prefix: about("Watches the keys that start with this. Default: all keys.", utf8Bytes),
  key: about("Watches one key. It does not go with `prefix`.", keyIn(utf8Bytes)),
  from: about("Begins with the changes of this revision. Default: the next change.", decimal(integerFrom(1))),
  previous: about("Whether a change has the previous record. Default: true.", flag),
};
const RESUME_HEADER = {
  "Last-Event-ID": about("Resumes after the event with this id.", readWithClusterId("(0|[1-9][0-9]{0,15})", decimal())),
};
const STREAM = {
  description: "One document for each revision, without end. If the member ends the watch, the last one is an error.",
  content: { "application/x-ndjson": { schema: changes }, "text/event-stream": {} },
};

export function watchRoute(streams: StreamPool<OpenWatch>): Route {
  return route({
    id: "watchKeys",
    summary: "Follow the changes of keys",
    method: "GET",
    path: "/v1/watch",
    access: "client",
    query: QUERY,
    headers: RESUME_HEADER,
    responds: { 200: STREAM },
    handler: (input, request, reply) => {
      const options = optionsOf(request, input);
      const { account, client } = request;
      const stream = streams.open(
        client,
        (onEnd) => new WatchStream(reply.raw, account, client.service, options, onEnd),
      );
      reply.hijack();
      stream.begin();
    },
  });
}

function optionsOf(request: FastifyRequest, input: Given<typeof QUERY & typeof RESUME_HEADER>): WatchStreamOptions {
  const { from = null, previous = true } = input;
  const { service } = request.client;
  const lastSeen = positionIn(service, input["Last-Event-ID"]);
  const range = rangeOf(input);
  checkRange(range);
  // A reconnecting client resumes after the revision in its `Last-Event-ID` header, which overrides `from`.
  const revision = lastSeen === undefined ? from : lastSeen + 1;
  return {
    ...range,
    from: revision === null ? null : { revision, skip: 0 },
    previous,
    cluster: service.identity().cluster,
    format: request.headers.accept?.includes("text/event-stream") === true ? "events" : "lines",
  };
}

function rangeOf({ key, prefix }: Given<typeof QUERY>): KeyRange {
  if (key !== undefined && prefix !== undefined) throw badRequest("Give either a key or a prefix.");
  return key === undefined ? keysWithPrefix(prefix ?? new Uint8Array(0)) : oneKey(key);
}
