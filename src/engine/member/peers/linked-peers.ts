import { assert } from "../../../base/codec/assert.ts";
import type { MemberInfo } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Message, OutgoingMessage } from "../../../paxos/messages.ts";
import type { PeerCodec } from "./peer-codec.ts";
import { priorityOf, type PeerMessage } from "./peer-messages.ts";

/** A member's interface to its peer links. src/engine/transport implements it. */
export interface PeerLinks {
  /**
   * Returns false if the message was dropped, because there is no link or too much is queued. `decoded` is the same
   * message for observers.
   */
  send(to: MemberId, message: Uint8Array, priority: "urgent" | "bulk", decoded: PeerMessage): boolean;
  flush(): void;
  /** The bytes that wait to be sent to a peer. */
  queuedBytes?(peer: MemberId): number;
  /** Sets the members to keep links with. */
  setPeers(peers: readonly MemberInfo[]): void;
  /** Closes the link to a peer that breaks the rules of the protocol. */
  drop?(peer: MemberId, reason: string): void;
  /** Closes the link to a peer within a second, unless the peer responds. */
  probe?(peer: MemberId): void;
}

/**
 * Tracks which peers have a link, and encodes messages in the version that both sides know. A link counts only while it
 * is open. `ForkGuard` opens it if the logs of both sides agree.
 */
export class LinkedPeers {
  readonly #links: PeerLinks;
  readonly #codec: PeerCodec;
  readonly #dropped: (reason: string) => void;
  readonly #versions = new Map<MemberId, number>();
  readonly #open = new Set<MemberId>();
  /** Caches the last core message sent. A message often goes to several members, but is encoded only once. */
  #encoded: { readonly message: Message; readonly version: number; readonly bytes: Uint8Array } | null = null;

  /** `dropped` is called for messages that were not sent, because there is no link or too much is queued. */
  constructor(links: PeerLinks, codec: PeerCodec, dropped: (reason: string) => void) {
    this.#links = links;
    this.#codec = codec;
    this.#dropped = dropped;
  }

  /** The link to `peer` is up, and both sides use `version`. */
  up(peer: MemberId, version: number): void {
    this.#versions.set(peer, version);
  }

  down(peer: MemberId): void {
    this.#versions.delete(peer);
  }

  open(peer: MemberId): void {
    assert(this.#versions.has(peer), "only a link that is up is opened");
    this.#open.add(peer);
  }

  /**
   * Restricts the link to log reports again (see `blocks`), without disconnecting. Returns false if it was not open.
   */
  close(peer: MemberId): boolean {
    return this.#open.delete(peer);
  }

  has(peer: MemberId): boolean {
    return this.#open.has(peer);
  }

  /**
   * Whether to drop a message to or from `peer`. Until `ForkGuard` has found that both logs agree, a link carries only
   * log reports.
   */
  blocks(peer: MemberId, message: PeerMessage): boolean {
    return !this.has(peer) && this.#versions.has(peer) && message.type !== "logReport";
  }

  /** The newest version that `peer` and this member both know; null without a link. */
  versionOf(peer: MemberId): number | null {
    return this.has(peer) ? this.#versionFor(peer) : null;
  }

  all(): Iterable<MemberId> {
    return this.#open;
  }

  /** The bytes that wait on the link to a peer. */
  queuedBytes(peer: MemberId): number {
    return this.#links.queuedBytes?.(peer) ?? 0;
  }

  /** Decodes a message. Its byte arrays are views into `bytes`. Throws `DecodeError`. */
  read(from: MemberId, bytes: Uint8Array): PeerMessage {
    return this.#codec.decode(bytes, this.#versionFor(from));
  }

  /** Sends a message from the core. */
  transmit({ to, message }: OutgoingMessage): void {
    const outer: PeerMessage = { type: "paxos", message };
    const version = this.#versionFor(to);
    if (this.#encoded?.message !== message || this.#encoded.version !== version) {
      this.#encoded = { message, version, bytes: this.#codec.encode(outer, version) };
    }
    this.#sendBytes(to, outer, this.#encoded.bytes);
  }

  /** Returns false if the message was dropped. */
  send(to: MemberId, message: PeerMessage): boolean {
    return this.#sendBytes(to, message, this.#codec.encode(message, this.#versionFor(to)));
  }

  #sendBytes(to: MemberId, message: PeerMessage, bytes: Uint8Array): boolean {
    const sent = !this.blocks(to, message) && this.#links.send(to, bytes, priorityOf(message), message);
    if (!sent) this.#dropped(message.type);
    return sent;
  }

  /** The message format version to use for `peer`. Without a link nothing is sent, so any version will do. */
  #versionFor(peer: MemberId): number {
    return this.#versions.get(peer) ?? this.#codec.oldest;
  }
}
