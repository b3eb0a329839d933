import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import { type ByteString, bytesOf, byteStringOf } from "../key.ts";
import { decodeName } from "./etcd-principal.ts";

/**
 * The kinds of access that a role can grant. Keep the order: an index is the number in etcd's `Permission.Type` enum,
 * and in our commands and snapshots.
 */
export const ACCESS_TYPES = ["read", "write", "readWrite"] as const;

/** Access to a range of keys. `start` and `end` have the same meaning as in a `KeyRange`. */
export interface Permission {
  readonly access: (typeof ACCESS_TYPES)[number];
  readonly start: ByteString;
  readonly end: ByteString;
}

/** A change to etcd's users and roles. */
export type UserChange =
  | { readonly kind: "enable" | "disable" }
  /** An empty `passwordHash` adds a user who can only log in with a client certificate. */
  | { readonly kind: "addUser" | "changePassword"; readonly user: string; readonly passwordHash: string }
  | { readonly kind: "deleteUser"; readonly user: string }
  | { readonly kind: "grantRole" | "revokeRole"; readonly user: string; readonly role: string }
  | { readonly kind: "addRole" | "deleteRole"; readonly role: string }
  /** Revoking ignores `permission.access`. */
  | { readonly kind: "grantPermission" | "revokePermission"; readonly role: string; readonly permission: Permission }
  /** Gives the user root this password and the root role, and enables authentication, in one step. */
  | { readonly kind: "requireRoot"; readonly passwordHash: string }
  /** Gives the command's principal a token. The member that received the request has checked the password. */
  | { readonly kind: "logIn"; readonly tokenHash: string; readonly expiresAtMs: number };

/** The kinds of change to users and roles. Only append, because a kind's index is the first byte of its encoding. */
const KINDS: readonly UserChange["kind"][] = [
  "enable",
  "disable",
  "addUser",
  "changePassword",
  "deleteUser",
  "grantRole",
  "revokeRole",
  "addRole",
  "deleteRole",
  "grantPermission",
  "revokePermission",
  "logIn",
  "requireRoot",
];

/**
 * The changes that are refused when space runs out. `logIn` is not among them, because the number of tokens is bounded,
 * and root must be able to log in to free space.
 */
const GROWING: ReadonlySet<string | undefined> = new Set(["addUser", "grantRole", "addRole", "grantPermission"]);

/** Whether this encoded change is rejected when the disk or memory is full. */
export function growsUsers(change: Uint8Array): boolean {
  return GROWING.has(KINDS[change[0] as number]);
}

export function writeUserChange(writer: ByteWriter, change: UserChange): ByteWriter {
  writer.u8(KINDS.indexOf(change.kind));
  if ("user" in change) writer.text(change.user);
  if ("role" in change) writer.text(change.role);
  if ("passwordHash" in change) writer.text(change.passwordHash);
  if ("permission" in change) writePermission(writer, change.permission);
  if ("tokenHash" in change) writer.text(change.tokenHash).u53(change.expiresAtMs);
  return writer;
}

/** Decodes a change to users or roles. The result shares no memory with the input. Throws `DecodeError`. */
export function readUserChange(reader: ByteReader): UserChange {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) throw new DecodeError("unknown change to users");
  switch (kind) {
    case "enable":
    case "disable":
      return { kind };
    case "addUser":
    case "changePassword":
      return { kind, user: readName(reader), passwordHash: reader.text() };
    case "deleteUser":
      return { kind, user: readName(reader) };
    case "grantRole":
    case "revokeRole":
      return { kind, user: readName(reader), role: readName(reader) };
    case "addRole":
    case "deleteRole":
      return { kind, role: readName(reader) };
    case "grantPermission":
    case "revokePermission":
      return { kind, role: readName(reader), permission: readPermission(reader) };
    case "requireRoot":
      return { kind, passwordHash: reader.text() };
    case "logIn":
      return { kind, tokenHash: reader.text(), expiresAtMs: reader.u53() };
  }
}

export function readName(reader: ByteReader): string {
  return decodeName(reader.bytes());
}

export function writePermission(writer: ByteWriter, { access, start, end }: Permission): void {
  writer.u8(ACCESS_TYPES.indexOf(access)).bytes(bytesOf(start)).bytes(bytesOf(end));
}

export function readPermission(reader: ByteReader): Permission {
  const access = ACCESS_TYPES[reader.u8()];
  if (access === undefined) throw new DecodeError("unknown permission type");
  return { access, start: byteStringOf(reader.bytes()), end: byteStringOf(reader.bytes()) };
}
