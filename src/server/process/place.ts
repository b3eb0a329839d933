import { badRequest } from "../../base/input/checks.ts";
import { type HostPort, parseListen } from "../../base/system/host-port.ts";
import { defaultListen, ownEntry, parsePeers, type Peer } from "../founding/peer-list.ts";

/** The address of a member, and how it finds its cluster. */
export interface Place {
  /** The address to listen on. */
  readonly address: HostPort;
  readonly moreAddresses: readonly HostPort[];
  /** Null for a member that waits to be bootstrapped or added. */
  readonly peers: readonly Peer[] | null;
  readonly existing: boolean;
}

export interface PlaceOptions {
  readonly name?: string;
  readonly listen?: string;
  readonly alsoListen?: readonly string[];
  readonly peers?: string;
  readonly existing?: boolean;
}

/** Throws `SYNOD_ERR_BAD_REQUEST`. */
export function readPlace({ name = "", listen, alsoListen = [], peers: list, existing = false }: PlaceOptions): Place {
  const moreAddresses = alsoListen.map(parseListen);
  if (list === undefined) {
    if (existing) throw badRequest("--existing needs --peers.");
    if (listen === undefined) throw badRequest("A member needs an address: give --listen or --peers.");
    return { address: parseListen(listen), moreAddresses, peers: null, existing };
  }
  const peers = parsePeers(list);
  const own = ownEntry(peers, name);
  return { address: parseListen(listen ?? defaultListen(own)), moreAddresses, peers, existing };
}
