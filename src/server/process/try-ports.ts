import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, resolve } from "node:path";
import { type ListenAddress, listenOn } from "../../net/listen.ts";

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if a new member cannot listen, so that it leaves no data directory behind. With an
 * existing directory it tries nothing: the previous process may still hold both the directory and the ports.
 */
export async function tryPorts(addresses: readonly ListenAddress[], data: string): Promise<void> {
  if (existsSync(data)) return;
  await using servers = new AsyncDisposableStack();
  for (const address of addresses) {
    if ("path" in address && dirname(resolve(address.path)) === resolve(data)) continue;
    const server = servers.use(createServer((socket) => socket.destroy()));
    await listenOn(server, address);
  }
}
