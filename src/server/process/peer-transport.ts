import { randomBytes } from "node:crypto";
import { isIPv6 } from "node:net";
import type { Logger } from "pino";
import { askIdentity } from "../../engine/calls/attempt.ts";
import { QUESTION_MS } from "../../engine/calls/member-client.ts";
import { boundedFetch } from "../../engine/calls/bounded-fetch.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type DialTls, hostOf, type Route } from "../../net/route.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { Gate } from "../gate/gate.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { fetchOver, fetchWith, type Fetch } from "../../security/credentials/authenticated-fetch.ts";
import { dial } from "../../security/credentials/dial.ts";
import type { BootstrapRecord, Identity, Storage } from "../../engine/storage/interface.ts";
import { CLOSE } from "../../engine/transport/handshake.ts";
import type { NameLookup } from "../../net/name-lookup.ts";
import { Transport } from "../../engine/transport/transport.ts";
import type { Member } from "../../engine/member/member.ts";
import type { PeerAddresses } from "./peer-addresses.ts";
import { repeatFilter } from "./repeat-filter.ts";
import type { Settings } from "./settings.ts";
import type { PeerCodec } from "../../engine/member/peers/peer-codec.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { HelloFrame } from "../../engine/transport/hello.ts";

/** TLS for links between members that have certificates instead of a cluster key. */
export interface LinkTls {
  /** Whether the other end of every link has proved that it is a member. */
  readonly verifiesPeers: boolean;
  /** With `mutual`, it also refuses a peer that does not ask for this member's certificate. */
  dialTls(host: string, mutual?: boolean): DialTls;
}

function routeOf(tls: LinkTls | null, unix: boolean, mutual = false): Route {
  return { unix, tls: tls === null ? undefined : (host) => tls.dialTls(host, mutual) };
}

/**
 * The `fetch` for all HTTP calls to other members. It protects them in the same way as the links between members.
 *
 * A member that verifies its peers refuses to call an empty member that does not, because that one would pass the data
 * on to anybody. Every bootstrap, restore and `member add` begins with such a call. A peer that has a cluster already
 * is exempt, so that verification can be turned on or off one member at a time, as in etcd. But an empty caller exempts
 * nobody: anybody can send a bootstrap record to a peer that does not verify, and the caller would adopt it.
 */
export function fetchForPeers(
  { keys, unixPeers }: Pick<Settings, "keys" | "unixPeers">,
  tls: LinkTls | null,
  names: NameLookup,
  isEmpty: () => boolean,
): Fetch {
  if (tls === null && !unixPeers) return boundedFetch(fetchByName(names, keys));
  const fetchAs = (mutual: boolean): Fetch =>
    boundedFetch(fetchWith({ route: { ...routeOf(tls, unixPeers, mutual), lookup: names.forSocket } }));
  const [toAny, toVerifying] = [fetchAs(false), fetchAs(true)];
  if (tls?.verifiesPeers !== true) return toAny;
  return (url, init) =>
    toVerifying(url, init).catch(async (error: unknown) => {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_UNTRUSTED" || isEmpty()) throw error;
      const identity = await askIdentity(toAny, new URL(url).origin, QUESTION_MS).catch(() => null);
      if (typeof identity?.cluster !== "string") throw error;
      return toAny(url, init);
    });
}

/** HTTP calls to other members that resolve host names the same way as links do. */
export function fetchByName(names: NameLookup, keys: KeyRing | null): Fetch {
  // `fetchWith` would load `dial` at the first call, when an update may have replaced the package's files.
  const send = keys === null ? fetchWith() : fetchOver((url, signal) => dial(url, { keys }, signal));
  return async (url, init) => {
    const target = new URL(url);
    const addresses = await names.find(hostOf(target));
    let failure: unknown;
    // Try each address: a name can have an IPv4 and an IPv6 address, while the peer listens on only one of them.
    for (const address of addresses) {
      target.hostname = isIPv6(address) ? `[${address}]` : address;
      try {
        return await send(target.href, init);
      } catch (error) {
        if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_UNREACHABLE") throw error;
        failure = error;
      }
    }
    throw failure;
  };
}

const ignore = (): void => {};

