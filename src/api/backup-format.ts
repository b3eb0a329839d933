import { createHash, hash } from "node:crypto";
import { BACKUP_FORMAT } from "../base/codec/formats.ts";
import type { Origin } from "../engine/storage/directory/origin.ts";

/**
 * A backup is one file:
 *
 *     first line    "synod backup", and `BACKUP_FORMAT`
 *     second line   `BackupFacts` as JSON
 *     state         as in a snapshot, see src/engine/state/snapshot-format.ts
 *     last 32 bytes the SHA-256 of all bytes before them
 */
export const FIRST_LINE = `synod backup ${BACKUP_FORMAT}\n`;
export const DIGEST_BYTES = 32;
/** The maximum combined size of the first two lines. */
export const MAX_HEAD_BYTES = 2 * 1024 * 1024;

/** The second line of a backup. */
export interface BackupFacts {
  /** The id of the cluster. */
  readonly cluster: string;
  /** How the cluster was created, including which timelines of an archive it succeeds. */
  readonly origin: Origin;
  /** The last slot that the state has applied. */
  readonly slot: number;
  /** The name of the member that wrote the backup. */
  readonly member: string;
  /** The revision of the newest change in the backup. */
  readonly revision: number;
  /** The checksum of the state, which the members compare too. */
  readonly checksum: number;
  /** The number of keys in the backup. */
  readonly keys: number;
  /** When a leader logged the last slot according to its clock, in milliseconds since 1970. */
  readonly loggedAtMs: number;
  /** When the backup was taken according to the clock of `member`, in ISO 8601. */
  readonly takenAt: string;
  /** The release of synod that wrote the backup. */
  readonly release: string;
  /** The access rules of the cluster, as in access.json. Absent if it had none. */
  readonly rules?: readonly unknown[] | undefined;
}

/** The bytes of a backup. Like the chunks of `state`, each chunk is valid only until the iterator advances. */
export function* backupBytes(facts: BackupFacts, state: Iterable<Uint8Array>): Generator<Uint8Array, void, undefined> {
  const digest = createHash("sha256");
  const head = Buffer.from(`${FIRST_LINE}${JSON.stringify(facts)}\n`);
  digest.update(head);
  yield head;
  for (const chunk of state) {
    digest.update(chunk);
    yield chunk;
  }
  yield digest.digest();
}

/** A hash for comparing sets of access rules. It ignores the order of a rule's fields. */
export function digestOfRules(rules: readonly unknown[] | undefined): string {
  return hash("sha256", JSON.stringify(rules?.map((rule) => Object.entries(rule as object).sort()) ?? null));
}
