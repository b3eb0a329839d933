import { readFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";
import { MAX_CONNECTIONS } from "../../base/limits.ts";

/**
 * Files that a member opens for itself: about 40 for its WAL, snapshots, links to peers and calls to other members, and
 * briefly more when it sends a snapshot or replaces links.
 */
const OWN_FILES = 128;
/** Serve some clients even under a very low file limit, although the member then waits for files more often. */
const MIN_CONNECTIONS = 16;

/** How many connections a process may accept, given a limit of `files` open files. */
export function connectionLimit(files: number): number {
  return Math.max(MIN_CONNECTIONS, Math.min(MAX_CONNECTIONS, files - OWN_FILES));
}

/** How many files this member may have open; infinite on systems without such a limit. */
export function openFilesLimit(): number {
  const soft = softLimit();
  if (Number.isNaN(soft)) return Infinity;
  // A member in a worker thread leaves half of the file descriptors to its application.
  return isMainThread ? soft : Math.floor(soft / 2);
}

function softLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1]);
  } catch {
    // Node's diagnostic report has the limit on other systems too. It is only the fallback, because it slows the start.
    const { userLimits } = process.report.getReport() as {
      readonly userLimits?: Record<string, { readonly soft: unknown }>;
    };
    return Number(userLimits?.["open_files"]?.soft);
  }
}
