import { createHash } from "node:crypto";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import { BACKUP_FORMAT } from "../../base/codec/formats.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { StateRestorer } from "../../engine/state/restorer.ts";
import { CounterReader } from "../../store/snapshot-validation.ts";
import { STORE, type StoreState } from "../../store/store-state.ts";
import { type BackupFacts, DIGEST_BYTES, FIRST_LINE, MAX_HEAD_BYTES } from "../../api/backup-format.ts";
import { readId, readOrigin, readTime, type SeenArchive } from "../../engine/storage/directory/origin.ts";
import { integer, object, textLike } from "../../base/input/checks.ts";
import { NAME_PATTERN, NAME_RULE } from "../../paxos/ids.ts";
import { readRules } from "../../security/access/access-file.ts";

const NEW_LINE = 0x0a;
const NOTHING = Buffer.alloc(0);
const ANY_FIRST_LINE = /^synod backup (\d{1,9})\n/;
const UNFINISHED_FIRST_LINE = /^synod backup \d{1,9}$/;
const WRONG_DIGEST = "its end is missing, or its bytes were changed";
const MAX_FIRST_LINE_BYTES = 32;

/** A backup that was read completely, and the state in it. */
export interface ReadBackup {
  readonly facts: BackupFacts;
  readonly state: StoreState;
  /** The SHA-256 at the end of the file, in hex. For a point of an archive, its timeline and revision. */
  readonly digest: string;
  /** The highest revision of any cluster in the archive. A new cluster must begin above it. */
  readonly highestRevision?: number;
  /** If the state came from an archive: the id of its timeline, as `--cluster` takes it. */
  readonly timeline?: string;
  /** For a point of an archive: what a new cluster records in its origin. */
  readonly archive?: SeenArchive | undefined;
}

/** Reads a backup from a stream. Throws `SYNOD_ERR_BAD_BACKUP`. */
export async function readParts(parts: AsyncIterable<Uint8Array>): Promise<ReadBackup> {
  const reader = new BackupReader();
  for await (const part of parts) reader.push(part);
  return reader.finish();
}

/** Reads only the first two lines of a backup, and does not check the rest. Throws `SYNOD_ERR_BAD_BACKUP`. */
export async function readFactsOnly(parts: AsyncIterable<Uint8Array>): Promise<BackupFacts> {
  let head = NOTHING;
  for await (const part of parts) {
    head = Buffer.concat([head, part]);
    const read = parseHead(head);
    if (read !== null) return read.facts;
  }
  throw badBackup("it has no beginning");
}

/** The digest of a backup in hex, or null if its bytes have changed. It needs no memory for the state. */
export async function readDigest(parts: AsyncIterable<Uint8Array>): Promise<string | null> {
  const digest = createHash("sha256");
  let held = NOTHING;
  for await (const part of parts) {
    const joined = Buffer.concat([held, part]);
    digest.update(joined.subarray(0, -DIGEST_BYTES));
    held = joined.subarray(-DIGEST_BYTES);
  }
  return digest.digest().equals(held) ? held.toString("hex") : null;
}

/**
 * Reads a backup and restores its state in memory: a backup is considered valid only if that works. The bytes may come
 * in pieces of any size. Throws `SYNOD_ERR_BAD_BACKUP`, and cannot be used after that.
 */
export class BackupReader {
  readonly #digest = createHash("sha256");
  readonly #restorer = new StateRestorer(STORE, CounterReader);
  #facts: BackupFacts | null = null;
  /**
   * Bytes that have not been consumed yet. At first this is the incomplete header. Later it is the most recent bytes,
   * which may turn out to be the digest.
   */
  #held: Buffer = NOTHING;

  /** Consumes the next chunk without keeping a reference to it. */
  push(bytes: Uint8Array): void {
    if (this.#facts === null) {
      this.#held = Buffer.concat([this.#held, bytes]);
      this.#readHead();
      return;
    }
    this.#takeState(bytes);
  }

