import { isIP } from "node:net";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { formatHostPort, isDialable, parseListen } from "../../net/host-port.ts";
import { allMembers, type Configuration, isMember } from "../../paxos/configuration.ts";
import { isMemberName, type MemberId } from "../../paxos/ids.ts";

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

/**
 * The default listen address for a member's entry in `--peers`. For a host name it is all interfaces, because the name
 * may not resolve yet, or only to loopback.
 */
export function defaultListen({ address }: Peer): string {
  const { host, port } = parseListen(address);
  return formatHostPort({ host: isIP(host) === 0 ? "::" : host, port });
}

/**
 * Describes how `--peers` differs from the configuration in the data directory; null if they match. A member with data
 * ignores `--peers`, and starts anyway, because the two also differ during a recovery or a membership change.
 */
export function describeMismatch(self: MemberId, peers: readonly Peer[], configuration: Configuration): string | null {
  if (!isMember(configuration, self))
    return `The cluster has removed or replaced the member in this directory. To empty the directory, run this with its endpoint: synod member reset ${self}`;
  const members = allMembers(configuration);
  const nonMembers = without(peers, members);
  const unlisted = without(members, peers);
  const sentences: string[] = [];
  if (nonMembers.length > 0)
    sentences.push(
      `Its cluster lacks the listed ${formatPeers(nonMembers)}. That is normal during a join. If it lasts, check that no second cluster runs there.`,
    );
  if (unlisted.length > 0)
    sentences.push(
      `Its list lacks ${formatPeers(unlisted)}. With an empty directory, it would not look for data there.`,
    );
  return sentences.length === 0 ? null : sentences.join(" ");
}

function without(all: readonly Peer[], some: readonly Peer[]): Peer[] {
  return all.filter((peer) => !some.some(({ name, address }) => name === peer.name && address === peer.address));
}
