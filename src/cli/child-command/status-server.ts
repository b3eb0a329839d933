import { SynodError } from "../../base/errors/synod-error.ts";
import { parseListen } from "../../net/host-port.ts";
import { jsonLine } from "../../net/json-line.ts";
import { type ProbeServer, serveProbes } from "../../net/listener/probe-server.ts";

const ONLY_ROUTE = "This server answers only GET /.";

/** Responds to `GET /` with JSON. Rejects with `SYNOD_ERR_BAD_REQUEST` if it cannot listen on `address`. */
export function serveStatus(address: string, status: () => object): Promise<ProbeServer> {
  return serveProbes(parseListen(address), (request, response) => {
    const found = request.url?.split("?", 1)[0] === "/";
    const allowed = request.method === "GET" || request.method === "HEAD";
    const error =
      found && allowed ? null : new SynodError(found ? "SYNOD_ERR_METHOD" : "SYNOD_ERR_NO_ROUTE", ONLY_ROUTE);
    response.writeHead(error?.kind.status ?? 200, { "content-type": "application/json" });
    response.end(jsonLine(error?.toBody() ?? status()));
  });
}
