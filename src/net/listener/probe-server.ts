import type { RequestListener } from "node:http";
import type { HostPort } from "../host-port.ts";
import { createCountedServer } from "../memory-accounting/http-server.ts";
import { MemoryAccounting, SMALL_SERVER_BYTES } from "../memory-accounting/accounting.ts";
import { nameOf } from "../listen.ts";
import { Listener } from "./listener.ts";

/** The connection timeouts. Ten seconds are plenty, because a probe or a scrape needs only a few round trips. */
const TIMEOUTS = { silentMs: 10_000, requestMs: 10_000, idleMs: 65_000 };
const MAX_CONNECTIONS = 1_000;

export interface ProbeServer {
  readonly url: string;
  /** Also closes the open connections. */
  close(): Promise<void>;
}

/**
 * Serves probes and metrics over plain HTTP to anybody, with the same bounds as a member's port. Rejects with
 * `SYNOD_ERR_BAD_REQUEST` if it cannot listen on `address`.
 */
export async function serveProbes(address: HostPort, serve: RequestListener): Promise<ProbeServer> {
  const accounting = new MemoryAccounting(SMALL_SERVER_BYTES);
  const listener = new Listener({ accounting, maxConnections: MAX_CONNECTIONS, onLimit() {}, ...TIMEOUTS });
  const plain = listener.serveHttp(createCountedServer(accounting, {}, serve));
  const bound = await listener.listen(address, () => ({ plain }));
  return {
    url: `http://${nameOf(bound)}`,
    close() {
      listener.connections.closeAll();
      return listener.close();
    },
  };
}
