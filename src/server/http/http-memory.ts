import type { FastifyInstance } from "fastify";
import { MAX_VALUE_BYTES } from "../../api/numbers.ts";
import { limitError } from "../../base/limit-errors.ts";
import type { Account, MemoryAccounting } from "../../net/memory-accounting/accounting.ts";
import { bodyTooLarge, refuseUnrouted } from "./http-errors.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The memory account for this request's connection. */
    readonly account: Account;
  }
}

/**
 * Refuses bodies and responses that are too large for the memory that is left, unless the request may have changed
 * something: then its client must get the response.
 */
export function refuseWithoutRoom(app: FastifyInstance, accounting: MemoryAccounting): void {
  app.decorateRequest("account", {
    getter() {
      return accounting.of(this.raw.socket);
    },
  });
  app.addHook("preParsing", (request, reply, payload, done) => {
    const announced = Number(request.headers["content-length"] ?? 0);
    // Refuse a body above the route's limit before checking for memory. A refusal for lack of memory would make the
    // client retry a request that can never succeed.
    if (announced > request.routeOptions.bodyLimit)
      return request.is404 ? refuseUnrouted(request, reply) : done(bodyTooLarge(request));
    const isDiscarded = request.method === "PUT" && announced > MAX_VALUE_BYTES;
    if (announced > 0 && !isDiscarded && !request.account.admits(announced)) return done(limitError("memory"));
    done(null, payload);
  });
  app.addHook("onSend", (request, reply, payload, done) => {
    if (typeof payload !== "string" && !(payload instanceof Uint8Array)) return done(null, payload);
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (isRead && reply.statusCode < 400 && !request.account.admits(payload.length)) return done(limitError("memory"));
    done(null, payload);
  });
}
