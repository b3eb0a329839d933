import { badRequest } from "../../base/input/checks.ts";
import { parseListen } from "../../net/host-port.ts";
import type { ListenAddress } from "../../net/listen.ts";
import { defaultListen, ownEntry, parsePeers, type Peer } from "../../engine/bootstrap/peer-list.ts";

/** The address of a member, and how it finds its cluster. */
export interface Place {
  /** The address to listen on. */
  readonly address: ListenAddress;
  readonly moreAddresses: readonly ListenAddress[];
  readonly unixPeers: boolean;
  /** Null for a member that waits to be bootstrapped or added. */
  readonly peers: readonly Peer[] | null;
  readonly existing: boolean;
}

export interface PlaceOptions {
  readonly name?: string;
  readonly listen?: string;
  readonly alsoListen?: readonly string[];
  readonly unixPeers?: boolean;
  readonly peers?: string;
  readonly existing?: boolean;
}

/** Parses the options for the listen address and the peers. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function readPlace(options: PlaceOptions): Place {
  const { name = "", listen, alsoListen = [], peers: list, existing = false, unixPeers = false } = options;
  const parse = (text: string): ListenAddress => (unixPeers ? { path: text } : parseListen(text));
  const moreAddresses = alsoListen.map(parse);
  if (list === undefined) {
    if (existing) throw badRequest("--existing needs --peers.");
    if (listen === undefined) throw badRequest("A member needs an address: give --listen or --peers.");
    return { address: parse(listen), unixPeers, moreAddresses, peers: null, existing };
  }
  const peers = parsePeers(list);
  const own = ownEntry(peers, name);
  return { address: parse(listen ?? defaultListen(own)), unixPeers, moreAddresses, peers, existing };
}
