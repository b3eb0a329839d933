import { EventStream } from "./event-stream.ts";
import { RESUME_HEADER } from "./parameters.ts";
import { type Route, route } from "./routes.ts";
import type { StreamPool } from "./stream-pool.ts";

export function eventRoute(streams: StreamPool<EventStream>): Route {
  return route({
    id: "watchEvents",
    summary: "Follow elections and changes of the members",
    method: "GET",
    path: "/v1/events",
    access: "client",
    headers: RESUME_HEADER,
    responds: { 200: { description: "An endless stream of events.", content: { "text/event-stream": {} } } },
    handler: ({ "Last-Event-ID": afterId }, request, reply) => {
      const stream = streams.open(request.client, (onEnd) => {
        reply.hijack();
        return new EventStream(reply.raw, request.client.service, afterId, onEnd);
      });
      reply.raw.once(
        "close",
        request.client.onRevoked(() => stream.end()),
      );
    },
  });
}
