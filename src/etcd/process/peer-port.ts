import type { Logger } from "pino";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { Gate } from "../../server/gate/gate.ts";
import type { ApiOptions } from "../../server/http/server.ts";
import { reverseLookup } from "../peer-port/certificate-names.ts";
import type { PeerTls } from "../peer-port/peer-tls.ts";
import { refuseRoute } from "../peer-port/routes.ts";
import type { NameLookup } from "../../net/name-lookup.ts";

/** Clients can turn on users at any time. This poll only delays a warning. */
const POLL_MS = 1_000;
const OPEN_TO_PEERS =
  "Clients must identify themselves, but peers need not. Whoever reaches the peer port can act as a member, and so read and change all data. Use --peer-trusted-ca-file, or a firewall.";

/** Turns the member's own port into the peer port of `synod etcd`. */
export function peerPortOptions(tls: PeerTls | null, names: NameLookup, gate: Gate): Partial<ApiOptions> {
  if (tls === null) return { refuseRoute };
  const dns = { find: (host: string) => names.find(host), reverse: reverseLookup };
  return {
    refuseRoute,
    // Peers may know this member by any name in its certificate. A web page with another name fails the handshake.
    allowsHost: () => true,
    requiredTls: {
      server: () => tls.server,
      refusalOf: (socket) => tls.refusalOfCaller(socket, dns),
      refused: (address, reason) => gate.refusedConnection(address, reason),
    },
  };
}

/** Picks up renewed files. Warns once if the peer port is the easier way in. */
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
