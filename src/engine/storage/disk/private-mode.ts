import { stat } from "node:fs/promises";
import { dirname } from "node:path";

const SET_GROUP_ID = 0o2000;
const MODES = { file: 0o660, directory: 0o770 } as const;
const OWNER = 0o700;

/**
 * The mode for a new file or directory at `path`: only its owner has access. The group has access too if the parent
 * directory has the setgid bit, which marks a directory that a group shares. Kubernetes sets it on the volumes of a pod
 * with an `fsGroup`, and the next pod may run as another user. Throws if the parent does not exist.
 */
export async function privateMode(kind: keyof typeof MODES, path: string): Promise<number> {
  const isShared = ((await stat(dirname(path))).mode & SET_GROUP_ID) !== 0;
  return isShared ? MODES[kind] : MODES[kind] & OWNER;
}
