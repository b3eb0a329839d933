import type { StateMachine } from "../../state-machine.ts";
import { decodePeerMessage, encodePeerMessage, type PeerMessage } from "./peer-messages.ts";

/**
 * The format of messages between members. Two members use the newest version that both know, so that a cluster can be
 * upgraded one member at a time: a release that changes the format still reads and writes the previous version.
 *
 * A member that knows version `n` of the format also understands version `n` of the state. So the link handshake tells
 * members which versions each peer supports (rule 25a, rolling updates).
 */
export interface PeerCodec {
  readonly oldest: number;
  readonly newest: number;
  /** Encodes a message in this version of the format. The bytes may be sent to several peers that use that version. */
  encode(message: PeerMessage, version: number): Uint8Array;
  /** Byte arrays in the message are views into `bytes`. Throws `DecodeError`. */
  decode(bytes: Uint8Array, version: number): PeerMessage;
}

/**
 * Returns a codec that makes this member act like a release that supports versions only up to `held`. This keeps the
 * state version from being raised, so all members can roll back to that release. The cap is never lower than `current`,
 * the version that the data directory already allows. If `held` is undefined, there is no cap.
 */
export function codecUpTo(machine: StateMachine, held: number | undefined, current: number): PeerCodec {
  const newest = Math.min(machine.versions.newest, Math.max(held ?? Infinity, current));
  return { ...peerCodec(machine), newest };
}

export function peerCodec({ versions, results }: StateMachine): PeerCodec {
  return {
    oldest: versions.first,
    newest: versions.newest,
    encode: (message) => encodePeerMessage(message, results),
    decode: (bytes) => decodePeerMessage(bytes, results),
  };
}
