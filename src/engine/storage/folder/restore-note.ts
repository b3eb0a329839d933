import { integer, listOf, object, text } from "../../../base/input/checks.ts";
import type { MemberInfo } from "../../../paxos/configuration.ts";
import type { FileSystem, MemberFolder } from "../interface.ts";
import { join, RESTORE_FILE } from "./folder-layout.ts";
import { readId } from "./origin.ts";
import { readSealed, writeSealed, checkDocument } from "./sealed-document.ts";

/** A restore, an import or a recovery that is not complete. A folder with this note founds no empty cluster. */
export interface RestoreNote {
  /** Names the state and the list, so that members notice if they were given different ones. */
  readonly source: string;
  /** All members of that cluster. */
  readonly peers: readonly Omit<MemberInfo, "id">[];
  /** When the member that brings the state was allowed to start, in milliseconds since 1970. */
  readonly releasedAtMs?: number;
}

const peers = listOf(object<RestoreNote["peers"][number]>({ name: text, address: text }, ["name", "address"]));
const checkNote = object<RestoreNote>({ source: readId, peers, releasedAtMs: integer }, ["source", "peers"]);

export function saveNote(fileSystem: FileSystem, folder: string, note: RestoreNote): Promise<void> {
  const listed = note.peers.map(({ name, address }) => ({ name, address }));
  return writeSealed(fileSystem, join(folder, RESTORE_FILE), { ...note, peers: listed });
}

export async function removeNote(fileSystem: FileSystem, folder: string): Promise<void> {
  await fileSystem.remove(join(folder, RESTORE_FILE));
  await fileSystem.syncFolder(folder);
}

/** The note of a member that waits for the state, or brings it. Others have no use for it. Throws `SYNOD_ERR_CORRUPT`. */
export async function loadNote(
  fileSystem: FileSystem,
  folder: string,
  { bootstrap }: Pick<MemberFolder, "bootstrap">,
): Promise<RestoreNote | null> {
  if (bootstrap !== null && bootstrap.configurationSlot > 0) return null;
  const path = join(folder, RESTORE_FILE);
  const document = await readSealed(fileSystem, path);
  return document === null ? null : checkDocument(path, checkNote, document);
}
