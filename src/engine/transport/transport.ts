import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { WebSocket } from "ws";
import { assert } from "../../base/codec/assert.ts";
import { ANY_CERTIFICATE, type Route } from "../../net/route.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { Cancel, Timers } from "../../base/time/clock.ts";
import { channelId } from "../../security/cluster-key/channel-id.ts";
import { Connection, type ConnectionEvents } from "./connection.ts";
import { Dialer } from "./redial.ts";
import { CLOSE, type Rejection, inboundWins, checkHello, runsTwice } from "./handshake.ts";
import { decodeHello, encodeHello, type Hello, type HelloFrame } from "./hello.ts";
import { DEFAULT_LIMITS, type TransportLimits } from "./limits.ts";
import { isProofFrame, type LinkKeys, LinkProof, NOT_ENCRYPTED } from "./link-proof.ts";
import type { LinkStatus } from "./link-status.ts";
import { NameLookup } from "../../net/name-lookup.ts";
import { Peer } from "./peer.ts";
import type { Priority } from "./send-queue.ts";
import { WsFactory } from "./ws-factory.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { remoteAddressOf } from "../../net/tcp-socket.ts";

/** The reason for closing a second connection between the same two members. */
const DUPLICATE_LINK = "the two members already have another link";
const NO_COMMON_TLS = "the peer does not speak TLS, or has no version or cipher suite in common with this member";

/** A link that one side refused. It is retried with backoff. */
export interface Refusal extends Rejection {
  /** The member that we dialed; null if it dialed us. */
  readonly dialled: MemberId | null;
  /** Which side refused. */
  readonly by: "us" | "peer";
  /** The IP address of the other side, if we refused. */
  readonly address?: string | undefined;
}

/** Receives link events and messages, synchronously. Never called after `close`. */
export interface TransportListener {
  /** `message` may be a view of a larger buffer. It never changes, but copy it if you hold on to it. */
  onMessage(from: MemberId, message: Uint8Array): void;
  onLinkUp(peer: MemberId, hello: Hello): void;
  /** The link is down. Messages in transit, in either direction, are lost. */
  onLinkDown(peer: MemberId, reason: string): void;
  /** A member of another cluster has dialed us. It has proved the key or its certificate, if we require one. */
  onCall?(frame: HelloFrame): void;
  onRefused?(refusal: Refusal): void;
  /** Dials of a peer keep failing, although neither side refuses the link. Called again and again. */
  onUnreachable?(link: LinkStatus, cause: string): void;
}

export interface TransportOptions {
  /**
   * Returns this member's hello, for each handshake. Between calls only its oldest supported version may change, and
   * only upward.
   */
  hello(): Hello;
  /** The address of this member in its configuration. */
  ownAddress?(): string | null;
  /** Set while this member has no cluster. The transport reports who dials it (`onCall`), and closes the connection. */
  readonly listensOnly?: boolean;
  readonly peers: readonly MemberInfo[];
  /** Returns a peer's current host:port. Called on every dial. Null or an error counts as a failed dial. */
  resolve(peer: MemberInfo): string | null | Promise<string | null>;
  readonly listener: TransportListener;
  /**
   * The cluster's keys. With keys, links are encrypted, and both sides must prove that they hold one. Without keys,
   * links are unencrypted, and only established with members that have none either.
   */
  readonly keys?: LinkKeys | null;
  /**
   * The connection options, such as TLS, for dialing peers if there is no cluster key. With TLS, it is the HTTP
   * server's job to verify the peers that dial us.
   */
  readonly route?: Route | undefined;
  /** Resolves host names, on every dial. */
  readonly names?: NameLookup;
  /** Uniform in [0, 1), for jitter. */
  random(): number;
  readonly clock?: Timers;
  readonly limits?: Partial<TransportLimits>;
}

/**
 * Maintains the links of one member to all others. Each pair has one WebSocket connection, dialed by either side, which
 * carries messages with two priorities. A message arrives intact and in order within its priority, or its link goes
 * down.
 */
export class Transport {
  readonly #options: TransportOptions;
  readonly #listener: TransportListener;
  readonly #clock: Timers;
  readonly #limits: TransportLimits;
  readonly #self: MemberId;
  readonly #ws: WsFactory;
  readonly #route: Route;
  readonly #peers = new Map<MemberId, Peer>();
  /** The peer of each open connection; null until an inbound connection has sent its hello. */
  readonly #connections = new Map<Connection, Peer | null>();
  readonly #events: ConnectionEvents;
  #members: readonly MemberInfo[];
  #immediate: NodeJS.Immediate | null = null;
  #cancelLiveness: Cancel | null = null;
  #state: "new" | "started" | "closed" = "new";
  #closing: Promise<void> | null = null;

