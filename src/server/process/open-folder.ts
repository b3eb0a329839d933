import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { MachineIdentity } from "../../engine/state-machine.ts";
import { type Fence, fenceOf } from "../../engine/storage/folder/fence-file.ts";
import { holdFencedFolder } from "../../engine/storage/folder/fenced-folder.ts";
import type { FileSystem, MemberFolder, Storage, StorageListener } from "../../engine/storage/interface.ts";
import { openStorage, type StorageOptions } from "../../engine/storage/open.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { PinnedFolder } from "../../engine/storage/disk/pinned-folder.ts";
import { readIdentity } from "../../engine/storage/folder/identity-file.ts";
import type { MemberOptions } from "./options.ts";
import { openWhenFree } from "./folder-wait.ts";
import { systemClock } from "../../base/system/system-clock.ts";

/** An open data folder. If it has a `fence`, it is locked, but its contents must not be used. */
export type Folder = Storage | (MemberFolder & { readonly fence: Fence });

export interface FolderOptions {
  readonly name: string;
  readonly data: string;
  readonly waitForFolder?: number;
  readonly signal?: AbortSignal;
  readonly storage?: StorageOptions;
}

/** Opens the data folder, and waits first while another process holds its lock. */
export function openFolder(
  options: FolderOptions,
  machine: MachineIdentity,
  fileSystem: FileSystem,
  listener: StorageListener,
  log: Logger,
): Promise<Folder> {
  return openWhenFree(() => openOrFence(options, machine, fileSystem, listener), {
    forMs: (options.waitForFolder ?? 0) * 1_000,
    nowMs: () => systemClock.nowMs(),
    pause: (ms) => pause(ms),
    waiting: (waitedMs) =>
      log.warn(
        { data: options.data, waitedMs: Math.round(waitedMs) },
        "another process is using the data folder; waiting for it to end",
      ),
    ...(options.signal === undefined ? {} : { signal: options.signal }),
  });
}

/** A bare mount point must not become a new member, which could found an empty cluster. */
export async function requireOwnFolder(pinned: PinnedFolder, { data, reopens }: MemberOptions): Promise<void> {
  if (reopens === undefined) return;
  try {
    await pinned.pin();
    if (reopens !== "anyMember" && (await readIdentity(pinned, data))?.identity.id !== reopens.id)
      throw new Error("it does not hold this member's data");
  } catch (error) {
    throw new SynodError("SYNOD_ERR_DISK", `The member cannot open ${data} again yet: ${(error as Error).message}`);
  }
}

async function openOrFence(
  options: FolderOptions,
  machine: MachineIdentity,
  fileSystem: FileSystem,
  listener: StorageListener,
): Promise<Folder> {
  const { data: folder, name: memberName } = options;
  try {
    return await openStorage({
      machine,
      fileSystem,
      folder,
      memberName,
      listener,
      ...(options.storage === undefined ? {} : { options: options.storage }),
    });
  } catch (error) {
    const fence = fenceOf(error);
    if (fence === null) throw error;
    return { ...(await holdFencedFolder(fileSystem, folder, memberName, fence)), fence };
  }
}
