import type { ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import WebSocket from "ws";
import { CLIENT_PATH } from "../api/client-protocol.ts";
import { wrong } from "../base/input/checks.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { connect } from "../net/connect.ts";
import type { AnyCredentials } from "../security/credentials/credentials.ts";
import { dial } from "../security/credentials/dial.ts";
import { answeredError } from "../engine/calls/http-call.ts";
import { endpointOrigin } from "./endpoint.ts";

type SocketOptions = WebSocket.ClientOptions;
type Fail = (error: Error) => void;

const ACCESS_STATUSES: ReadonlySet<number | undefined> = new Set([401, 403, 426]);
const MAX_REFUSAL_BYTES = 16 * 1024;
const UNFIT_RUNTIME = "this runtime cannot hand a connection to `ws`. With Bun, use synod-client and Bun 1.5 or newer";

/** The WebSocket URL of an endpoint. Throws `SYNOD_ERR_BAD_REQUEST`, whose message leaves out any password. */
export function endpointUrl(endpoint: string): string {
  const origin = endpointOrigin(endpoint, (problem) =>
    wrong(`The endpoint ${JSON.stringify(endpoint.slice(endpoint.lastIndexOf("@") + 1))}`, problem),
  );
  return `${origin.replace("http", "ws")}${CLIENT_PATH}`;
}

/**
 * Opens a client's WebSocket. `fail` gets the errors that `ws` does not see, and must terminate the socket. If the
 * member refuses the upgrade, that is the member's `SynodError`.
 */
export function openSocket(
  url: string,
  credentials: AnyCredentials | undefined,
  fail: Fail,
  options: SocketOptions,
): WebSocket {
  const socket =
    credentials === undefined
      ? new WebSocket(url, { ...options, createConnection: () => connect(new URL(url)) })
      : openWith(url, credentials, fail, options);
  socket.on("unexpected-response", (_request, response) => void refusalOf(url, response).then(fail, fail));
  return socket;
}

/**
 * Opens a WebSocket with credentials. `ws` creates its HTTP request at once, so the request is held back until its
 * connection and its token are ready.
 */
function openWith(url: string, credentials: AnyCredentials, fail: Fail, options: SocketOptions): WebSocket {
  const closed = new AbortController();
  let connected = (_error: null, socket: Socket): void => {
    socket.destroy();
    throw new Error(UNFIT_RUNTIME);
  };
  const createConnection = (_options: unknown, done: typeof connected): void => void (connected = done);
  const finishRequest = (request: ClientRequest, webSocket: WebSocket): void => {
    webSocket.once("close", () => closed.abort());
    dial(new URL(url), credentials, closed.signal)
      .then(({ socket, headers }) => {
        if (request.destroyed) return void socket.destroy();
        for (const [name, value] of Object.entries(headers)) request.setHeader(name, value);
        connected(null, socket);
        request.end();
      })
      .catch(fail);
  };
  return new WebSocket(url, { ...options, createConnection: createConnection as never, finishRequest });
}

async function refusalOf(url: string, response: IncomingMessage): Promise<Error> {
  const status = response.statusCode as number;
  if (status === 101) return new Error(UNFIT_RUNTIME);
  let body = Buffer.alloc(0);
  for await (const part of response) {
    body = Buffer.concat([body, part as Buffer]);
    if (body.length > MAX_REFUSAL_BYTES) break;
  }
  return answeredError(new URL(url), status, body);
}

/** Whether the error says that the client's credentials, its permissions or its proxy keep it out. */
export function isDenial(error: unknown): error is SynodError {
  return error instanceof SynodError && ACCESS_STATUSES.has(error.kind.status);
}
