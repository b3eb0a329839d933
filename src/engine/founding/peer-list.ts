import { isIP } from "node:net";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { isDialable, parseListen } from "../../net/host-port.ts";
import { isMemberName } from "../../paxos/ids.ts";

export interface Peer {
  readonly name: string;
  /** As host:port. */
  readonly address: string;
}

/** Reads `a=host:port,b=host:port`, and sorts it by name. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function parsePeers(text: string): Peer[] {
  const peers = text.split(",").map((entry) => parsePeer(entry.trim()));
  if (peers.length > MAX_MEMBERS)
    throw badRequest(`A list of peers has at most ${MAX_MEMBERS} members, not ${peers.length}.`);
  for (const field of ["name", "address"] as const) {
    const twice = peers.map((peer) => peer[field]).find((value, index, all) => all.indexOf(value) !== index);
    if (twice !== undefined) throw badRequest(`The list of peers has the ${field} ${twice} twice.`);
  }
  return peers.sort((one, other) => (one.name < other.name ? -1 : 1));
}

function parsePeer(entry: string): Peer {
  const [name = "", address = "", ...rest] = entry.split("=");
  if (isMemberName(name) && isDialable(address) && rest.length === 0) return { name, address };
  throw badRequest(`The peer "${entry}" needs a name and an address that others can dial, as in a=10.0.0.1:7400.`);
}

export function formatPeers(peers: readonly Peer[]): string {
  return peers.map(({ name, address }) => `${name}=${address}`).join(",");
}

/** Throws `SYNOD_ERR_BAD_REQUEST` if the list lacks this member. */
export function ownEntry(peers: readonly Peer[], name: string): Peer {
  const own = peers.find((peer) => peer.name === name);
  if (own === undefined) throw badRequest(`The list of peers must include this member, ${name}.`);
  return own;
}

/** Where a listed member listens. A host name may not resolve yet, or only to loopback, so it means all addresses. */
export function defaultListen({ address }: Peer): string {
  const { host, port } = parseListen(address);
  if (isIP(host) !== 0) return address;
  return host === "localhost" ? `127.0.0.1:${port}` : `[::]:${port}`;
}
