import { parseListen } from "../../net/host-port.ts";
import { createCountedServer } from "../../net/ledger/http-server.ts";
import { Ledger, SMALL_SERVER_BYTES } from "../../net/ledger/ledger.ts";
import { listenOn, nameOf } from "../../net/listen.ts";

/** Responds to `GET /` with JSON. Rejects with `SYNOD_ERR_BAD_REQUEST` if it cannot listen on `address`. */
export async function serveStatus(
  address: string,
  status: () => object,
): Promise<{ readonly url: string; readonly close: () => void }> {
  const server = createCountedServer(new Ledger(SMALL_SERVER_BYTES), {}, (request, response) => {
    const found = request.url?.split("?", 1)[0] === "/";
    const allowed = request.method === "GET" || request.method === "HEAD";
    response.writeHead(!found ? 404 : allowed ? 200 : 405, { "content-type": "application/json" });
    response.end(found && allowed ? `${JSON.stringify(status())}\n` : undefined);
  });
  const bound = await listenOn(server, parseListen(address));
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  return { url: `http://${nameOf(bound)}`, close };
}
