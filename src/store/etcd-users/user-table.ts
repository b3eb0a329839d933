import { atLimit } from "../../base/limit-reached.ts";
import { bound } from "../../base/codec/bound.ts";
import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { LIMITS } from "../../base/limits.ts";
import { type OrderedMap, stringMap } from "../../engine/state/ordered-map.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";
import type { EtcdPrincipal } from "./etcd-principal.ts";
import type { Denial } from "./denial.ts";
import { KeySpans } from "./key-spans.ts";
import { type Permission, readName, readPermission, writePermission } from "./user-change.ts";

/** The role that may do everything, and the user who must have it while authentication is enabled. */
export const ROOT = "root";

/** One of etcd's users. Users and roles are immutable, so that snapshots can share them. */
export interface User {
  readonly name: string;
  /** Empty if the user has no password. */
  readonly passwordHash: string;
  /**
   * The table's revision when the user was added or got a new password. Principals that authenticated earlier are
   * stale.
   */
  readonly passwordRevision: number;
  /** The names of the user's roles, sorted. */
  readonly roles: readonly string[];
}

export interface Role {
  readonly name: string;
  /** Sorted by their first key. */
  readonly permissions: readonly Permission[];
}

/** A user's merged permissions. `root` allows everything, whatever the spans say. */
export interface UserPermissions {
  readonly root: boolean;
  readonly read: KeySpans;
  readonly write: KeySpans;
}

const ALL_PERMISSIONS: UserPermissions = Object.freeze({ root: true, read: new KeySpans([]), write: new KeySpans([]) });

const RECORD_KIND = 9;
/** Bounds on the estimated memory of the table and of one user or role, in bytes. All members must agree on them. */
const MAX_TABLE_BYTES = LIMITS.usersBytes.value;
const MAX_ENTRY_BYTES = LIMITS.userBytes.value;
/** The approximate size of an object without its strings, in bytes. */
const OBJECT_BYTES = 128;
/** The cache of each user's merged permissions is cleared when it holds this many permissions in total. */
const MAX_CACHED_PERMISSIONS = bound("cachedPermissions", 100_000);

/** The part of the table that code outside the state machine may use. */
export type Users = Pick<
  UserTable,
  "enabled" | "isUsed" | "revision" | "user" | "role" | "allUsers" | "allRoles" | "permissionsOf"
>;

/** The whole table at one moment. */
export interface UserList {
  readonly enabled: boolean;
  readonly revision: number;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
}

