import { bound } from "../base/codec/bound.ts";
import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import { MAX_MEMBERS } from "../base/limits.ts";
import type { Ballot } from "./ballot.ts";
import { type Configuration, MAX_REMOVED, type MemberInfo } from "./configuration.ts";
import { type MemberId, type Slot } from "./ids.ts";

const MEMBER_ID_BYTES = 16;
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

// There are few member ids, and each is converted millions of times. Cache the latest conversions.
const MAX_CACHED = bound("cachedMemberIds", 64);
const bytesByMemberId = new Map<MemberId, Uint8Array>();

function memberIdBytes(memberId: MemberId): Uint8Array {
  const known = bytesByMemberId.get(memberId);
  if (known !== undefined) return known;
  const bytes = new Uint8Array(MEMBER_ID_BYTES);
  for (let index = 0; index < MEMBER_ID_BYTES; index++) {
    bytes[index] = Number.parseInt(memberId.slice(index * 2, index * 2 + 2), 16);
  }
  if (bytesByMemberId.size >= MAX_CACHED.value) bytesByMemberId.clear();
  bytesByMemberId.set(memberId, bytes);
  return bytes;
}

export function writeMemberId(writer: ByteWriter, memberId: MemberId): ByteWriter {
  return writer.raw(memberIdBytes(memberId));
}

export function readMemberId(reader: ByteReader): MemberId {
  // Look the id up in a cache that is indexed by its first byte. Ids are random, so they rarely collide there.
  const place = reader.peek();
  const known = readLast[place];
  if (known !== undefined && reader.readsAs(known.bytes)) return known.memberId;
  const bytes = reader.raw(MEMBER_ID_BYTES);
  const memberId = memberIdText(bytes);
  readLast[place] = { bytes: bytes.slice(), memberId };
  return memberId;
}

const readLast: { readonly bytes: Uint8Array; readonly memberId: MemberId }[] = [];

function memberIdText(bytes: Uint8Array): MemberId {
  let text = "";
  for (const byte of bytes) text += HEX[byte];
  return text as MemberId;
}

export function writeBallot(writer: ByteWriter, ballot: Ballot): ByteWriter {
  return writeMemberId(writer.u53(ballot.round), ballot.memberId);
}

export function readBallot(reader: ByteReader): Ballot {
  return { round: reader.u53(), memberId: readMemberId(reader) };
}

export function readSlot(reader: ByteReader): Slot {
  return reader.u53() as Slot;
}

export function writeConfiguration(writer: ByteWriter, configuration: Configuration): ByteWriter {
  for (const members of [configuration.voters, configuration.learners]) {
    writer.u8(members.length);
    for (const member of members) writeMemberId(writer, member.id).text(member.name).text(member.address);
  }
  writer.u8(configuration.removed.length);
  for (const memberId of configuration.removed) writeMemberId(writer, memberId);
  return writer;
}

export function readConfiguration(reader: ByteReader): Configuration {
  return { voters: readMembers(reader), learners: readMembers(reader), removed: readRemoved(reader) };
}

function readRemoved(reader: ByteReader): MemberId[] {
  const count = reader.u8();
  if (count > MAX_REMOVED) throw new DecodeError(`${count} removed members exceed the bound of ${MAX_REMOVED}`);
  const removed: MemberId[] = [];
  for (let index = 0; index < count; index++) removed.push(readMemberId(reader));
  return removed;
}

function readMembers(reader: ByteReader): MemberInfo[] {
  const count = reader.u8();
  if (count > MAX_MEMBERS) throw new DecodeError(`${count} members exceed the bound of ${MAX_MEMBERS}`);
  const members: MemberInfo[] = [];
  for (let index = 0; index < count; index++) {
    members.push({ id: readMemberId(reader), name: reader.text(), address: reader.text() });
  }
  return members;
}
