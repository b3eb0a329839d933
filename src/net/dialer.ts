import { once } from "node:events";
import { connect as connectTcp, type Socket } from "node:net";
import { SynodError } from "../base/errors/synod-error.ts";
import { type Route, socketAddressOf, usesTls } from "./route.ts";

/** Resolves once the server is checked. Destroys the socket if it fails first, or if `signal` aborts. */
export async function connected(url: URL, route: Route, signal: AbortSignal): Promise<Socket> {
  // Load TLS only if it is needed, because that would slow down a short command such as `synod kv get`.
  const socket = usesTls(url, route)
    ? (await import("./connect.ts")).connect(url, route)
    : connectTcp(socketAddressOf(url, route));
  socket.setNoDelay();
  // Keep a socket error from crashing the process before a request has added its own error listener.
  socket.on("error", () => {});
  try {
    await once(socket, "encrypted" in socket ? "secureConnect" : "connect", { signal });
    if (socket.errored) throw socket.errored;
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** What to throw if no connection was made. */
export function dialError(url: URL, error: NodeJS.ErrnoException, signal: AbortSignal): unknown {
  if (signal.aborted) return signal.reason;
  if (error instanceof SynodError) return error;
  const cause = /^E[A-Z]+$/.test(error.code ?? "") ? error.code : error.message;
  const reason = lacksTls(error) ? "it does not serve TLS" : cause;
  return new SynodError("SYNOD_ERR_UNREACHABLE", `Cannot reach ${url.origin} (${reason}).`);
}

export function lacksTls({ code }: NodeJS.ErrnoException): boolean {
  return code === "ERR_SSL_WRONG_VERSION_NUMBER" || code === "ERR_SSL_PACKET_LENGTH_TOO_LONG";
}
