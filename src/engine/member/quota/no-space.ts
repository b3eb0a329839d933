import { SynodError } from "../../../base/errors/synod-error.ts";

/** Why writes that grow the state are refused, and the cure. Only a snapshot frees disk space, and it needs room too. */
export const NO_SPACE = {
  memory: "The state has reached the members' memory quota. Delete data, or give the members more memory.",
  disk: "The members' disks are full. Enlarge the volumes, or remove other programs' files. Deleting keys rarely helps.",
} as const;

export function noSpaceError(lack: keyof typeof NO_SPACE): SynodError {
  return new SynodError("SYNOD_ERR_NO_SPACE", `${NO_SPACE[lack]} Nothing was changed.`);
}
