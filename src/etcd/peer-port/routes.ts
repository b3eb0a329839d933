/**
 * The ids of the routes that a peer port serves: the probes, and what members ask each other to found or join a
 * cluster. synod's own API knows nothing of etcd's users, so all other routes are closed. That holds for verified peers
 * too, because clients often have certificates from the same CA.
 */
export const PEER_ROUTES: ReadonlySet<string> = new Set([
  "getLiveness",
  "getReadiness",
  "getStatus",
  "getIdentity",
  "listMembers",
  "bootstrap",
]);
