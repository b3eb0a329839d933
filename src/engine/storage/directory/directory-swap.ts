import { corrupt } from "../errors.ts";
import {
  REPLACED_PATTERN,
  FENCE_FILES,
  BOOTSTRAP_FILE,
  IDENTITY_FILE,
  isMemberFile,
  join,
  WAL_DIRECTORY,
  PROGRESS_FILE,
  RECOVERED_DIRECTORY,
  RESTORE_FILE,
  SECURITY_FILES,
  SNAPSHOT_DIRECTORY,
  SWAP_FILE,
  CLUSTER_ID_MISMATCH_FILE,
} from "./directory-layout.ts";
import type { FileSystem } from "../interface.ts";
import { readChecksummed, writeChecksummed } from "./checksummed-json.ts";

const INVALID = "this is not a valid swap note";

const DOCUMENTS = [
  ...Object.values(FENCE_FILES),
  CLUSTER_ID_MISMATCH_FILE,
  PROGRESS_FILE,
  RESTORE_FILE,
  ...SECURITY_FILES,
  BOOTSTRAP_FILE,
  IDENTITY_FILE,
];
/**
 * The files and directories that a swap moves, in order. The identity file is last, so a directory that has it is
 * complete.
 */
const CONTENTS = [WAL_DIRECTORY, SNAPSHOT_DIRECTORY, ...DOCUMENTS];

/**
 * Commits the replacement of a member's data with the contents of `recovered/`, which must be complete and synced. The
 * old data will move to the subdirectory `kept`. Writing this one file is the atomic step; the next start moves the
 * files.
 */
export async function commitSwap(fileSystem: FileSystem, directory: string, kept: string): Promise<void> {
  await writeChecksummed(fileSystem, join(directory, SWAP_FILE), { step: "out", kept });
}

/** Commits the contents of `recovered/`, like `commitSwap`, for a directory that has no other data. */
export async function commitNewContents(fileSystem: FileSystem, directory: string): Promise<void> {
  await writeChecksummed(fileSystem, join(directory, SWAP_FILE), { step: "in" });
}

/**
 * Commits the deletion of a member's data, so that the next start creates a new member. Writing this one file is the
 * atomic step: the next start deletes the data before it reads any of it.
 */
export async function commitReset(fileSystem: FileSystem, directory: string): Promise<void> {
  await writeChecksummed(fileSystem, join(directory, SWAP_FILE), { step: "clear" });
}

export async function isResetPending(fileSystem: FileSystem, directory: string): Promise<boolean> {
  return (await readChecksummed(fileSystem, join(directory, SWAP_FILE)))?.["step"] === "clear";
}

/**
 * Completes a swap or reset that was committed, if there is one. A crash at any point is harmless, because the next
 * start resumes the work. Old and new files have the same names, so the new ones move in only after the swap file
 * durably records that all old ones have moved out. Throws `SYNOD_ERR_CORRUPT` when the swap file is corrupt.
 */
export async function finishSwap(fileSystem: FileSystem, directory: string): Promise<void> {
  const note = join(directory, SWAP_FILE);
  const document = await readChecksummed(fileSystem, note);
  if (document === null) return;
  const { step, kept } = document;
  if (step === "clear") return deleteContents(fileSystem, directory, note);
  if (step === "out") {
    if (typeof kept !== "string" || !REPLACED_PATTERN.test(kept)) throw corrupt(note, 0, INVALID);
    await fileSystem.makeDirectory(join(directory, kept));
    await moveAll(fileSystem, directory, join(directory, kept));
    await writeChecksummed(fileSystem, note, { step: "in", kept });
  }
  if (step !== "out" && step !== "in") throw corrupt(note, 0, INVALID);
  await moveAll(fileSystem, join(directory, RECOVERED_DIRECTORY), directory);
  await fileSystem.remove(note);
  await fileSystem.syncDirectory(directory);
}

/** Deletes all of the member's data. The swap file is deleted last, once the other deletions are durable. */
async function deleteContents(fileSystem: FileSystem, directory: string, note: string): Promise<void> {
  for (const name of [WAL_DIRECTORY, SNAPSHOT_DIRECTORY]) await emptySubdirectory(fileSystem, directory, name);
  for (const name of DOCUMENTS) await fileSystem.remove(join(directory, name));
  await fileSystem.syncDirectory(directory);
  await fileSystem.remove(note);
  await fileSystem.syncDirectory(directory);
}

/** Creates the subdirectory `name` of a data directory if necessary, and durably deletes the member's files in it. */
export async function emptySubdirectory(fileSystem: FileSystem, directory: string, name: string): Promise<void> {
  const path = join(directory, name);
  await fileSystem.makeDirectory(path);
  const files = (await fileSystem.list(path)).filter((file) => isMemberFile(join(name, file)));
  for (const file of files) await fileSystem.remove(join(path, file));
  await fileSystem.syncDirectory(path);
}

async function moveAll(fileSystem: FileSystem, from: string, to: string): Promise<void> {
  const present = new Set(await fileSystem.list(from));
  for (const name of CONTENTS) if (present.has(name)) await fileSystem.rename(join(from, name), join(to, name));
  await fileSystem.syncDirectory(to);
  await fileSystem.syncDirectory(from);
}