  constructor(options: TransportOptions) {
    this.#options = options;
    this.#listener = options.listener;
    this.#clock = options.clock ?? systemClock;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#self = options.hello().memberId;
    this.#ws = new WsFactory(this.#limits);
    const { keys, route, names = new NameLookup() } = options;
    this.#route = { ...(keys ? ANY_CERTIFICATE : route), lookup: names.forSocket };
    this.#members = options.peers;
    this.#events = {
      proven: (connection) => this.#onProven(connection),
      unproven: (connection, fault) => this.#onUnproven(connection, fault),
      hello: (connection, frame) => this.#onHello(connection, frame),
      message: (connection, message) => this.#onMessage(connection, message),
      alive: (connection, question) => this.#onAlive(connection, question),
      ended: (connection, code, reason) => this.#onEnded(connection, code, reason),
    };
  }

  /** Starts to dial peers and to accept links. */
  start(): void {
    assert(this.#state === "new", "a transport is started only once");
    this.#state = "started";
    this.setPeers(this.#members);
    this.#checkLivenessLater();
  }

  /**
   * Replaces the list of members to keep links with. This member itself is skipped. Existing links to members that are
   * not in the list stay up until they close.
   */
  setPeers(peers: readonly MemberInfo[]): void {
    this.#members = peers;
    if (this.#state !== "started") return;
    const wanted = new Map(peers.filter((peer) => peer.id !== this.#self).map((peer) => [peer.id, peer]));
    for (const peer of this.#peers.values()) {
      if (!wanted.has(peer.memberId)) this.#forget(peer);
    }
    for (const info of wanted.values()) this.#want(info);
  }

  /**
   * Handles an upgrade request for `PEER_PATH` from the member's HTTP server. Never throws. The transport owns the
   * socket from here on. It calls `linked` if the connection becomes a link.
   */
  handleUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer, linked?: () => void): void {
    socket.on("error", () => {});
    if (this.#state !== "started" || !this.#hasRoomFor(remoteAddressOf(request.socket))) {
      socket.destroy();
      return;
    }
    this.#ws.accept(request, socket, head, (ws) => this.#connection(ws, socket as Socket, null, linked).begin());
  }

  /**
   * Whether to accept another inbound handshake. Above `pendingHandshakes`, only addresses with none pending are
   * accepted, so an attacker who stalls handshakes cannot lock peers out.
   */
  #hasRoomFor(address: string | undefined): boolean {
    const { pendingHandshakes } = this.#limits;
    const pending = [...this.#connections].filter(([, peer]) => peer === null);
    if (pending.length < pendingHandshakes) return true;
    return pending.length < 2 * pendingHandshakes && pending.every(([{ remoteAddress }]) => remoteAddress !== address);
  }

  /**
   * Queues `message` until the end of this turn of the event loop. Its bytes must not change after this call. An urgent
   * message that does not fit in a frame gets bulk priority.
   *
   * Returns false if the message was dropped, because there is no link or too much is queued. Throws if it exceeds the
   * maximum size.
   */
  send(to: MemberId, message: Uint8Array, priority: Priority): boolean {
    const { messageBytes } = this.#limits;
    assert(message.length <= messageBytes, `a message has at most ${messageBytes} bytes, not ${message.length}`);
    const peer = this.#peers.get(to);
    if (peer === undefined) return false;
    if (peer.link === null || !peer.link.connection.send(message, priority)) {
      peer.counters.dropped += 1;
      return false;
    }
    this.#immediate ??= setImmediate(() => {
      this.#immediate = null;
      this.flush();
    });
    return true;
  }

  /** The bytes that wait to be sent to a peer; 0 without a link. */
  queuedBytes(peer: MemberId): number {
    return this.#peers.get(peer)?.link?.connection.queuedBytes ?? 0;
  }

  /** Sends everything queued in this turn, in as few frames as possible. */
  flush(): void {
    for (const peer of this.#peers.values()) peer.link?.connection.flush();
  }

  /** Whether every member in our list has a link, and has proved on it a key that was not removed. */
  get peersUseCurrentKeys(): boolean {
    return [...this.#peers.values()].every(
      ({ info, link }) => info === null || this.#options.keys?.isCurrent(link?.connection.provenKey ?? "") === true,
    );
  }

  /** The link status of every member in our list, and of any other connected peer. */
  links(): LinkStatus[] {
    return [...this.#peers.values()].map((peer) => peer.status());
  }

  /**
   * Flushes as much as the sockets will take, then closes every link. Resolves when all sockets are closed, within 500
   * ms.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    for (const peer of this.#peers.values()) peer.link?.connection.flush(true);
    this.#state = "closed";
    if (this.#immediate !== null) clearImmediate(this.#immediate);
    this.#cancelLiveness?.();
    for (const peer of this.#peers.values()) {
      peer.dialer?.stop();
      peer.rival?.cancel();
    }
    for (const connection of this.#connections.keys()) connection.close(CLOSE.stopping, "the member is stopping");
    this.#connections.clear();
    this.#peers.clear();
    await this.#ws.allClosed();
  }

  #want(info: MemberInfo): void {
    const peer = this.#peers.getOrInsertComputed(info.id, (id) => new Peer(id));
    if (peer.info?.address !== info.address) peer.dialer?.forgetAddress();
    peer.info = info;
    if (peer.dialer !== null) return;
    peer.dialer = this.#dialer(peer);
    if (peer.link === null) peer.dialer.dialNow();
  }

  #forget(peer: Peer): void {
    peer.dialer?.stop();
    peer.dialer = null;
    peer.info = null;
    this.#drop(peer.greeting, "no longer in the member list");
    peer.greeting = null;
    if (peer.link === null) this.#peers.delete(peer.memberId);
  }

  #dialer(peer: Peer): Dialer {
    return new Dialer({
      encrypts: this.#route.tls !== undefined,
      limits: this.#limits,
      clock: this.#clock,
      random: () => this.#options.random(),
      resolve: () => (peer.info === null ? null : this.#options.resolve(peer.info)),
      connect: (url) => this.#ws.connect(url, this.#route),
      refusedTls: (message = this.#options.keys ? NOT_ENCRYPTED : NO_COMMON_TLS) => {
        peer.refused = message;
        const refusal = { code: CLOSE.unproven, message, hello: null };
        this.#listener.onRefused?.({ ...refusal, dialled: peer.memberId, by: "us" });
      },
      unreachable: (cause) => {
        // The peer may have stopped since it refused us, and an old refusal would suggest that it still runs.
        peer.refused = null;
        this.#listener.onUnreachable?.(peer.status(), cause);
      },
      opened: (ws, socket) => {
        peer.greeting = this.#connection(ws, socket, peer);
        peer.greeting.begin();
      },
    });
  }

  /** Wraps a new connection. `dialled` is the peer that we dialed; null for an inbound connection. */
  #connection(ws: WebSocket, socket: Socket, dialled: Peer | null, onOpen?: () => void): Connection {
    const dialledByUs = dialled !== null;
    const keys = this.#options.keys ?? null;
    const proof = keys === null ? null : new LinkProof(keys, dialledByUs, channelId(socket));
    const connection = new Connection({
      ws,
      socket,
      dialledByUs,
      proof,
      limits: this.#limits,
      clock: this.#clock,
      events: this.#events,
      onOpen,
    });
    this.#connections.set(connection, dialled);
    return connection;
  }

  /** The dialer sends its hello first. */
  #onProven(connection: Connection): void {
    const dialled = this.#connections.get(connection) ?? null;
    if (dialled === null) return;
    const from = this.#options.ownAddress?.() ?? "";
    connection.sendHello(
      encodeHello(this.#options.hello(), dialled.memberId, { from, to: dialled.info?.address ?? "" }),
    );
  }

  #onUnproven(connection: Connection, message: string): void {
    this.#refuse(connection, this.#connections.get(connection) ?? null, { code: CLOSE.unproven, message, hello: null });
  }

  #onHello(connection: Connection, frame: Uint8Array): void {
    const dialled = this.#connections.get(connection);
    assert(dialled !== undefined, "every open connection is registered");
    const keyless = (this.#options.keys ?? null) === null;
    if (keyless && isProofFrame(frame))
      return this.#onUnproven(connection, "the peer requires a key, but this member has none");
    const local = this.#options.hello();
    const checked = checkHello(frame, local, dialled?.memberId ?? null);
    const refusedHello = "code" in checked ? checked.hello : null;
    if (dialled === null && refusedHello !== null && refusedHello.cluster !== local.cluster)
      this.#listener.onCall?.(decodeHello(frame));
    if (this.#state === "closed") return;
    if (this.#options.listensOnly === true)
      return this.#drop(connection, "the peer belongs to no cluster yet", CLOSE.stopping);
    if ("code" in checked) {
      // Send our hello before refusing the peer's, so that the peer detects the same mismatch and reports it too.
      if (dialled === null && checked.code !== CLOSE.malformed) connection.sendHello(encodeHello(local, null));
      return this.#refuse(connection, dialled, checked);
    }
    if (dialled !== null) {
      dialled.greeting = null;
      this.#acceptDialled(dialled, connection, checked);
    } else {
      this.#onInbound(connection, checked, local);
    }
  }

  /**
   * Makes a connection that we dialed the peer's link, unless another process with the peer's id has connected
   * meanwhile. Then the existing link stays, and is probed: if its process is dead, it closes, and the next dial
   * succeeds.
   */
  #acceptDialled(peer: Peer, connection: Connection, hello: Hello): void {
    if (!isOtherBoot(peer, hello)) return this.#linkUp(peer, connection, hello);
    this.#drop(connection, DUPLICATE_LINK);
    peer.link?.connection.probe();
  }

  /**
   * A peer dials with a member id that already has a link, but from another boot. We ask over the existing link whether
   * that process is alive. If it answers, two processes run with the same member id, and the new one is refused
   * permanently (rule 13, lost disk, new member). If not, it was the previous boot, and the new link replaces it.
   */
  #challenge(peer: Peer, connection: Connection, hello: Hello): void {
    if (peer.rival !== null) return this.#drop(connection, "another connection with this member id is being checked");
    const cancel = this.#clock.schedule(this.#limits.challengeMs, () => this.#endChallenge(peer, "replaced"));
    peer.rival = { connection, hello, cancel };
    peer.link?.connection.challenge(hello.boot);
  }

  #endChallenge(peer: Peer, verdict: "replaced" | "copied"): void {
    const { rival } = peer;
    if (rival === null) return;
    peer.rival = null;
    rival.cancel();
    if (!this.#connections.has(rival.connection)) return;
    if (verdict === "copied") return this.#refuse(rival.connection, null, runsTwice(rival.hello));
    rival.connection.sendHello(encodeHello(this.#options.hello(), null));
    this.#linkUp(peer, rival.connection, rival.hello);
  }

  #onAlive(connection: Connection, question: string): void {
    const peer = this.#connections.get(connection) ?? null;
    if (peer?.link?.connection === connection && peer.rival?.hello.boot === question)
      this.#endChallenge(peer, "copied");
  }

  /** Dials a peer that has a new address at once. A dial of its old address could take seconds to time out. */
  redial(memberId: MemberId): void {
    const peer = this.#peers.get(memberId);
    if (peer?.link === null && peer.greeting === null) peer.dialer?.dialNow();
  }

  /** Closes the link to a peer after `probeMs`, unless the peer responds. */
  probe(memberId: MemberId): void {
    this.#peers.get(memberId)?.link?.connection.probe();
  }

  /** Closes the link to a peer that violates the protocol. Redials later if the peer is in our list. */
  drop(memberId: MemberId, reason: string): void {
    const peer = this.#peers.get(memberId);
    if (peer === undefined || peer.link === null) return;
    this.#drop(peer.link.connection, reason, CLOSE.malformed);
    this.#onLinkEnded(peer, reason);
  }

  #refuse(connection: Connection, dialled: Peer | null, verdict: Rejection): void {
    const address = connection.remoteAddress;
    this.#drop(connection, verdict.message, verdict.code);
    if (dialled !== null) {
      dialled.greeting = null;
      dialled.refused = verdict.message;
      dialled.dialer?.dialLater();
    }
    this.#listener.onRefused?.({ ...verdict, dialled: dialled?.memberId ?? null, by: "us", address });
  }

  #onInbound(connection: Connection, hello: Hello, local: Hello): void {
    const peer = this.#peers.get(hello.memberId) ?? new Peer(hello.memberId);
    if (peer.info === null && peer.link === null && this.#unknownLinks() >= this.#limits.unknownLinks) {
      const message = `too many links to unknown members: the limit is ${this.#limits.unknownLinks}`;
      return this.#refuse(connection, null, { code: CLOSE.tooManyUnknown, message, hello });
    }
    peer.dialer?.resetBackoff();
    const up =
      peer.link === null ? null : { dialledByUs: peer.link.connection.dialledByUs, boot: peer.link.hello.boot };
    const weAreSmaller = this.#self < peer.memberId;
    if (!inboundWins({ weAreSmaller, boot: hello.boot, up, greeting: peer.greeting !== null })) {
      this.#drop(connection, DUPLICATE_LINK);
      peer.link?.connection.probe();
      return;
    }
    if (isOtherBoot(peer, hello)) return this.#challenge(peer, connection, hello);
    connection.sendHello(encodeHello(local, null));
    this.#linkUp(peer, connection, hello);
  }

  #unknownLinks(): number {
    return [...this.#peers.values()].filter((peer) => peer.info === null).length;
  }

  /** Makes `connection` the link of `peer`, and closes the previous one. */
  #linkUp(peer: Peer, connection: Connection, hello: Hello): void {
    this.#replaceLink(peer);
    if (this.#state === "closed") return;
    peer.dialer?.stop();
    peer.refused = null;
    this.#drop(peer.greeting, DUPLICATE_LINK);
    peer.greeting = null;
    connection.open(peer.counters);
    this.#connections.set(connection, peer);
    this.#peers.set(peer.memberId, peer);
    peer.link = { connection, hello, upSinceMs: this.#clock.nowMs() };
    peer.counters.connects += 1;
    this.#listener.onLinkUp(peer.memberId, hello);
  }

  #replaceLink(peer: Peer): void {
    if (peer.link === null) return;
    const reason = "the peer made a new link";
    this.#drop(peer.link.connection, reason, CLOSE.replaced);
    this.#linkDown(peer, reason);
  }

  #linkDown(peer: Peer, reason: string): void {
    assert(peer.link !== null, "only a link that is up can go down");
    peer.counters.dropped += peer.link.connection.queuedMessages;
    peer.link = null;
    this.#listener.onLinkDown(peer.memberId, reason);
  }

  #onMessage(connection: Connection, message: Uint8Array): void {
    const peer = this.#connections.get(connection);
    assert(peer !== undefined && peer !== null, "messages arrive only over a link that is up");
    this.#listener.onMessage(peer.memberId, message);
  }

  #onEnded(connection: Connection, received: number, reason: string): void {
    const peer = this.#connections.get(connection) ?? null;
    // The close code `copied` says that another process runs with our member id, and makes this member stop voting. So
    // if the cluster has keys, trust it only from a peer that has proved that it holds one.
    const code = received === CLOSE.copied && !connection.proven ? CLOSE.unproven : received;
    this.#connections.delete(connection);
    if (peer === null) return;
    if (peer.link?.connection === connection) {
      this.#onLinkEnded(peer, reason);
      if (code === CLOSE.copied)
        this.#listener.onRefused?.({ code, message: reason, hello: null, dialled: null, by: "peer" });
      return;
    }
    peer.greeting = null;
    if (code < CLOSE.malformed || code === CLOSE.handshakeTimeout) return peer.dialer?.failed(reason);
    peer.dialer?.dialLater();
    if (code === CLOSE.duplicate) return;
    peer.refused = reason;
    this.#listener.onRefused?.({ code, message: reason, hello: null, dialled: peer.memberId, by: "peer" });
  }

  #onLinkEnded(peer: Peer, reason: string): void {
    const livedMs = this.#clock.nowMs() - (peer.link?.upSinceMs ?? 0);
    if (livedMs >= this.#limits.backoffResetMs) peer.dialer?.resetBackoff();
    if (peer.info === null) this.#peers.delete(peer.memberId);
    peer.dialer?.dialLater();
    this.#linkDown(peer, reason);
    this.#endChallenge(peer, "replaced");
  }

  #drop(connection: Connection | null, reason: string, code: number = CLOSE.duplicate): void {
    if (connection === null) return;
    this.#connections.delete(connection);
    connection.close(code, reason);
  }

  #checkLivenessLater(): void {
    this.#cancelLiveness = this.#clock.schedule(this.#limits.pingIntervalMs, () => {
      this.#checkLivenessLater();
      const accepted = this.#options.keys?.fingerprints;
      for (const connection of this.#connections.keys()) {
        connection.checkLiveness();
        if (accepted !== undefined) connection.checkKey(accepted);
      }
    });
  }
}

/** Whether the peer's existing link was made by another boot of its process. */
function isOtherBoot({ link }: Peer, hello: Hello): boolean {
  return link !== null && link.hello.boot !== hello.boot;
}
