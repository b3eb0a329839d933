import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { KeyVersion } from "../../store/records.ts";
import type { UserList } from "../../store/etcd-users/user-table.ts";
import { BoltReader, type ByteSource } from "./bolt-reader.ts";
import { ImportedKeys } from "./imported-keys.ts";
import {
  COMPACTION_KEYS,
  decodeLease,
  decodeRevision,
  decodeVersion,
  DIGEST_BYTES,
  type EtcdLease,
} from "./records.ts";
import { readUsers } from "./users.ts";

/** The size of a bbolt file is a multiple of this. */
const SECTOR_BYTES = 512;
const CHUNK_BYTES = 1024 * 1024;

export interface EtcdSnapshot {
  readonly keys: ImportedKeys;
  readonly leases: readonly EtcdLease[];
  /** The snapshot's users and roles. They have been added to `keys` already. */
  readonly auth: UserList;
  /** False for a copy of a member's `db` file, in which corrupt values cannot be detected. */
  readonly hasChecksum: boolean;
}

/** Like `readSnapshot`. It blocks until it is done. Throws `SYNOD_ERR_BAD_REQUEST` if the file cannot be read. */
export function readSnapshotFile(path: string, onRead: (bytes: number) => void = () => {}): EtcdSnapshot {
  using cleanUp = new DisposableStack();
  try {
    const file = cleanUp.adopt(openSync(path, "r"), closeSync);
    return readSnapshot(sourceOf(file, onRead));
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read ${path}: ${error.message}`);
  }
}

/** Reads a file from `etcdctl snapshot save`. Throws `SYNOD_ERR_BAD_BACKUP`, or a size error from `ImportedKeys`. */
export function readSnapshot(source: ByteSource): EtcdSnapshot {
  try {
    const bolt = new BoltReader(source);
    const hasChecksum = source.size % SECTOR_BYTES !== 0;
    if (hasChecksum) verifyDigest(source);
    if (!bolt.has("key") || !bolt.has("meta")) throw new DecodeError("it is the database of another program");
    const leases = Array.from(bolt.entries("lease"), decodeLease);
    const [auth, keys] = [readUsers(bolt), readKeys(bolt)];
    keys.addUsers(auth);
    return { keys, leases, auth, hasChecksum };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new SynodError(
      "SYNOD_ERR_BAD_BACKUP",
      `This is not a valid etcd snapshot: ${error.message}. Nothing was changed. Save a new one with \`etcdctl snapshot save\`.`,
    );
  }
}

function readKeys(bolt: BoltReader): ImportedKeys {
  const keys = new ImportedKeys();
  const compactRevision = readCompactRevision(bolt);
  const revisions = readRevisions(bolt);
  let next = revisions.next();
  for (; next.done !== true && next.value[0] <= compactRevision; next = revisions.next())
    keys.addCompacted(...next.value);
  if (compactRevision > 0) keys.store.restartAt(compactRevision);
  for (; next.done !== true; next = revisions.next()) keys.add(...next.value);
  return keys;
}

/** The revision of etcd's last compaction. An unfinished one counts, because it has already deleted some history. */
function readCompactRevision(bolt: BoltReader): number {
  const entries = [...bolt.entries("meta")].filter(({ key }) => COMPACTION_KEYS.includes(key.toString()));
  return Math.max(0, ...entries.map(({ value }) => decodeRevision(Buffer.from(value))));
}

function* readRevisions(bolt: BoltReader): Generator<[revision: number, changes: KeyVersion[]], void, undefined> {
  let changes: KeyVersion[] = [];
  for (const entry of bolt.entries("key")) {
    const change = decodeVersion(entry);
    // Skip the entry without a key that `etcdutl snapshot restore --bump-revision` leaves behind.
    if (change.key.length === 0) continue;
    if (changes[0] !== undefined && changes[0].revision !== change.revision) {
      yield [changes[0].revision, changes];
      changes = [];
    }
    changes.push(change);
  }
  if (changes[0] !== undefined) yield [changes[0].revision, changes];
}

function verifyDigest(source: ByteSource): void {
  const end = source.size - DIGEST_BYTES;
  const digest = createHash("sha256");
  for (let at = 0; at < end; at += CHUNK_BYTES) digest.update(source.read(at, Math.min(CHUNK_BYTES, end - at)));
  if (!digest.digest().equals(source.read(end, DIGEST_BYTES))) throw new DecodeError("its checksum does not match");
}

function sourceOf(file: number, onRead: (bytes: number) => void): ByteSource {
  return {
    size: fstatSync(file).size,
    read(position, length) {
      const bytes = Buffer.allocUnsafe(length);
      if (readSync(file, bytes, 0, length, position) < length) throw new DecodeError("its end is missing");
      onRead(length);
      return bytes;
    },
  };
}
