import { NO_MEMBER_ID } from "../../../paxos/ids.ts";
import { type Fence, fenceError } from "./fence-file.ts";
import { join, LOCK_FILE } from "./folder-layout.ts";
import { loadBootstrap } from "./bootstrap-file.ts";
import { readIdentity } from "./identity-file.ts";
import type { FileSystem, MemberFolder } from "../interface.ts";

/**
 * Locks the folder of a fenced member and reads only its identity and its bootstrap record, if they are readable. It
 * does not touch the log or the state. Throws `SYNOD_ERR_FOLDER_LOCKED`.
 */
export async function holdFencedFolder(
  fileSystem: FileSystem,
  folder: string,
  memberName: string,
  fence: Fence,
): Promise<MemberFolder> {
  const unlock = await fileSystem.lock(join(folder, LOCK_FILE));
  const owner = await readIdentity(fileSystem, folder).catch(() => null);
  return {
    identity: owner?.identity ?? { name: memberName, id: NO_MEMBER_ID },
    stateVersion: owner?.stateVersion ?? 1,
    bootstrap: await loadBootstrap(fileSystem, folder).catch(() => null),
    saveBootstrap: () => Promise.reject(fenceError(fence)),
    allowVersion: () => Promise.reject(fenceError(fence)),
    stats: () => ({
      logBytes: 0,
      segments: 0,
      records: 0,
      bytesSinceSnapshot: 0,
      recordsSinceSnapshot: 0,
      snapshotBytes: 0,
      syncs: 0,
      waitingBytes: 0,
      full: false,
      scarce: false,
    }),
    close: unlock,
  };
}
