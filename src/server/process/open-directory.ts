import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { MachineIdentity } from "../../engine/state-machine.ts";
import { type Fence, fenceOf } from "../../engine/storage/directory/fence-file.ts";
import { holdFencedDirectory } from "../../engine/storage/directory/fenced-directory.ts";
import type { FileSystem, MemberDirectory, Storage, StorageListener } from "../../engine/storage/interface.ts";
import { openStorage, type StorageOptions } from "../../engine/storage/open.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { PinnedDirectory } from "../../engine/storage/disk/pinned-directory.ts";
import { readIdentity } from "../../engine/storage/directory/identity-file.ts";
import type { MemberOptions } from "./node-options.ts";
import { openWhenFree } from "./directory-wait.ts";
import { systemClock } from "../../base/system/system-clock.ts";

/** An open data directory. If it has a `fence`, it is locked, but its contents must not be used. */
export type Directory = Storage | (MemberDirectory & { readonly fence: Fence });

export interface DirectoryOptions {
  readonly name: string;
  readonly data: string;
  readonly waitForDirectory?: number;
  readonly signal?: AbortSignal;
  readonly storage?: StorageOptions;
}

/** Opens the data directory, and waits first while another process holds its lock. */
export function openDirectory(
  options: DirectoryOptions,
  machine: MachineIdentity,
  fileSystem: FileSystem,
  listener: StorageListener,
  log: Logger,
): Promise<Directory> {
  return openWhenFree(() => openOrFence(options, machine, fileSystem, listener), {
    forMs: (options.waitForDirectory ?? 0) * 1_000,
    nowMs: () => systemClock.nowMs(),
    pause: (ms) => pause(ms),
    waiting: (waitedMs) =>
      log.warn(
        { data: options.data, waitedMs: Math.round(waitedMs) },
        "another process is using the data directory; waiting for it to end",
      ),
    ...(options.signal === undefined ? {} : { signal: options.signal }),
  });
}

/**
 * With `reopens`, throws `SYNOD_ERR_DISK` unless the data directory is still there and belongs to this member.
 * Otherwise the empty mount point of a lost volume would become a new member, which could bootstrap an empty cluster.
 */
export async function requireOwnDirectory(pinned: PinnedDirectory, { data, reopens }: MemberOptions): Promise<void> {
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
  options: DirectoryOptions,
  machine: MachineIdentity,
  fileSystem: FileSystem,
  listener: StorageListener,
): Promise<Directory> {
  const { data: directory, name: memberName } = options;
  try {
    return await openStorage({
      machine,
      fileSystem,
      directory,
      memberName,
      listener,
      ...(options.storage === undefined ? {} : { options: options.storage }),
    });
  } catch (error) {
    const fence = fenceOf(error);
    if (fence === null) throw error;
    return { ...(await holdFencedDirectory(fileSystem, directory, memberName, fence)), fence };
  }
}
