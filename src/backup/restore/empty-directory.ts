import { resolve } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { isCorruption } from "../../engine/storage/errors.ts";
import {
  BOOTSTRAP_FILE,
  FENCE_FILES,
  isMemberFile,
  join,
  LOCK_FILE,
  WAL_DIRECTORY,
  NO_ETCD_FILE,
  RECOVERED_DIRECTORY,
  RESTORE_FILE,
  SNAPSHOT_DIRECTORY,
  SWAP_FILE,
  CLUSTER_ID_MISMATCH_FILE,
} from "../../engine/storage/directory/directory-layout.ts";
import { isResetPending } from "../../engine/storage/directory/directory-swap.ts";
import { readIdentity } from "../../engine/storage/directory/identity-file.ts";
import { readProgress } from "../../engine/storage/directory/progress-file.ts";
import { saveNote, UNFINISHED } from "../../engine/storage/directory/restore-note.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { readWal } from "../../engine/storage/recovery/recover-wal.ts";
import { writing } from "../files/local-files.ts";

/** The remains of an interrupted restore, and the directory that every new file system starts with. */
const IGNORED: readonly string[] = [RECOVERED_DIRECTORY, "lost+found"];

/**
 * Throws `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if the directory has data, or files of somebody else. A member that was
 * reset, or has only waited for a cluster, leaves files without data.
 */
export async function requireEmptyDirectory(fileSystem: FileSystem, directory: string): Promise<void> {
  const paths = await listFiles(fileSystem, directory);
  try {
    if (paths.every(isMemberFile) && !(await hasData(fileSystem, directory, paths))) return;
  } catch (error) {
    if (!isCorruption(error)) throw error;
  }
  throw new SynodError(
    "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
    `There are files in ${directory}. Nothing was changed. If this command has filled that directory before, start its member. Otherwise choose an empty directory.`,
  );
}

/**
 * `requireEmptyDirectory` for a caller that does not hold the directory's lock. It also throws
 * `SYNOD_ERR_DIRECTORY_LOCKED` while a member runs there.
 */
export async function requireFreeDirectory(fileSystem: FileSystem, directory: string): Promise<void> {
  await requireEmptyDirectory(fileSystem, directory);
  if ((await fileSystem.list(directory)).includes(LOCK_FILE)) await locked(fileSystem, directory, async () => {});
}

/**
 * Runs a restore or an import into a free directory. If that fails or is killed, a note stays behind, so that no member
 * mistakes the directory for a new one and bootstraps an empty cluster.
 */
export async function withUnfinishedNote<T>(data: string, restore: () => Promise<T>): Promise<T> {
  const [fileSystem, directory] = [new NodeFileSystem(), resolve(data)];
  await writing(data, async () => {
    await fileSystem.makeDirectory(directory);
    await requireFreeDirectory(fileSystem, directory);
    if (!(await fileSystem.list(directory)).includes(RESTORE_FILE)) await saveNote(fileSystem, directory, UNFINISHED);
  });
  return restore().catch((error: unknown) => {
    if (!(error instanceof SynodError)) throw error;
    const advice = `No member starts in ${data} until this succeeds, so run it again as the same user. To start empty, empty that directory.`;
    throw new SynodError(error.code, `${error.message.replace(" Nothing was changed.", "")}\n${advice}`, error.details);
  });
}

async function listFiles(fileSystem: FileSystem, directory: string): Promise<string[]> {
  const paths: string[] = [];
  for (const name of await fileSystem.list(directory)) {
    const path = join(directory, name);
    // Skip the file "member", which only keeps etcd from starting here. A directory of that name is etcd's data.
    if (name === NO_ETCD_FILE && (await fileSystem.readFile(path).catch(() => null)) !== null) continue;
    if (name === WAL_DIRECTORY || name === SNAPSHOT_DIRECTORY)
      for (const file of await fileSystem.list(path)) paths.push(join(name, file));
    else if (!IGNORED.includes(name)) paths.push(name);
  }
  return paths;
}

async function hasData(fileSystem: FileSystem, directory: string, paths: readonly string[]): Promise<boolean> {
  const has = (name: string): boolean => paths.some((path) => path.split("/")[0] === name);
  if (has(SWAP_FILE)) return !(await isResetPending(fileSystem, directory));
  if ([BOOTSTRAP_FILE, ...Object.values(FENCE_FILES), CLUSTER_ID_MISMATCH_FILE, SNAPSHOT_DIRECTORY].some(has))
    return true;
  if (!has(WAL_DIRECTORY)) return false;
  // A directory without a bootstrap record may have lost only that, so also look for data in the progress file and WAL.
  const owner = await readIdentity(fileSystem, directory);
  if (owner === null || typeof (await readProgress(fileSystem, directory))?.cluster === "string") return true;
  const wal = { fileSystem, directory: join(directory, WAL_DIRECTORY), memberId: owner.identity.id };
  return (await readWal(wal, { snapshot: null, bootstrapped: false, watermark: 0 })).nextRecord > 1;
}

/** Runs `work` under the directory's lock. Throws `SYNOD_ERR_DIRECTORY_LOCKED` while another process holds it. */
export async function locked<T>(fileSystem: FileSystem, directory: string, work: () => Promise<T>): Promise<T> {
  const unlock = await fileSystem.lock(join(directory, LOCK_FILE));
  return work().finally(unlock);
}
