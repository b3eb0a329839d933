import { createSocket } from "node:dgram";
import { readFile } from "node:fs/promises";
import { createServer, type Server, type AddressInfo } from "node:net";
import { SynodError } from "../base/errors/synod-error.ts";

/** The address of every local cluster. */
export const HOST = "127.0.0.1";
/** The lowest port to pick for a node. Lower ones belong to well-known services, and `fetch` refuses some of them. */
const LOWEST_PORT = 11_000;
const DEFAULT_EPHEMERAL_START = 32_768;
const MAX_ATTEMPTS = 200;

/**
 * Finds a free port on `host` for each entry of `wanted`: the requested port if it is free, or any other port if it is
 * taken or the entry is null. New ports are below the kernel's range for outgoing connections. Otherwise a client's
 * connection could take the port of a node while that node is down. Throws `SYNOD_ERR_INTERNAL` if no port is free.
 */
export async function findPorts(host: string, wanted: readonly (number | null)[]): Promise<number[]> {
  await using held = new AsyncDisposableStack();
  const ports: number[] = [];
  for (const port of wanted) {
    const server = (port === null ? null : await tryListen(host, port)) ?? (await listenAnywhere(host));
    held.use(server);
    ports.push((server.address() as AddressInfo).port);
  }
  return ports;
}

/**
 * Claims the ports from `first` on for one local cluster. Returns null if another one has them. A test of each port is
 * not enough, because a node's port looks free while that node starts or is down. The claim is the UDP port with the
 * same number, which the kernel frees however this process ends.
 */
export function claimPorts(host: string, first: number): Promise<{ close(): void } | null> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4").unref();
    socket.once("error", () => socket.close(() => resolve(null)));
    socket.bind(first, host, () => resolve(socket));
  });
}

async function listenAnywhere(host: string): Promise<Server> {
  const end = await ephemeralStart();
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const server = await tryListen(host, LOWEST_PORT + Math.floor(Math.random() * (end - LOWEST_PORT)));
    if (server !== null) return server;
  }
  throw new SynodError("SYNOD_ERR_INTERNAL", `Found no free port on ${host}.`);
}

/** A server that listens on the port, or null if the port is taken. */
function tryListen(host: string, port: number): Promise<Server | null> {
  return new Promise((resolve) => {
    // Drop connections at once. Peers and clients keep dialing a stopped node's port, and `close` would wait for them.
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(null));
    server.listen({ host, port, exclusive: true }, () => resolve(server));
  });
}

async function ephemeralStart(): Promise<number> {
  const text = await readFile("/proc/sys/net/ipv4/ip_local_port_range", "utf8").catch(() => "");
  const start = Number.parseInt(text, 10);
  return Number.isInteger(start) && start > LOWEST_PORT + 1_000 ? start : DEFAULT_EPHEMERAL_START;
}
