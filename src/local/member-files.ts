import { readdirSync, rmdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { isMemberFile, isMemberFolder } from "../engine/storage/folder/folder-layout.ts";

/** Whether `folder` holds a member's data, or exists but is not a folder. */
export function hasMemberFiles(folder: string): boolean {
  const found = statSync(folder, { throwIfNoEntry: false });
  return found !== undefined && (!found.isDirectory() || listMemberFiles(folder).files.length > 0);
}

/** Deletes a member's data, and any folders that this leaves empty. Files that the member did not write are kept. */
export function deleteMemberFiles(folder: string): void {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  const { files, folders } = listMemberFiles(folder);
  for (const file of files) rmSync(join(folder, file));
  for (const path of folders.toReversed()) removeIfEmpty(join(folder, path));
}

interface MemberFiles {
  /** Relative to the data folder, as are `folders`. */
  readonly files: string[];
  /** The data folder itself comes first, and each folder before the ones that it contains. */
  readonly folders: string[];
}

function listMemberFiles(folder: string): MemberFiles {
  const found: MemberFiles = { files: [], folders: [""] };
  for (const inner of found.folders) {
    for (const entry of readdirSync(join(folder, inner), { withFileTypes: true })) {
      const path = inner === "" ? entry.name : `${inner}/${entry.name}`;
      if (entry.isDirectory() && isMemberFolder(path)) found.folders.push(path);
      else if (!entry.isDirectory() && isMemberFile(path)) found.files.push(path);
    }
  }
  return found;
}

/** A data folder that is a symlink or the root of a volume is left in place. */
function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (!["ENOTEMPTY", "EEXIST", "ENOTDIR", "EBUSY"].includes(code)) throw error;
  }
}
