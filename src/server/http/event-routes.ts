import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { EventStream } from "./event-stream.ts";
import { RESUME_HEADER } from "./parameters.ts";
import { type Route, route } from "./routes.ts";

const MAX_STREAMS = LIMITS.eventStreams.value;

/** The open `GET /v1/events` streams. A single timer sends the heartbeats for all of them. */
export class EventRoutes {
  readonly #streams = new Set<EventStream>();
  readonly #heartbeat: NodeJS.Timeout;

  constructor(heartbeatMs: number) {
    this.#heartbeat = setInterval(() => this.#beat(), heartbeatMs).unref();
  }

  get count(): number {
    return this.#streams.size;
  }

  route(): Route {
    return route({
      id: "watchEvents",
      summary: "Follow elections and changes of the members",
      method: "GET",
      path: "/v1/events",
      access: "client",
      headers: RESUME_HEADER,
      responds: { 200: { description: "An endless stream of events.", content: { "text/event-stream": {} } } },
      handler: ({ "Last-Event-ID": afterId }, request, reply) => {
        if (this.#streams.size >= MAX_STREAMS) {
          throw atLimit(
            "eventStreams",
            new SynodError("SYNOD_ERR_BUSY", `This member already serves ${MAX_STREAMS} event streams.`),
          );
        }
        reply.hijack();
        const onEnd = (stream: EventStream): void => void this.#streams.delete(stream);
        const stream = new EventStream(reply.raw, request.caller.service, afterId, onEnd);
        this.#streams.add(stream);
        reply.raw.once(
          "close",
          request.caller.onRevoked(() => stream.end()),
        );
      },
    });
  }

  /** Ends every stream. */
  close(): void {
    clearInterval(this.#heartbeat);
    for (const stream of this.#streams) stream.end();
  }

  #beat(): void {
    for (const stream of this.#streams) stream.heartbeat();
  }
}
