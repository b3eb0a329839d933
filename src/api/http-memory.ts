import type { FastifyInstance } from "fastify";
import { SynodError } from "../errors/synod-error.ts";
import type { ClientMemory, Holding } from "./client-memory.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The memory account for this request's connection. */
    readonly holding: Holding;
  }
}

const NO_ROOM =
  "Clients have reached their memory limit on this member. The request was not executed. Read responses faster, or ask another member.";

/** The error for a request whose response or body is too large for the memory that is left. */
export function noRoom(): SynodError {
  return new SynodError("SYNOD_ERR_BUSY", NO_ROOM);
}

/**
 * Tracks the memory of incoming bodies and unread responses. Refuses those that are too large for the memory that is
 * left, unless the request may have changed something: then its client must get the response.
 *
 * Requests without a caller count against `strangers`, so that they cannot use up the memory of `clients`.
 */
export function countMemory(app: FastifyInstance, clients: ClientMemory, strangers: ClientMemory): void {
  app.decorateRequest("holding", {
    getter() {
      return (this.caller === undefined ? strangers : clients).of(this.raw.socket);
    },
  });
  app.addHook("preParsing", ({ headers, holding }, _reply, payload, done) => {
    const announced = Number(headers["content-length"] ?? 0);
    if (announced > 0 && !holding.admits(announced)) return done(noRoom());
    if (announced > 0 || headers["transfer-encoding"] !== undefined) {
      let bytes = 0;
      payload.on("data", (chunk: Buffer) => {
        bytes += chunk.length;
        holding.add(chunk.length);
      });
      payload.once("close", () => holding.add(-bytes));
    }
    done(null, payload);
  });
  app.addHook("onSend", (request, reply, payload, done) => {
    if (typeof payload !== "string" && !(payload instanceof Uint8Array)) return done(null, payload);
    const { holding } = request;
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (isRead && reply.statusCode < 400 && !holding.admits(payload.length)) return done(noRoom());
    reply.raw.once("close", holding.hold(payload));
    done(null, payload);
  });
}
