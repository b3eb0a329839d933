import { dirname } from "node:path";
import type { SystemCall } from "./strace.ts";

export const isSync = ({ name }: SystemCall): boolean => name.endsWith("sync");
const changesContents = ({ name }: SystemCall): boolean => /write|truncate/.test(name);
/** The files and directories that need a sync after a change. */
export const dirtiedBy = (call: SystemCall): string[] =>
  changesContents(call) ? [call.target] : [dirname(call.target), dirname(call.to ?? call.target)];
const isWithin = (path: string, directory: string): boolean => path === directory || path.startsWith(`${directory}/`);
/** The lock of a data directory holds no data. */
const LOCK = /\/lock(-journal)?$/;

/** Whether a call writes a batch to the WAL, not the zeros of a preallocated segment. */
export function isBatchWrite({ name, target, bytes }: SystemCall): boolean {
  return name.startsWith("pwrite") && /\/wal\/\d{10}\.wal$/.test(target) && bytes.some((byte) => byte !== 0);
}

/**
 * All calls on files that were created and deleted again, and that never got a batch or a new name. An orderly exit
 * abandons a segment or a snapshot in this way, and nothing depends on such a file.
 */
function onAbandonedFiles(ordered: readonly SystemCall[]): SystemCall[] {
  const unused = new Map<string, SystemCall[]>();
  return ordered.flatMap((call) => {
    const { name, target, to } = call;
    if (name.startsWith("open") && !unused.has(target)) unused.set(target, []);
    const life = unused.get(target) ?? [];
    const deletes = name.startsWith("unlink") && unused.has(target);
    life.push(call);
    if (deletes || to !== null || isBatchWrite(call)) unused.delete(target);
    return deletes ? life : [];
  });
}

/**
 * The earliest return of the syncs that began after `moment`; Infinity if there are none. It need not be that of the
 * first sync to begin: one thread syncs the WAL directory for a deleted segment while another does so for a new one.
 */
function firstReturn(syncs: readonly SystemCall[], moment: number): number {
  return Math.min(...syncs.filter(({ beganAt }) => beganAt > moment).map(({ returnedAt }) => returnedAt));
}

/**
 * When the changes below a directory became durable, by the rules of POSIX alone. A change of contents needs a sync of
 * the file. A new, moved or deleted name needs a sync of its directory. Only a sync that begins after the change
 * counts.
 */
export class TracedDisk {
  /** Each change, and when it was synced. Infinity if it never was. */
  readonly #changes = new Map<SystemCall, number>();

  constructor(root: string, calls: readonly SystemCall[]) {
    const ordered = calls.toSorted((a, b) => a.beganAt - b.beganAt);
    const syncs = Map.groupBy(ordered.filter(isSync), ({ target }) => target);
    const abandoned = new Set(onAbandonedFiles(ordered));
    for (const call of ordered) {
      const { target, returnedAt } = call;
      if (isSync(call) || !isWithin(target, root) || LOCK.test(target) || abandoned.has(call)) continue;
      const syncedAt = dirtiedBy(call).map((path) => firstReturn(syncs.get(path) ?? [], returnedAt));
      this.#changes.set(call, Math.max(...syncedAt));
    }
  }

  isChange(call: SystemCall): boolean {
    return this.#changes.has(call);
  }

  syncedAt(change: SystemCall): number {
    return this.#changes.get(change) ?? -Infinity;
  }

  /** When all that a file or directory held at `moment` was synced. */
  contentsSyncedAt(path: string, moment: number): number {
    return this.#lastSync(
      moment,
      (change) => isWithin(change.target, path) && (change.target !== path || changesContents(change)),
    );
  }

  /**
   * When a file, as it was at `moment`, became safe from a power loss: its contents, its name, and all directories
   * above.
   */
  durableAt(path: string, moment: number): number {
    return this.#lastSync(moment, ({ target, to }) => isWithin(path, to ?? target));
  }

  #lastSync(moment: number, matters: (change: SystemCall) => boolean): number {
    let last = -Infinity;
    for (const [change, syncedAt] of this.#changes)
      if (change.beganAt < moment && syncedAt > last && matters(change)) last = syncedAt;
    return last;
  }
}
