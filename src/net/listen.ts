import { once } from "node:events";
import { lstat, rm } from "node:fs/promises";
import { type AddressInfo, connect, type Server } from "node:net";
import { SynodError } from "../base/errors/synod-error.ts";
import { formatHostPort, type HostPort } from "./host-port.ts";

/** A TCP port, or the path of a Unix socket. */
export type ListenAddress = HostPort | { readonly path: string };

export const nameOf = (address: ListenAddress): string => ("path" in address ? address.path : formatHostPort(address));

/**
 * Binds `server`, and returns the bound address. Port 0 selects a free port. Throws `SYNOD_ERR_BAD_REQUEST` if the
 * address cannot be used.
 */
export async function listenOn<Address extends ListenAddress>(server: Server, address: Address): Promise<Address> {
  const given: ListenAddress = address;
  try {
    if ("path" in given) await removeStaleSocket(given.path);
    // For `[::]`, pass no host. Node then listens on all addresses too, but also works on a kernel without IPv6.
    await once(server.listen("path" in given || given.host !== "::" ? given : { port: given.port }), "listening");
    return "path" in given ? address : { ...address, port: (server.address() as AddressInfo).port };
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    const place = "path" in given ? `the socket ${given.path}` : `${given.host}, port ${given.port}`;
    const reason = ("path" in given ? SOCKET_PROBLEMS : PORT_PROBLEMS)[code] ?? message;
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot listen on ${place}: ${reason}.`);
  }
}

const UNKNOWN_NAME = "no address is known for that name. Use an IP address";
const PORT_PROBLEMS: Readonly<Record<string, string>> = {
  EADDRINUSE: "another process uses this port. Stop that process, or choose another port",
  EADDRNOTAVAIL: "this machine does not have that address. Use one of its own, or [::] for all of them",
  ENOTFOUND: UNKNOWN_NAME,
  EAI_AGAIN: UNKNOWN_NAME,
  EACCES: "this user may not use that port. Choose one above 1023",
};

const SOCKET_PROBLEMS: Readonly<Record<string, string>> = {
  EADDRINUSE: "another process listens there, or another file has that name",
  EACCES: "its directory is missing, or this user may not write there",
  EINVAL: "the path is too long",
};

/** Deletes the socket file that a killed process has left behind. Other files and live sockets stay. */
async function removeStaleSocket(path: string): Promise<void> {
  const file = await lstat(path).catch(() => null);
  if (file?.isSocket() !== true) return;
  const probe = connect({ path });
  try {
    await once(probe, "connect");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ECONNREFUSED") await rm(path, { force: true });
  }
  probe.destroy();
}
