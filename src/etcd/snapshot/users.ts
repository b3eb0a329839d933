import protobuf from "protobufjs";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { bytesOf, byteStringOf } from "../../store/key.ts";
import { decodeName } from "../../store/etcd-users/etcd-principal.ts";
import { byStart, exclusiveEnd } from "../../store/etcd-users/key-spans.ts";
import { ACCESS_TYPES, type Permission } from "../../store/etcd-users/user-change.ts";
import { type Role, ROOT, type User, type UserList } from "../../store/etcd-users/user-table.ts";
import { BCRYPT_COST, isUsableHash } from "../../store/etcd-users/password-hash.ts";
import type { Entry } from "./bolt-format.ts";
import type { BoltReader } from "./bolt-reader.ts";
import { counterOf } from "./records.ts";

const { root: SCHEMA } = protobuf.parse(`syntax = "proto3";
message Options { bool noPassword = 1; }
message User { bytes name = 1; string password = 2; repeated bytes roles = 3; Options options = 4; }
message Permission { int32 type = 1; bytes start = 2; bytes end = 3; }
message Role { bytes name = 1; repeated Permission permissions = 2; }
`);

interface Stored {
  User: { password: string; roles: Uint8Array[]; options: { noPassword: boolean } | null };
  Role: { permissions: { type: number; start: Uint8Array; end: Uint8Array }[] };
}

/**
 * Reads the users and roles of an etcd snapshot. Throws `DecodeError`, or `SYNOD_ERR_BAD_REQUEST` for a password that
 * synod cannot check.
 */
export function readUsers(bolt: BoltReader): UserList {
  const settings = new Map(Array.from(bolt.entries("auth"), ({ key, value }) => [key.toString(), Buffer.from(value)]));
  const counter = settings.get("authRevision") ?? Buffer.alloc(8);
  if (counter.length !== 8) throw new DecodeError("the revision of its users is malformed");
  const revision = Math.max(1, counterOf(counter.readBigInt64BE()));
  const enabled = settings.get("authEnabled")?.some((byte) => byte !== 0) === true;
  const users = Array.from(bolt.entries("authUsers"), (entry) => decodeUser(entry, revision));
  if (enabled && !users.some(({ name, roles }) => name === ROOT && roles.includes(ROOT)))
    throw new DecodeError("authentication is enabled, but there is no root user");
  return { enabled, revision, users, roles: Array.from(bolt.entries("authRoles"), decodeRole) };
}

function decodeUser({ key, value }: Entry, passwordRevision: number): User {
  const name = decodeName(key);
  const { password, roles, options } = decode("User", value);
  const passwordHash = options?.noPassword === true ? "" : password;
  if (passwordHash !== "" && !isUsableHash(passwordHash))
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `The password of the user ${JSON.stringify(name)} is not a bcrypt hash with a cost of at most ${BCRYPT_COST.max}. ` +
        "Nothing was changed. Set it again in an etcd with a lower --bcrypt-cost, and save a new snapshot.",
    );
  return { name, passwordHash, passwordRevision, roles: roles.map(decodeName).sort() };
}

/** Decodes an etcd role. Merges duplicate key ranges and drops empty ones, which etcd can store but synod cannot. */
function decodeRole({ key, value }: Entry): Role {
  const byRange = new Map<string, Permission>();
  for (const stored of decode("Role", value).permissions) {
    const [start, end] = [byteStringOf(Buffer.from(stored.start)), byteStringOf(Buffer.from(stored.end))];
    const access = ACCESS_TYPES[stored.type];
    if (access === undefined || exclusiveEnd(start, end) <= start) continue;
    const range = JSON.stringify([start, end]);
    const earlier = byRange.get(range)?.access ?? access;
    byRange.set(range, { access: earlier === access ? access : "readWrite", start, end });
  }
  return { name: decodeName(key), permissions: [...byRange.values()].sort(byStart) };
}

function decode<Type extends keyof Stored>(type: Type, bytes: Uint8Array): Stored[Type] {
  try {
    return SCHEMA.lookupType(type).decode(bytes) as unknown as Stored[Type];
  } catch {
    throw new DecodeError("a user or role is not valid protobuf");
  }
}

/** The buckets that `readUsers` reads. */
export function userBuckets({ enabled, revision, users, roles }: UserList): Record<string, () => Iterable<Entry>> {
  const counter = Buffer.alloc(8);
  counter.writeBigInt64BE(BigInt(revision));
  return {
    auth: () => [
      { key: Buffer.from("authEnabled"), value: Buffer.of(enabled ? 1 : 0) },
      { key: Buffer.from("authRevision"), value: counter },
    ],
    authRoles: () => entriesOf("Role", roles, storedRole),
    authUsers: () => entriesOf("User", users, storedUser),
  };
}

function storedUser({ passwordHash: password, roles }: User): Stored["User"] {
  const names = roles.map((role) => Buffer.from(role)).sort((one, other) => one.compare(other));
  return { password, roles: names, options: { noPassword: password === "" } };
}

function storedRole(role: Role): Stored["Role"] {
  const permissions = role.permissions.map(({ access, start, end }) => ({
    type: ACCESS_TYPES.indexOf(access),
    start: bytesOf(start),
    end: bytesOf(end),
  }));
  return { permissions };
}

/** Encodes users or roles as bucket entries. bbolt needs them sorted by UTF-8, while synod sorts them by UTF-16. */
function* entriesOf<T extends User | Role>(
  type: keyof Stored,
  all: readonly T[],
  store: (one: T) => object,
): Iterable<Entry> {
  const message = SCHEMA.lookupType(type);
  const named = all.map((one) => ({ key: Buffer.from(one.name), one })).sort((a, b) => a.key.compare(b.key));
  for (const { key, one } of named) yield { key, value: message.encode({ name: key, ...store(one) }).finish() };
}