  finish(): ReadBackup {
    if (this.#facts === null) throw badBackup("it has no beginning");
    if (this.#held.length < DIGEST_BYTES || !this.#digest.digest().equals(this.#held)) throw badBackup(WRONG_DIGEST);
    const state = restoring(() => this.#restorer.finish());
    restoring(() => state.checkForeign());
    const { slot, revision, checksum, keys, loggedAtMs } = this.#facts;
    const isSameMoment = state.slot === slot && state.revision === revision && state.loggedAtMs === loggedAtMs;
    if (!isSameMoment || state.checksum !== checksum || state.counts.keys !== keys)
      throw badBackup("it holds another state than it says");
    return { facts: this.#facts, state, digest: this.#held.toString("hex") };
  }

  #readHead(): void {
    const head = this.#held;
    const read = parseHead(head);
    if (read === null) return;
    const { facts, end } = read;
    this.#facts = facts;
    this.#digest.update(head.subarray(0, end));
    this.#held = NOTHING;
    this.#takeState(head.subarray(end));
  }

  /** Restores all bytes but the last ones, which may be the digest. */
  #takeState(bytes: Uint8Array): void {
    if (bytes.length < DIGEST_BYTES) {
      const joined = Buffer.concat([this.#held, bytes]);
      const known = Math.max(0, joined.length - DIGEST_BYTES);
      this.#restore(joined.subarray(0, known));
      this.#held = joined.subarray(known);
      return;
    }
    this.#restore(this.#held);
    const known = bytes.length - DIGEST_BYTES;
    this.#restore(bytes.subarray(0, known));
    this.#held = Buffer.from(bytes.subarray(known));
  }

  #restore(bytes: Uint8Array): void {
    this.#digest.update(bytes);
    restoring(() => this.#restorer.push(bytes));
  }
}

/** Parses a backup's two header lines, and finds the offset of the state after them. Null if they are incomplete. */
function parseHead(head: Buffer): { readonly facts: BackupFacts; readonly end: number } | null {
  const begins = head.subarray(0, MAX_FIRST_LINE_BYTES).toString("latin1");
  if (UNFINISHED_FIRST_LINE.test(begins) || FIRST_LINE.startsWith(begins)) return null;
  const format = ANY_FIRST_LINE.exec(begins)?.[1];
  if (format === undefined) throw badBackup("it does not begin like one");
  if (!begins.startsWith(FIRST_LINE)) throw otherFormat(format);
  const end = head.indexOf(NEW_LINE, FIRST_LINE.length) + 1;
  if ((end === 0 && head.length > MAX_HEAD_BYTES) || end > MAX_HEAD_BYTES) throw badBackup("its head is too long");
  return end === 0 ? null : { facts: readFacts(head.subarray(FIRST_LINE.length, end).toString("utf8")), end };
}

const checkFacts = object<BackupFacts>(
  {
    cluster: readId,
    origin: readOrigin,
    slot: integer,
    member: textLike(NAME_PATTERN, NAME_RULE),
    revision: integer,
    checksum: integer,
    keys: integer,
    loggedAtMs: integer,
    takenAt: readTime,
    release: textLike(/^[\w.+-]{1,64}$/, "a version"),
    rules: readRules,
  },
  ["cluster", "origin", "slot", "member", "revision", "checksum", "keys", "loggedAtMs", "takenAt", "release"],
);

function readFacts(line: string): BackupFacts {
  try {
    return checkFacts(JSON.parse(line), "header");
  } catch (error) {
    if (!(error instanceof SynodError)) throw badBackup("its second line is not JSON");
    throw badBackup(`its second line is invalid. ${error.message.replace(/\.$/, "")}`);
  }
}

function restoring<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof DecodeError) throw badBackup(error.message);
    throw error;
  }
}

function otherFormat(format: string): SynodError {
  return new SynodError(
    "SYNOD_ERR_BAD_BACKUP",
    `This backup has format ${format}, and this release of synod reads only format ${BACKUP_FORMAT}. Nothing was changed. Use the release that wrote it.`,
    { format },
  );
}

function badBackup(why: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `This is not a complete backup that this release can read: ${why}.`);
}
