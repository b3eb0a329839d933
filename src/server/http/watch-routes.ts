import type { FastifyRequest } from "fastify";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { about, badRequest, integerFrom } from "../../base/input/checks.ts";
import { keysWithPrefix, type KeyRange, oneKey } from "../../store/key-range.ts";
import { checkRange } from "../../store/transactions/check.ts";
import type { HistoryReader } from "../../store/transactions/step-records.ts";
import { memberHistory } from "../service/range-chunks.ts";
import { readWithClusterId, positionIn } from "./named-cluster.ts";
import { changes } from "./openapi/key-responses.ts";
import { decimal, flag, keyIn, utf8Bytes } from "./parameters.ts";
import { type Given, type Route, route } from "./routes.ts";
import type { StreamPool } from "./stream-pool.ts";
import { contextOf } from "./response-context.ts";
import { type OpenWatch, WatchStream, type WatchStreamOptions } from "./watch-stream.ts";

const QUERY = {
  prefix: about("Watches the keys that start with this. Default: all keys.", utf8Bytes),
  key: about("Watches one key. It does not go with `prefix`.", keyIn(utf8Bytes)),
  from: about("Begins with the changes of this revision. Default: the next change.", decimal(integerFrom(1))),
  current: about("Begins with the keys that exist. It does not go with `from`.", flag),
  previous: about("Whether a change has the previous record. Default: true.", flag),
};
const RESUME_HEADER = {
  "Last-Event-ID": about("Resumes after the event with this id.", readWithClusterId("(0|[1-9][0-9]{0,15})", decimal())),
};
/** After these errors, a watch with `current` sends all keys again. */
const POSITION_LOST: ReadonlySet<string> = new Set(["SYNOD_ERR_COMPACTED", "SYNOD_ERR_OTHER_CLUSTER"]);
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
    handler: async (input, request, reply) => {
      const { from, current = false, "Last-Event-ID": lastEvent } = input;
      if (current && from !== undefined) throw badRequest("Give either current or from.");
      const options = optionsOf(request, input);
      const { account, client } = request;
      const begin = (revision: number | undefined, history?: HistoryReader): void => {
        const watch = { ...options, from: revision === undefined ? null : { revision, skip: 0 } };
        const stream = streams.open(
          client,
          (onEnd) => new WatchStream(reply.raw, account, client.service, watch, onEnd),
        );
        reply.hijack();
        stream.begin(history);
      };
      try {
        // A reconnecting client resumes after the revision in its `Last-Event-ID` header, which overrides the query.
        const lastSeen = positionIn(client.service, lastEvent);
        if (lastSeen !== undefined) return begin(lastSeen + 1);
        if (!current) return begin(from);
      } catch (error) {
        if (!current || !POSITION_LOST.has((error as SynodError).code)) throw error;
      }
      // Ask the leader for the revision, so that the keys include every write that was acknowledged before.
      const context = contextOf(reply);
      const query = {
        ...rangeOf(input),
        type: "range",
        revision: 0,
        limit: 1,
        only: "keys",
        skipsCount: true,
      } as const;
      const revision = await context.readAndConvert(query, "linearizable", (page) => page.revision);
      if (!reply.raw.destroyed) begin(revision + 1, memberHistory(context));
    },
  });
}

function optionsOf(request: FastifyRequest, input: Given<typeof QUERY>): Omit<WatchStreamOptions, "from"> {
  const range = rangeOf(input);
  checkRange(range);
  return {
    ...range,
    previous: input.previous ?? true,
    cluster: request.client.service.identity().cluster,
    format: request.headers.accept?.includes("text/event-stream") === true ? "events" : "lines",
  };
}

function rangeOf({ key, prefix }: Given<typeof QUERY>): KeyRange {
  if (key !== undefined && prefix !== undefined) throw badRequest("Give either a key or a prefix.");
  return key === undefined ? keysWithPrefix(prefix ?? new Uint8Array(0)) : oneKey(key);
}
