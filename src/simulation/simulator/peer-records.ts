import { PEER_CODEC } from "../../member/peers/peer-codec.ts";
import { memberIdOf } from "../scenario/names.ts";
import { checkRecords } from "../../server/transport/handshake.ts";
import type { Hello } from "../../server/transport/hello.ts";

/**
 * How many durable records each peer has reported to this process. The real handshake code decides whether to admit
 * peers that report fewer (rule 13, lost disk, new member).
 */
export class PeerRecords {
  readonly #known = new Map<number, number>();

  /** 0 if nothing is known. */
  known(peer: number): number {
    return this.#known.get(peer) ?? 0;
  }

  heard(peer: number, records: number): void {
    this.#known.set(peer, Math.max(records, this.known(peer)));
  }

  /** Whether a peer may connect with this many records. If so, remembers the number. */
  admits(peer: number, records: number): boolean {
    if (checkRecords(helloOf(peer, records), this.known(peer)) !== null) return false;
    this.heard(peer, records);
    return true;
  }

  /** Forgets all counts when the process exits. */
  clear(): void {
    this.#known.clear();
  }
}

/** The handshake message of a peer, with only the fields that matter here. */
function helloOf(peer: number, lastRecord: number): Hello {
  const { newest, oldest } = PEER_CODEC;
  return {
    cluster: "",
    memberId: memberIdOf(peer),
    memberName: String(peer),
    boot: "",
    version: newest,
    oldestVersion: oldest,
    lastRecord,
  };
}
