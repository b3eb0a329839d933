import type { ServerResponse } from "node:http";
import { SynodError } from "../base/errors/synod-error.ts";
import { jsonLine } from "../net/json-line.ts";
import { type ProbeServer, serveProbes } from "../net/listener/probe-server.ts";

export interface HealthServerOptions {
  readonly host: string;
  readonly port: number;
  /** Why the process is not ready; null if it is. */
  readonly notReady: () => string | null;
  readonly metrics: () => Promise<{ readonly contentType: string; readonly text: string }>;
}

/**
 * Serves `/healthz` (the event loop responds), `/readyz` and `/metrics`. Throws `SYNOD_ERR_BAD_REQUEST` if it cannot
 * listen on the given address.
 */
export function serveHealth({ host, port, notReady, metrics }: HealthServerOptions): Promise<ProbeServer> {
  return serveProbes({ host, port }, (request, response) => {
    const path = (request.url ?? "").split("?", 1)[0];
    if (path === "/healthz") return answer(response, 200, { live: true });
    if (path === "/readyz") {
      const reason = notReady();
      return answer(response, reason === null ? 200 : 503, { ready: reason === null, reason: reason ?? "ready" });
    }
    if (path !== "/metrics") return answer(response, 404, new SynodError("SYNOD_ERR_NO_ROUTE").toBody());
    metrics()
      .then(({ contentType, text }) => response.writeHead(200, { "content-type": contentType }).end(text))
      .catch(() => answer(response, 500, new SynodError("SYNOD_ERR_INTERNAL").toBody()));
  });
}

function answer(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { "content-type": "application/json" }).end(jsonLine(body));
}
