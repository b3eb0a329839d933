import { decodePeerMessage, encodePeerMessage, type PeerMessage } from "./peer-messages.ts";

/**
 * The format of messages between members. Two members use the newest version that both know, so that a cluster can be
 * upgraded one member at a time: a release that changes the format still reads and writes the previous version.
 *
 * A member that knows version `n` of the format also understands version `n` of the state. So members learn from the
 * handshake of their links who understands what (rule 25a, rolling updates).
 */
export interface PeerCodec {
  readonly oldest: number;
  readonly newest: number;
  /** The result may be sent to several peers that use the same version. */
  encode(message: PeerMessage, version: number): Uint8Array;
  /** Byte arrays in the message are views of `bytes`. Throws `DecodeError`. */
  decode(bytes: Uint8Array, version: number): PeerMessage;
}

/**
 * The codec of a member that acts like a release which knows only the versions up to `held`. That keeps the state from
 * being raised, so that all members can roll back to that release. It has no effect on a member whose folder already
 * admits `current`. Undefined: nothing is held.
 */
export function codecUpTo(held: number | undefined, current: number): PeerCodec {
  const newest = Math.min(PEER_CODEC.newest, Math.max(held ?? Infinity, current));
  return { ...PEER_CODEC, newest };
}

export const PEER_CODEC: PeerCodec = Object.freeze({
  oldest: 1,
  newest: 3,
  encode: encodePeerMessage,
  decode: decodePeerMessage,
});