/** etcd's users and roles. `change-users.ts` has the rules for changing them. */
export class UserTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #users: OrderedMap<string, User> = stringMap();
  readonly #roles: OrderedMap<string, Role> = stringMap();
  readonly #cache = new Map<string, UserPermissions>();
  #cachedPermissions = 0;
  #enabled = false;
  #revision = 1;
  #bytes = 0;

  get size(): number {
    return this.#users.size + this.#roles.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether authentication is enabled. While it is not, every principal may do everything. */
  get enabled(): boolean {
    return this.#enabled;
  }

  /** Counts changes like etcd's auth revision. It is independent of the store's revision. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether the table was ever changed. */
  get isUsed(): boolean {
    return this.#revision > 1;
  }

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  role(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  allUsers(): User[] {
    return this.#users.valuesArray();
  }

  allRoles(): Role[] {
    return this.#roles.valuesArray();
  }

  list(): UserList {
    return { enabled: this.#enabled, revision: this.#revision, users: this.allUsers(), roles: this.allRoles() };
  }

  /** Fills an empty table. Returns the first entry that does not fit, if there is one. */
  load({ enabled, revision, users, roles }: UserList): User | Role | undefined {
    this.#enabled = enabled;
    this.#revision = revision;
    return [...users, ...roles].find((entry) => !this.put(entry));
  }

  /** The principal's current permissions, or the reason why it has none. */
  permissionsOf(principal: EtcdPrincipal): UserPermissions | Denial {
    if (!this.#enabled) return ALL_PERMISSIONS;
    if (principal.user === "") return "noUser";
    const user = this.#users.get(principal.user);
    if (user === undefined) return "permissionDenied";
    if (principal.revision < user.passwordRevision) return "stalePrincipal";
    return this.#cache.get(user.name) ?? this.#mergeRoles(user);
  }

  #mergeRoles({ name, roles }: User): UserPermissions {
    if (roles.includes(ROOT)) return ALL_PERMISSIONS;
    const permissions = roles.flatMap((role) => this.#roles.get(role)?.permissions ?? []);
    const read = new KeySpans(permissions.filter(({ access }) => access !== "write"));
    const write = new KeySpans(permissions.filter(({ access }) => access !== "read"));
    const merged = { root: false, read, write };
    if (this.#cachedPermissions >= MAX_CACHED_PERMISSIONS.value) this.#clearCache();
    this.#cachedPermissions += permissions.length;
    this.#cache.set(name, merged);
    return merged;
  }

  #clearCache(): void {
    this.#cache.clear();
    this.#cachedPermissions = 0;
  }

  setEnabled(enabled: boolean): void {
    this.#enabled = enabled;
  }

  /** Adds or replaces a user or role. Returns false and changes nothing if it does not fit. */
  put(entry: User | Role): boolean {
    const bytes = weigh(entry);
    const total = this.#bytes + bytes - weigh("roles" in entry ? this.user(entry.name) : this.role(entry.name));
    if (bytes > MAX_ENTRY_BYTES) return atLimit("userBytes", false);
    if (total > MAX_TABLE_BYTES) return atLimit("usersBytes", false);
    this.#bytes = total;
    if ("roles" in entry) this.#users.set(entry.name, entry);
    else this.#roles.set(entry.name, entry);
    return true;
  }

  remove(entry: User | Role): void {
    this.#bytes -= weigh(entry);
    ("roles" in entry ? this.#users : this.#roles).delete(entry.name);
  }

  /** Completes a change to users or roles: increments the auth revision, and clears the cached permissions. */
  commit(): void {
    this.#revision += 1;
    this.#clearCache();
  }

  freeze(): FrozenTable {
    const { size, enabled, revision } = this;
    const maps = [this.#users.clone(), this.#roles.clone()];
    return {
      size,
      writeCounters: (writer) => void writer.u8(enabled ? 1 : 0).u53(revision),
      *writeRecords(writer) {
        const scratch = new ByteWriter();
        for (const map of maps)
          for (const entry of map.values()) yield void writer.bytes(writeEntry(scratch.reset(), entry).view());
      },
    };
  }

  readCounters(reader: ByteReader): void {
    this.#enabled = reader.boolean();
    this.#revision = reader.u53();
  }

  readRecord(reader: ByteReader): void {
    this.put(readEntry(reader));
  }
}

function weigh(entry: User | Role | undefined): number {
  if (entry === undefined) return 0;
  const own = OBJECT_BYTES + entry.name.length;
  if ("roles" in entry)
    return entry.roles.reduce((sum, role) => sum + OBJECT_BYTES + role.length, own + entry.passwordHash.length);
  return entry.permissions.reduce((sum, { start, end }) => sum + OBJECT_BYTES + start.length + end.length, own);
}

function writeEntry(writer: ByteWriter, entry: User | Role): ByteWriter {
  writer.u8(RECORD_KIND).text(entry.name);
  if ("roles" in entry) {
    writer.u8(1).text(entry.passwordHash).u53(entry.passwordRevision);
    for (const role of entry.roles) writer.text(role);
  } else {
    writer.u8(0);
    for (const permission of entry.permissions) writePermission(writer, permission);
  }
  return writer;
}

function readEntry(reader: ByteReader): User | Role {
  const name = readName(reader);
  const isUser = reader.boolean();
  if (!isUser) return { name, permissions: readRest(reader, readPermission) };
  return { name, passwordHash: reader.text(), passwordRevision: reader.u53(), roles: readRest(reader, readName) };
}

function readRest<T>(reader: ByteReader, readOne: (reader: ByteReader) => T): T[] {
  const items: T[] = [];
  while (reader.remaining > 0) items.push(readOne(reader));
  return items;
}