/** The transport of a member without a cluster. It makes no links. The caller starts it. */
export function createListener(
  { id, name }: Identity,
  keys: KeyRing | null,
  onCall: (frame: HelloFrame) => void,
): Transport {
  return new Transport({
    hello: () => ({
      cluster: "",
      machine: "",
      memberId: id,
      memberName: name,
      boot: "",
      version: 0,
      oldestVersion: 0,
    }),
    listensOnly: true,
    peers: [],
    resolve: () => null,
    random: () => systemClock.random(),
    keys,
    listener: { onCall, onMessage: ignore, onLinkUp: ignore, onLinkDown: ignore },
  });
}

/**
 * Connects `member` to its peers. The caller starts the transport.
 *
 * With keys or verified certificates, every peer has proved that it belongs to the cluster, even if this member does
 * not know it yet (rule 18, leaver still helps). Without them, anybody can claim that. So the member then accepts only
 * known peers, and ignores claims that another process runs with its id.
 */
export function createTransport(parts: {
  readonly storage: Storage;
  readonly bootstrap: BootstrapRecord;
  readonly member: Member;
  readonly machine: string;
  readonly codec: PeerCodec;
  readonly log: Logger;
  readonly gate: Pick<Gate, "refusedLink">;
  readonly keys: KeyRing | null;
  readonly tls: LinkTls | null;
  readonly unixPeers: boolean;
  readonly names: NameLookup;
  readonly addresses: PeerAddresses;
  readonly ownAddress: () => string | null;
  readonly onCall: (frame: HelloFrame) => void;
}): Transport {
  const { storage, bootstrap, member, codec, log, gate, keys, tls, names, addresses } = parts;
  const verifiesPeers = keys !== null || tls?.verifiesPeers === true;
  const boot = randomBytes(8).toString("hex");
  const earlierPeers = new Set(member.appliedSlot > 0 ? member.core.peers.map(({ id }) => id) : []);
  const isDue = repeatFilter(() => systemClock.nowMs());
  const nameOf = (peer: MemberId | null): string | null =>
    member.core.peers.find(({ id }) => id === peer)?.name ?? peer;
  return new Transport({
    hello: () => ({
      cluster: bootstrap.cluster,
      machine: parts.machine,
      memberId: storage.identity.id,
      memberName: storage.identity.name,
      boot,
      version: codec.newest,
      // Refuse peers of older releases as soon as the state may be upgraded to a version that they do not support.
      oldestVersion: Math.max(codec.oldest, storage.stateVersion),
    }),
    peers: member.core.peers,
    ownAddress: parts.ownAddress,
    resolve: (peer) => addresses.find(peer),
    random: () => systemClock.random(),
    keys,
    route: routeOf(tls, parts.unixPeers),
    names,
    listener: {
      onCall: parts.onCall,
      onMessage: (from, message) => {
        if (verifiesPeers || isOrWasMember(member, from)) member.receive(from, message);
      },
      onLinkUp: (peer, hello) => {
        log.info({ peer: hello.memberName }, "link up");
        addresses.forget(peer);
        member.linkUp(peer, Math.min(hello.version, codec.newest));
      },
      onLinkDown: (peer, reason) => {
        log.info({ peer: nameOf(peer), reason }, "link down");
        addresses.forget(peer);
        member.linkDown(peer);
      },
      onUnreachable: ({ peer, name, address, connects }, cause) => {
        // A newly added peer causes no warning, because it may take any time to start and to appear in DNS.
        const level = connects > 0 || earlierPeers.has(peer) ? "warn" : "info";
        // Rate-limit this log line. Its key includes `connects`, so that the first failure after each link is logged.
        if (isDue([peer, connects, cause].join())) log[level]({ peer: name, address, cause }, "cannot reach a peer");
      },
      onRefused: (refusal) => {
        // Log refusals of unidentified callers in the rate-limited audit log, because anybody can cause them.
        if (refusal.by === "us" && refusal.dialled === null && refusal.hello === null)
          return gate.refusedLink(refusal.address, refusal.message);
        if (isDue([refusal.by, refusal.code, refusal.dialled, refusal.hello?.memberId].join()))
          log.warn({ peer: refusal.hello?.memberName ?? nameOf(refusal.dialled), refusal }, "link refused");
        if (verifiesPeers && refusal.by === "peer" && refusal.code === CLOSE.copied)
          member.fence({ kind: "copied", reason: refusal.message });
      },
    },
  });
}

function isOrWasMember({ core }: Member, peer: MemberId): boolean {
  return core.peers.some(({ id }) => id === peer) || core.configuration.removed.includes(peer);
}
