/** File names in a data directory. The storage ignores all other files, and never deletes them. */
export const IDENTITY_FILE = "identity.json";
export const BOOTSTRAP_FILE = "bootstrap.json";
/**
 * The files that bar a member from voting. A forked log has its own file name, because such a directory must never be
 * deleted automatically, even if the file's contents are corrupt.
 */
export const FENCE_FILES = { forked: "forked.json", corrupt: "fenced.json" } as const;
/**
 * Records that the member stopped because it had begun a second cluster beside an existing one. The next start looks
 * for the existing cluster again before it serves.
 */
export const CLUSTER_ID_MISMATCH_FILE = "cluster-id-mismatch.json";
export const SOCKETS_FILE = "sockets.json";
export const PROGRESS_FILE = "progress.json";
export const RESTORE_FILE = "restoring.json";
/** Records that the data is secured, with its access rules. */
export const SECURED_FILE = "secured.json";
/** Records the root password of etcd that the member last applied. */
export const ROOT_PASSWORD_FILE = "root-password.json";
/** The files that protect the data. A recovery keeps them. */
export const SECURITY_FILES = [SECURED_FILE, ROOT_PASSWORD_FILE];
export const LOCK_FILE = "lock";
/** A plain file that keeps etcd from starting in this directory, because etcd needs a subdirectory of this name. */
export const NO_ETCD_FILE = "member";
export const WAL_DIRECTORY = "wal";
/** In the WAL directory: a blank segment that is used when the disk is full. */
export const RESERVE_FILE = "reserve";
/** New contents for the data directory, and the file that commits the swap; see directory-swap.ts. */
export const RECOVERED_DIRECTORY = "recovered";
export const SWAP_FILE = "pending-swap.json";
export const SNAPSHOT_DIRECTORY = "snapshots";
export const TEMPORARY_SUFFIX = ".tmp";

const SEGMENT_PATTERN = /^\d{10}\.wal$/;
const SNAPSHOT_PATTERN = /^(0|[1-9]\d{0,15})\.snap$/;
/** The directory with a member's old data after a recovery. */
export const REPLACED_PATTERN = /^replaced-[0-9a-f]{8}$/;
const MEMBER_FILE =
  /^(lock(-journal)?|(identity|bootstrap|fenced|forked|cluster-id-mismatch|sockets|progress|restoring|pending-swap|secured|root-password)\.json(\.tmp)?|wal\/(\d{10}\.wal|reserve)|snapshots\/\d{1,16}\.snap(\.tmp)?)$/;

/**
 * Whether `path`, relative to the data directory, is one of the files that a member writes. Only such files may ever be
 * deleted: people also point synod at directories with files of their own.
 */
export function isMemberFile(path: string): boolean {
  return MEMBER_FILE.test(withoutCopy(path));
}

/** Whether `path`, relative to the data directory, is one of the subdirectories that a member creates. */
export function isMemberDirectory(path: string): boolean {
  return ["", WAL_DIRECTORY, SNAPSHOT_DIRECTORY].includes(withoutCopy(path));
}

/**
 * Strips a leading `recovered/` or `replaced-…/` from a path. A recovery keeps a second set of the member's files
 * there.
 */
function withoutCopy(path: string): string {
  const [first = "", ...rest] = path.split("/");
  return first === RECOVERED_DIRECTORY || REPLACED_PATTERN.test(first) ? rest.join("/") : path;
}

export function join(directory: string, name: string): string {
  return `${directory}/${name}`;
}

/** `segment` counts from 1. */
export function segmentName(segment: number): string {
  return `${String(segment).padStart(10, "0")}.wal`;
}

/** The segment numbers among `names`, ascending. */
export function segmentNumbers(names: readonly string[]): number[] {
  return numbersIn(names, SEGMENT_PATTERN);
}

export function snapshotName(slot: number): string {
  return `${slot}.snap`;
}

/** The slots of the snapshots among `names`, ascending. */
export function snapshotSlots(names: readonly string[]): number[] {
  return numbersIn(names, SNAPSHOT_PATTERN);
}

function numbersIn(names: readonly string[], pattern: RegExp): number[] {
  return names
    .filter((name) => pattern.test(name))
    .map((name) => Number.parseInt(name, 10))
    .sort((a, b) => a - b);
}
