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
  const servers = [];
  try {
    for (const address of addresses) {
      if ("path" in address && dirname(resolve(address.path)) === resolve(data)) continue;
      const server = createServer((socket) => socket.destroy());
      servers.push(server);
      await listenOn(server, address);
    }
  } finally {
    await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  }
}
