import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { readMemberId, writeMemberId } from "../../paxos/encoding.ts";
import { type MemberId, NO_MEMBER_ID } from "../../paxos/ids.ts";

/** How a member introduces itself, in the first frame of a link. */
export interface Hello {
  readonly cluster: string;
  /** The name of its state machine. */
  readonly machine: string;
  readonly memberId: MemberId;
  /** The member's name, for display only. */
  readonly memberName: string;
  /** Random for each boot, to distinguish a restarted peer from a second link from the same process. */
  readonly boot: string;
  /** The newest and the oldest version of the message format that the member knows. */
  readonly version: number;
  readonly oldestVersion: number;
}

/** The addresses of the dialing member (`from`) and the dialed one (`to`), as the dialer's configuration has them. */
export interface Route {
  readonly from: string;
  readonly to: string;
}

const NO_ROUTE: Route = { from: "", to: "" };

export interface HelloFrame {
  readonly route: Route;
  readonly hello: Hello;
  /** The member that the sender dialed; null if the sender was dialed. */
  readonly dialled: MemberId | null;
}

const MAGIC = 0x444e5953; // "SYND" as bytes
const MAX_FRAME_BYTES = 2_048;
/** The limit of a WebSocket ping's payload. `Connection.challenge` sends the boot nonce in a ping. */
const MAX_BOOT_BYTES = 125;

/** Encodes a hello. Later versions may only add optional fields at the end, so that every version can decode it. */
export function encodeHello(hello: Hello, dialled: MemberId | null, route = NO_ROUTE): Uint8Array {
  const writer = new ByteWriter().u32(MAGIC).u32(hello.version).u32(hello.oldestVersion);
  writeMemberId(writer, dialled ?? NO_MEMBER_ID);
  writeMemberId(writer, hello.memberId);
  writer.text(route.from).text(route.to);
  return writer.text(hello.cluster).text(hello.memberName).text(hello.boot).text(hello.machine).finish();
}

/** Decodes a hello of this or a later version. Throws `DecodeError`. */
export function decodeHello(frame: Uint8Array): HelloFrame {
  if (frame.length > MAX_FRAME_BYTES) throw new DecodeError(`a hello of ${frame.length} bytes`);
  const reader = new ByteReader(frame);
  if (reader.u32() !== MAGIC) throw new DecodeError("not a hello");
  const version = reader.u32();
  const oldestVersion = reader.u32();
  if (oldestVersion > version) throw new DecodeError("a hello whose oldest version is newer than its newest");
  const dialled = readMemberId(reader);
  const memberId = readMemberId(reader);
  if (memberId === NO_MEMBER_ID) throw new DecodeError("a hello without a member id");
  const route = { from: reader.text(), to: reader.text() };
  const hello = {
    cluster: reader.text(),
    memberId,
    memberName: reader.text(),
    boot: reader.text(),
    machine: reader.text(),
    version,
    oldestVersion,
  };
  if (Buffer.byteLength(hello.boot) > MAX_BOOT_BYTES) throw new DecodeError("the nonce of the boot is too long");
  return { hello, route, dialled: dialled === NO_MEMBER_ID ? null : dialled };
}
