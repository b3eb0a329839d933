import type { Duplex } from "node:stream";
import type { FastifyError, FastifyReply, FastifyRequest } from "fastify";
import { atLimit } from "../../base/limit-reached.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { jsonLine } from "../../net/json-line.ts";
import { STATUS_CODES } from "node:http";

/** Responds with the error's status and JSON body. */
export function sendError(reply: FastifyReply, error: SynodError): void {
  const busy = error.code === "SYNOD_ERR_BUSY";
  if (busy) void reply.header("retry-after", "1");
  if (error.kind.status === 401) void reply.header("www-authenticate", "Bearer");
  void reply.code(error.kind.status).type("application/json; charset=utf-8").send(jsonLine(error.toBody()));
}

/** Responds to a request that matches no route: with 405 if its path has other methods, or else with 404. */
export function refuseUnrouted({ server, url, headers }: FastifyRequest, reply: FastifyReply): void {
  // Explain a WebSocket handshake that lacks its upgrade headers. A complete one never reaches the router.
  if ("sec-websocket-key" in headers) return sendError(reply, new SynodError("SYNOD_ERR_NO_UPGRADE"));
  const allowed = server.supportedMethods.filter((method) => server.findRoute({ method, url }) !== null);
  if (allowed.length === 0) sendError(reply, new SynodError("SYNOD_ERR_NO_ROUTE"));
  else sendError(reply.header("allow", allowed.join(", ")), new SynodError("SYNOD_ERR_METHOD"));
}

/**
 * Turns anything thrown, such as a fastify error, into a `SynodError`. Returns null for an error that is a bug in synod
 * and must be logged.
 */
export function toSynodError(error: unknown): SynodError | null {
  if (error instanceof SynodError) return error;
  if (!(error instanceof Error)) return null;
  const { statusCode, code, message } = error as FastifyError;
  if (statusCode === undefined || statusCode >= 500) return null;
  if (code === "FST_ERR_BAD_URL")
    return new SynodError("SYNOD_ERR_BAD_REQUEST", "The path is not valid: it must be percent-encoded UTF-8.");
  return new SynodError("SYNOD_ERR_BAD_REQUEST", message);
}

/** The error for a body beyond the limit of its route. Only a PUT has a value as its body, and the others have JSON. */
export function bodyTooLarge({ method, routeOptions }: FastifyRequest): SynodError {
  if (method === "PUT") return atLimit("valueBytes", new SynodError("SYNOD_ERR_VALUE_TOO_LARGE"));
  const message = `The body is too large. It can have at most ${routeOptions.bodyLimit} bytes. Split the request.`;
  return atLimit("transactionBodyBytes", new SynodError("SYNOD_ERR_BAD_REQUEST", message));
}

/** Sends an error on a raw socket, for which there is no response object, and closes it. */
export function refuseSocket(socket: Duplex, error: SynodError, headers: readonly string[] = []): void {
  socket.end(rawErrorResponse(error, headers), () => socket.destroy());
}

function rawErrorResponse(error: SynodError, headers: readonly string[]): string {
  const body = jsonLine(error.toBody());
  const { status } = error.kind;
  return (
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nContent-Type: application/json; charset=utf-8\r\n` +
    headers.map((line) => `${line}\r\n`).join("") +
    `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`
  );
}
