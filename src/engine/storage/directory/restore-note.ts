import { integer, listOf, object, text } from "../../../base/input/checks.ts";
import type { MemberInfo } from "../../../paxos/configuration.ts";
import type { FileSystem, MemberDirectory } from "../interface.ts";
import { join, RESTORE_FILE } from "./directory-layout.ts";
import { readId } from "./origin.ts";
import { readChecksummed, replaceChecksummed, writeChecksummed, checkDocument } from "./checksummed-json.ts";

/** A restore, an import or a recovery that is not complete. A directory with this note bootstraps no empty cluster. */
export interface RestoreNote {
  /** Identifies the restored state and the list of peers, so that members notice if they were given different ones. */
  readonly source: string;
  /** All members of the new cluster. */
  readonly peers: readonly Omit<MemberInfo, "id">[];
  /** When the member that holds the restored state was allowed to start, in milliseconds since 1970. */
  readonly releasedAtMs?: number;
}

/** The note from the start of a restore or an import, until it has read its backup. */
export const UNFINISHED: RestoreNote = { source: "0".repeat(32), peers: [] };

const peers = listOf(object<RestoreNote["peers"][number]>({ name: text, address: text }, ["name", "address"]));
const checkNote = object<RestoreNote>({ source: readId, peers, releasedAtMs: integer }, ["source", "peers"]);

export function saveNote(fileSystem: FileSystem, directory: string, note: RestoreNote): Promise<void> {
  const listed = note.peers.map(({ name, address }) => ({ name, address }));
  return writeChecksummed(fileSystem, join(directory, RESTORE_FILE), { ...note, peers: listed });
}

export function removeNote(fileSystem: FileSystem, directory: string): Promise<void> {
  return replaceChecksummed(fileSystem, join(directory, RESTORE_FILE), null);
}

/**
 * Reads `restoring.json`. Null if there is none, or if the member has since been added to a cluster. Throws
 * `SYNOD_ERR_CORRUPT`.
 */
export async function loadNote(
  fileSystem: FileSystem,
  directory: string,
  { bootstrap }: Pick<MemberDirectory, "bootstrap">,
): Promise<RestoreNote | null> {
  if (bootstrap !== null && bootstrap.configurationSlot > 0) return null;
  const path = join(directory, RESTORE_FILE);
  const document = await readChecksummed(fileSystem, path);
  return document === null ? null : checkDocument(path, checkNote, document);
}
