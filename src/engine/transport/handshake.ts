import { DecodeError } from "../../base/codec/byte-reader.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { type Hello, type HelloFrame, decodeHello } from "./hello.ts";

/** The codes for closing a link. Those below 4000 are defined by WebSocket. */
export const CLOSE = {
  stopping: 1001,
  malformed: 4000,
  otherCluster: 4001,
  otherVersion: 4002,
  otherMemberId: 4003,
  self: 4004,
  duplicate: 4005,
  tooManyUnknown: 4006,
  handshakeTimeout: 4007,
  replaced: 4008,
  /** Two processes run with the same member id: its volume was copied (rule 13, lost disk, new member). */
  copied: 4009,
  /** One side requires a key, and the other has not proved that it holds it. */
  unproven: 4010,
  otherMachine: 4011,
} as const;

/** Why a hello was refused. */
export interface Rejection {
  readonly code: number;
  readonly message: string;
  /** The peer's hello, if it could be decoded. */
  readonly hello: Hello | null;
}

/**
 * Returns the peer's hello, or the reason to refuse it. `expected` is the member that we dialed; null if the peer
 * dialed us.
 */
export function checkHello(frame: Uint8Array, local: Hello, expected: MemberId | null): Hello | Rejection {
  let read: HelloFrame;
  try {
    read = decodeHello(frame);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { code: CLOSE.malformed, message: `malformed hello: ${error.message}`, hello: null };
  }
  if (linkVersion(local, read.hello) === null) {
    const message = `protocol versions ${versions(read.hello)}, not ${versions(local)}`;
    return { code: CLOSE.otherVersion, message, hello: read.hello };
  }
  return checkMember(read.hello, local, expected, read.dialled) ?? read.hello;
}

type Versions = Pick<Hello, "version" | "oldestVersion">;

/** The newest version that both members know; null if there is none. */
export function linkVersion(a: Versions, b: Versions): number | null {
  const spoken = Math.min(a.version, b.version);
  return spoken >= Math.max(a.oldestVersion, b.oldestVersion) ? spoken : null;
}

function versions({ version, oldestVersion }: Versions): string {
  return oldestVersion === version ? String(version) : `${oldestVersion} to ${version}`;
}

function checkMember(
  hello: Hello,
  local: Hello,
  expected: MemberId | null,
  dialled: MemberId | null,
): Rejection | null {
  if (hello.cluster !== local.cluster) {
    return { code: CLOSE.otherCluster, message: `cluster ${hello.cluster}, not ${local.cluster}`, hello };
  }
  if (hello.machine !== local.machine)
    return { code: CLOSE.otherMachine, message: `state machine ${hello.machine}, not ${local.machine}`, hello };
  if (hello.memberId === local.memberId)
    return { code: CLOSE.self, message: "this is the member itself or a copy of it", hello };
  if (expected !== null) {
    if (hello.memberId === expected) return null;
    return { code: CLOSE.otherMemberId, message: `member id ${hello.memberId}, expected ${expected}`, hello };
  }
  if (dialled === local.memberId) return null;
  if (dialled === null)
    return { code: CLOSE.malformed, message: "malformed hello: it does not say which member was dialled", hello };
  return { code: CLOSE.otherMemberId, message: `member id ${local.memberId}, but ${dialled} was dialled`, hello };
}

/** The refusal for a peer whose member id is in use by another live process (rule 13, lost disk, new member). */
export function runsTwice(hello: Hello): Rejection {
  return {
    code: CLOSE.copied,
    message: "copied or restored volume: another process runs with the same member id",
    hello,
  };
}

/** Our existing link and outbound connection attempt, if any, when a peer dials us. */
export interface ExistingLinks {
  /** Whether our member id sorts before the peer's. */
  readonly weAreSmaller: boolean;
  /** The boot nonce in the peer's new hello. */
  readonly boot: string;
  /** The link that is up. */
  readonly up: { readonly dialledByUs: boolean; readonly boot: string } | null;
  /** Whether we have dialed this peer, sent our hello, and are waiting for its hello. */
  readonly greeting: boolean;
}

/**
 * Whether an inbound link replaces the link or connection attempt that we already have to the same peer.
 *
 * Two members may dial each other at the same time. Both must then keep the same link: the one dialed by the member
 * with the smaller id. So the smaller one refuses the inbound link while its own is being established or is up. The
 * larger one drops its own attempt before any message was sent on it.
 *
 * In all other cases the peer has lost the link that we still consider up, or it would not have dialed. So the new link
 * wins.
 */
export function inboundWins({ weAreSmaller, boot, up, greeting }: ExistingLinks): boolean {
  if (!weAreSmaller) return true;
  if (greeting) return false;
  return !(up !== null && up.dialledByUs && up.boot === boot);
}
