import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { SynodError } from "../base/errors/synod-error.ts";
import { hostOf, portOf, type Route, serverNameOf, socketAddressOf, usesTls } from "./route.ts";

/**
 * Opens a TCP, Unix or TLS socket. If `refusalOf` distrusts the server, the socket is destroyed with a `SynodError`
 * before the caller's "secureConnect" listeners run.
 */
export function connect(url: URL, route: Route = {}): Socket {
  const address = socketAddressOf(url, route);
  if (!usesTls(url, route)) return connectTcp(address);
  const host = hostOf(url);
  const { refusalOf, ...options } = route.tls?.(host) ?? {};
  const socket = connectTls({ ...address, servername: serverNameOf(host), allowPartialTrustChain: true, ...options });
  return socket.once("secureConnect", () => {
    const refusal = refusalOf?.(socket) ?? null;
    if (refusal !== null)
      socket.destroy(new SynodError("SYNOD_ERR_UNTRUSTED", `Cannot trust ${host}, port ${portOf(url)}: ${refusal}.`));
  });
}
