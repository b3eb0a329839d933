import { once } from "node:events";
import { lstat, rm } from "node:fs/promises";
import { connect, type Server } from "node:net";
import { SynodError } from "../errors/synod-error.ts";
import { type HostPort, listenError, listenOptions } from "./host-port.ts";

/** A TCP port, or the path of a Unix socket. */
export type ListenAddress = HostPort | { readonly path: string };

/** Throws `SYNOD_ERR_BAD_REQUEST` if the address cannot be used. */
export async function listenOn(server: Server, address: ListenAddress): Promise<void> {
  try {
    if ("path" in address) await removeStaleSocket(address.path);
    const options = "path" in address ? address : listenOptions(address);
    await once(server.listen(options), "listening");
  } catch (error) {
    if (!("path" in address)) throw listenError(address, error as Error);
    const { code = "", message } = error as NodeJS.ErrnoException;
    const reason = SOCKET_PROBLEMS[code] ?? message;
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot listen on the socket ${address.path}: ${reason}.`);
  }
}

const SOCKET_PROBLEMS: Readonly<Record<string, string>> = {
  EADDRINUSE: "another process listens there, or another file has that name",
  EACCES: "its folder is missing, or this user may not write there",
  EINVAL: "the path is too long",
};

/** A process that is killed leaves its socket file behind. Other files and live sockets stay. */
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
