import { dirname } from "node:path";
import type { SystemCall } from "./strace.ts";

export const isSync = ({ name }: SystemCall): boolean => name.endsWith("sync");
const changesContents = ({ name }: SystemCall): boolean => /write|truncate/.test(name);
const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`);
/** The lock of a data folder holds no data. */
const LOCK = /\/lock(-journal)?$/;

/**
 * When the changes below a folder became durable, by the rules of POSIX alone. A change of contents needs a sync of the
 * file. A new, moved or deleted name needs a sync of its folder. Only a sync that begins after the change counts.
 */
export class TracedDisk {
  /** Each change, and when it was synced. Infinity if it never was. */
  readonly #changes = new Map<SystemCall, number>();

  constructor(root: string, calls: readonly SystemCall[]) {
    const ordered = calls.toSorted((a, b) => a.beganAt - b.beganAt);
    const syncs = Map.groupBy(ordered.filter(isSync), ({ target }) => target);
    for (const call of ordered) {
      const { target, to, returnedAt } = call;
      if (isSync(call) || !isWithin(target, root) || LOCK.test(target)) continue;
      const dirty = changesContents(call) ? [target] : [dirname(target), dirname(to ?? target)];
      const next = dirty.map((path) => syncs.get(path)?.find(({ beganAt }) => beganAt > returnedAt));
      this.#changes.set(call, Math.max(...next.map((sync) => sync?.returnedAt ?? Infinity)));
    }
  }

  isChange(call: SystemCall): boolean {
    return this.#changes.has(call);
  }

  syncedAt(change: SystemCall): number {
    return this.#changes.get(change) ?? -Infinity;
  }

  /** When all that a file or folder held at `moment` was synced. */
  contentsSyncedAt(path: string, moment: number): number {
    return this.#lastSync(
      moment,
      (change) => isWithin(change.target, path) && (change.target !== path || changesContents(change)),
    );
  }

  /** When a file, as it was at `moment`, became safe from a power loss: its contents, its name, and all folders above. */
  durableAt(path: string, moment: number): number {
    return this.#lastSync(moment, ({ target, to }) => isWithin(path, to ?? target));
  }

  /** Whether a change wrote to a file that was deleted later, so that nothing depends on it. */
  isDiscarded(change: SystemCall): boolean {
    const deletes = ({ name, target, beganAt }: SystemCall): boolean =>
      name.startsWith("unlink") && target === change.target && beganAt > change.beganAt;
    return changesContents(change) && [...this.#changes.keys()].some(deletes);
  }

  #lastSync(moment: number, matters: (change: SystemCall) => boolean): number {
    let last = -Infinity;
    for (const [change, syncedAt] of this.#changes)
      if (change.beganAt < moment && syncedAt > last && matters(change)) last = syncedAt;
    return last;
  }
}
