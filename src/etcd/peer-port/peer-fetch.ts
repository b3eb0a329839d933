import { connect, type LookupFunction } from "node:net";
import { addressOf, dialError, opened } from "../../security/credentials/dial.ts";
import { type Fetch, fetchOver } from "../../security/credentials/fetch-with.ts";
import type { PeerTls } from "./peer-tls.ts";

/** Plain HTTP calls to peers whose host:port is the name of a socket file. */
export const unixFetch: Fetch = fetchOver(async (url, signal) => {
  try {
    return { socket: await opened(connect(`${url.hostname}:${addressOf(url).port}`), "connect", signal), headers: {} };
  } catch (error) {
    throw dialError(url, error as Error, signal);
  }
});

/** HTTP calls to peers. They use TLS whatever the URL's scheme, and send nothing before the peer is checked. */
export function peerFetch(tls: PeerTls, lookup: LookupFunction): Fetch {
  return fetchOver(async (url, signal) => {
    const { host, port } = addressOf(url);
    try {
      const socket = await opened(tls.connect(host, port, lookup), "secureConnect", signal);
      if (socket.errored !== null) throw socket.errored;
      return { socket, headers: {} };
    } catch (error) {
      throw dialError(new URL(url.href.replace(/^http:/, "https:")), error as Error, signal);
    }
  });
}
