import type { FastifyInstance } from "fastify";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Account, Ledger } from "../../net/ledger/ledger.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The memory account for this request's connection. */
    readonly account: Account;
  }
}

const NO_ROOM =
  "Clients have reached their memory limit on this member. The request was not executed. Read responses faster, or ask another member.";

/** The error for a request whose response or body is too large for the memory that is left. */
export function noRoom(): SynodError {
  return new SynodError("SYNOD_ERR_BUSY", NO_ROOM);
}

/**
 * Refuses bodies and responses that are too large for the memory that is left, unless the request may have changed
 * something: then its client must get the response.
 */
export function refuseWithoutRoom(app: FastifyInstance, ledger: Ledger): void {
  app.decorateRequest("account", {
    getter() {
      return ledger.of(this.raw.socket);
    },
  });
  app.addHook("preParsing", (request, _reply, payload, done) => {
    const announced = Number(request.headers["content-length"] ?? 0);
    if (announced > 0 && !request.account.admits(announced)) return done(noRoom());
    done(null, payload);
  });
  app.addHook("onSend", (request, reply, payload, done) => {
    if (typeof payload !== "string" && !(payload instanceof Uint8Array)) return done(null, payload);
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (isRead && reply.statusCode < 400 && !request.account.admits(payload.length)) return done(noRoom());
    done(null, payload);
  });
}
