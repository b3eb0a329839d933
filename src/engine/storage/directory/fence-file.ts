import { SynodError } from "../../../base/errors/synod-error.ts";
import { FENCE_FILES, join, CLUSTER_ID_MISMATCH_FILE } from "./directory-layout.ts";
import type { FileSystem } from "../interface.ts";
import { readChecksummed, writeChecksummed } from "./checksummed-json.ts";

/**
 * Why a member may not vote:
 *
 * - `corrupt`: data that it had synced is missing or fails its checksum. Permanent.
 * - `copied`: its directory is a copy, or was restored from a backup. Permanent.
 * - `forked`: its log differs from the cluster's. Permanent, and only a person may delete the directory.
 * - `clusterIdMismatch`: it began a cluster alone, at an address that another cluster still lists. A restart checks
 *   again.
 * - `disk`: a write or sync failed, the directory has gone, or a user's code cannot rebuild the state. Ends with a
 *   restart, which syncs everything that it reads (rule 5b, sync what was read).
 */
export const FENCE_KINDS = ["corrupt", "copied", "forked", "clusterIdMismatch", "disk"] as const;
export type FenceKind = (typeof FENCE_KINDS)[number];

export interface Fence {
  readonly kind: FenceKind;
  readonly reason: string;
  /** For a directory that is an old copy: the highest slot that it knows to be chosen. */
  readonly chosen?: number;
}

/** Saves the fence for the next start. Keeps the reason of an earlier fence. */
export async function saveFence(fileSystem: FileSystem, directory: string, fence: Fence): Promise<void> {
  if ((await readFence(fileSystem, directory)) !== null) return;
  const name =
    fence.kind === "clusterIdMismatch"
      ? CLUSTER_ID_MISMATCH_FILE
      : FENCE_FILES[fence.kind === "forked" ? fence.kind : "corrupt"];
  await writeChecksummed(fileSystem, join(directory, name), { ...fence });
}

/** Null when the directory is not fenced. If the fence file is corrupt, its name gives the kind. */
export async function readFence(fileSystem: FileSystem, directory: string): Promise<Fence | null> {
  for (const [kind, name] of Object.entries(FENCE_FILES)) {
    const saved = await readChecksummed(fileSystem, join(directory, name)).catch((error: unknown) => {
      if (!hasCorruptCode(error)) throw error;
      return { kind, reason: error.message };
    });
    if (saved !== null) return permanentFence(saved);
  }
  return null;
}

/** The permanent fence that a storage error causes; null when the member may vote after a restart. */
export function fenceOf(error: unknown): Fence | null {
  if (hasCorruptCode(error)) return { kind: "corrupt", reason: error.message };
  if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_FENCED") return null;
  return permanentFence({ ...error.details, reason: error.message });
}

export function fenceError({ reason, ...details }: Fence): SynodError {
  return new SynodError("SYNOD_ERR_FENCED", reason, details);
}

/** Whether a program may delete the directory of a member with this fence, without asking a person. */
export function isDisposable({ kind }: Fence): boolean {
  return kind === "corrupt" || kind === "copied";
}

export function keptForkError(): SynodError {
  return new SynodError(
    "SYNOD_ERR_MEMBER_NEEDED",
    "This member keeps one side of a fork, and may hold the last copy of acknowledged writes. Nothing was deleted. See: synod fork --help",
  );
}

function permanentFence({ kind, reason, chosen }: Readonly<Record<string, unknown>>): Fence {
  return {
    kind: FENCE_KINDS.find((known) => known === kind && known !== "disk") ?? "corrupt",
    reason: String(reason),
    ...(typeof chosen === "number" && { chosen }),
  };
}

function hasCorruptCode(error: unknown): error is SynodError {
  return error instanceof SynodError && error.code === "SYNOD_ERR_CORRUPT";
}
