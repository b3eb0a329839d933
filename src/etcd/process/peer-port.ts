import type { Logger } from "pino";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { Gate } from "../../server/gate/gate.ts";
import type { ApiOptions } from "../../server/http/server.ts";
import { PEER_ROUTES } from "../../server/http/routes.ts";
import { reverseLookup } from "../peer-port/certificate-names.ts";
import type { PeerTls } from "../peer-port/peer-tls.ts";
import type { NameLookup } from "../../net/name-lookup.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

/** How often to check whether clients must authenticate while peers need not. `auth enable` can come at any time. */
const POLL_MS = 1_000;
const OPEN_TO_PEERS =
  "Clients must identify themselves, but peers need not. Whoever reaches the peer port can act as a member, and so read and change all data. Use --peer-trusted-ca-file, or a firewall.";

const PEERS_ONLY = "This is the peer port of `synod etcd`. Send requests to its client URL, with a client for etcd.";

/**
 * Closes all routes but those for peers and probes, because synod's own API cannot check the roles of etcd's users.
 * That holds for verified peers too, because clients often have certificates from the same CA.
 */
function refuseRoute(id: string): SynodError | null {
  return PEER_ROUTES.has(id) ? null : new SynodError("SYNOD_ERR_FORBIDDEN", PEERS_ONLY);
}

/** Turns the member's own port into the peer port of `synod etcd`. */
export function peerPortOptions(tls: PeerTls | null, names: NameLookup, gate: Gate): Partial<ApiOptions> {
  if (tls === null) return { refuseRoute };
  const dns = { find: (host: string) => names.find(host), reverse: reverseLookup };
  return {
    refuseRoute,
    // Accept any `Host` header, because peers may use any name in this member's certificate. A web page that uses
    // another name, as in DNS rebinding, already fails the TLS handshake.
    allowsHost: () => true,
    requiredTls: {
      server: () => tls.server,
      refusalOf: (socket) => tls.refusalOfCaller(socket, dns),
      refused: (address, reason) => gate.refusedConnection(address, reason),
    },
  };
}

/** Reloads renewed peer certificates. Warns once if clients must authenticate but peers are not verified. */
export function followPeerPort(tls: PeerTls | null, checksClients: () => boolean, log: Logger): Cancel {
  const stopReloading = reloadFiles(
    async () => tls?.reload(),
    ({ message }) => log.warn(message),
  );
  if (tls?.verifiesPeers === true) return stopReloading;
  let warned = false;
  const stopPolling = systemClock.every(POLL_MS, () => {
    if (warned || !checksClients()) return;
    warned = true;
    log.warn(OPEN_TO_PEERS);
  });
  return () => {
    stopReloading();
    stopPolling();
  };
}
