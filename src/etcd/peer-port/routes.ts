import { SynodError } from "../../base/errors/synod-error.ts";

const PEERS_ONLY = "This is the peer port of `synod etcd`. Send requests to its client URL, with a client for etcd.";

/**
 * The ids of the routes that a peer port serves: the probes, and what members ask each other to found or join a
 * cluster. synod's own API knows nothing of etcd's users, so all other routes are closed. That holds for verified peers
 * too, because clients often have certificates from the same CA.
 */
const PEER_ROUTES: ReadonlySet<string> = new Set([
  "getLiveness",
  "getReadiness",
  "getStatus",
  "getIdentity",
  "listMembers",
  "bootstrap",
]);

export function refuseRoute(id: string): SynodError | null {
  return PEER_ROUTES.has(id) ? null : new SynodError("SYNOD_ERR_FORBIDDEN", PEERS_ONLY);
}
