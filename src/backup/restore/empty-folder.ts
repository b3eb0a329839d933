import { SynodError } from "../../base/errors/synod-error.ts";
import { isDamage } from "../../engine/storage/errors.ts";
import {
  BOOTSTRAP_FILE,
  FENCE_FILES,
  isMemberFile,
  join,
  LOCK_FILE,
  LOG_FOLDER,
  NO_ETCD_FILE,
  RECOVERED_FOLDER,
  SNAPSHOT_FOLDER,
  SWAP_FILE,
  USURPER_FILE,
} from "../../engine/storage/folder/folder-layout.ts";
import { isResetPending } from "../../engine/storage/folder/folder-swap.ts";
import { readIdentity } from "../../engine/storage/folder/identity-file.ts";
import { readProgress } from "../../engine/storage/folder/progress-file.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { readLog } from "../../engine/storage/recovery/recover-log.ts";

/** The remains of an interrupted restore, and the folder that every new file system starts with. */
const IGNORED: readonly string[] = [RECOVERED_FOLDER, "lost+found"];

/**
 * Throws `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if the folder has data, or files of somebody else. A member that was reset,
 * or has only waited for a cluster, leaves files without data.
 */
export async function requireEmptyFolder(fileSystem: FileSystem, folder: string): Promise<void> {
  const paths = await listFiles(fileSystem, folder);
  try {
    if (paths.every(isMemberFile) && !(await hasData(fileSystem, folder, paths))) return;
  } catch (error) {
    if (!isDamage(error)) throw error;
  }
  throw new SynodError(
    "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
    `There are files in ${folder}. Nothing was changed. If this command has filled that folder before, start its member. Otherwise choose an empty folder.`,
  );
}

/** The same check ahead of a restore. It also throws `SYNOD_ERR_FOLDER_LOCKED` while a member waits in the folder. */
export async function requireFreeFolder(fileSystem: FileSystem, folder: string): Promise<void> {
  await requireEmptyFolder(fileSystem, folder);
  if ((await fileSystem.list(folder)).includes(LOCK_FILE)) await locked(fileSystem, folder, async () => {});
}

async function listFiles(fileSystem: FileSystem, folder: string): Promise<string[]> {
  const paths: string[] = [];
  for (const name of await fileSystem.list(folder)) {
    const path = join(folder, name);
    // etcd keeps its data in a subfolder of this name.
    if (name === NO_ETCD_FILE && (await fileSystem.readFile(path).catch(() => null)) !== null) continue;
    if (name === LOG_FOLDER || name === SNAPSHOT_FOLDER)
      for (const file of await fileSystem.list(path)) paths.push(join(name, file));
    else if (!IGNORED.includes(name)) paths.push(name);
  }
  return paths;
}

async function hasData(fileSystem: FileSystem, folder: string, paths: readonly string[]): Promise<boolean> {
  const has = (name: string): boolean => paths.some((path) => path.split("/")[0] === name);
  if (has(SWAP_FILE)) return !(await isResetPending(fileSystem, folder));
  if ([BOOTSTRAP_FILE, ...Object.values(FENCE_FILES), USURPER_FILE, SNAPSHOT_FOLDER].some(has)) return true;
  if (!has(LOG_FOLDER)) return false;
  // The bootstrap record may be lost, so the other files must agree.
  const owner = await readIdentity(fileSystem, folder);
  if (owner === null || typeof (await readProgress(fileSystem, folder))?.cluster === "string") return true;
  const log = { fileSystem, folder: join(folder, LOG_FOLDER), memberId: owner.identity.id };
  return (await readLog(log, { snapshot: null, bootstrapped: false, mark: 0 })).nextRecord > 1;
}

/** Throws `SYNOD_ERR_FOLDER_LOCKED` while another process has the folder. */
export async function locked<T>(fileSystem: FileSystem, folder: string, work: () => Promise<T>): Promise<T> {
  const unlock = await fileSystem.lock(join(folder, LOCK_FILE));
  return work().finally(unlock);
}
