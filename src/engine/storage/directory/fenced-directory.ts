import { NO_MEMBER_ID } from "../../../paxos/ids.ts";
import { type Fence, fenceError } from "./fence-file.ts";
import { join, LOCK_FILE } from "./directory-layout.ts";
import { loadBootstrap } from "./bootstrap-file.ts";
import { readIdentity } from "./identity-file.ts";
import type { FileSystem, MemberDirectory } from "../interface.ts";

/**
 * Locks the directory of a fenced member and reads only its identity and its bootstrap record, if they are readable. It
 * does not touch the WAL or the state. Throws `SYNOD_ERR_DIRECTORY_LOCKED`.
 */
export async function holdFencedDirectory(
  fileSystem: FileSystem,
  directory: string,
  memberName: string,
  fence: Fence,
): Promise<MemberDirectory> {
  const unlock = await fileSystem.lock(join(directory, LOCK_FILE));
  const owner = await readIdentity(fileSystem, directory).catch(() => null);
  return {
    identity: owner?.identity ?? { name: memberName, id: NO_MEMBER_ID },
    stateVersion: owner?.stateVersion ?? 1,
    bootstrap: await loadBootstrap(fileSystem, directory).catch(() => null),
    saveBootstrap: () => Promise.reject(fenceError(fence)),
    allowVersion: () => Promise.reject(fenceError(fence)),
    stats: () => ({
      walBytes: 0,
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
