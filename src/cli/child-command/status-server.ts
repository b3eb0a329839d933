import { parseListen } from "../../net/host-port.ts";
import { type ProbeServer, serveProbes } from "../../net/listener/probe-server.ts";

/** Responds to `GET /` with JSON. Rejects with `SYNOD_ERR_BAD_REQUEST` if it cannot listen on `address`. */
export function serveStatus(address: string, status: () => object): Promise<ProbeServer> {
  return serveProbes(parseListen(address), (request, response) => {
    const found = request.url?.split("?", 1)[0] === "/";
    const allowed = request.method === "GET" || request.method === "HEAD";
    response.writeHead(!found ? 404 : allowed ? 200 : 405, { "content-type": "application/json" });
    response.end(found && allowed ? `${JSON.stringify(status())}\n` : undefined);
  });
}
