import type { MemberInfo } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { Connection } from "./connection.ts";
import type { Dialer } from "./redial.ts";
import type { Hello } from "./hello.ts";
import { type LinkCounters, type LinkStatus, newCounters } from "./link-status.ts";

/** The connection that carries messages, and the peer's hello. */
export interface Link {
  readonly connection: Connection;
  readonly hello: Hello;
  /** When the link came up, on the transport's clock. */
  readonly upSinceMs: number;
}

/**
 * A connection from a second process with the id of a linked peer: the peer has restarted, or its volume was copied.
 */
export interface Rival {
  readonly connection: Connection;
  readonly hello: Hello;
  readonly cancel: Cancel;
}

/** The transport's view of another member: its link, and the state needed to establish one. */
export class Peer {
  readonly memberId: MemberId;
  readonly counters: LinkCounters = newCounters();
  /** Null for a member that is not in our list. Such a peer may dial us, but we never dial it. */
  info: MemberInfo | null = null;
  dialer: Dialer | null = null;
  link: Link | null = null;
  /** A connection that we dialed and sent our hello on. The peer's hello has not arrived yet. */
  greeting: Connection | null = null;
  /** A second process with this member id. It waits until we know whether the existing link is alive. */
  rival: Rival | null = null;
  /** See `LinkStatus`. */
  refused: string | null = null;

  constructor(memberId: MemberId) {
    this.memberId = memberId;
  }

  status(): LinkStatus {
    const dialling = this.greeting !== null || this.dialer?.dialling === true;
    return {
      peer: this.memberId,
      name: this.info?.name ?? this.link?.hello.memberName ?? "",
      state: this.link !== null ? "up" : dialling ? "dialing" : "down",
      address: this.dialer?.address ?? this.info?.address ?? null,
      queuedBytes: this.link?.connection.queuedBytes ?? 0,
      refused: this.refused,
      ...this.counters,
    };
  }
}
