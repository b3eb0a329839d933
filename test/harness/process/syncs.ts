/** The kinds of syncs that a node under test can skip, to show that the tests detect it. */
export const SYNCS = [
  "wal-batch",
  "wal-directory",
  "snapshot-file",
  "snapshot-directory",
  "identity-file",
  "bootstrap-file",
  "data-directory",
] as const;
export type Sync = (typeof SYNCS)[number];

/** Returns a function that recognises the calls of the given sync. It counts calls, so use a new one for each node. */
export function callsOf(sync: Sync, dataDir: string): (kind: "datasync" | "syncDirectory", path: string) => boolean {
  const counts = new Map<string, number>();
  const count = (path: string): number => {
    const next = (counts.get(path) ?? 0) + 1;
    counts.set(path, next);
    return next;
  };
  return (kind, path) => {
    const file = kind === "datasync" ? path.slice(dataDir.length + 1) : "";
    const directory = kind === "syncDirectory" ? path.slice(dataDir.length) : null;
    switch (sync) {
      case "wal-batch":
        // Keep the first two syncs, of the blank segment and its header, so that the loss leaves no trace in the
        // directory. The sync watermark would be such a trace.
        if (file === "progress.json.tmp") return true;
        return /^wal\/\d+\.wal$/.test(file) && count(file) > 2;
      case "wal-directory":
        return directory === "/wal";
      case "snapshot-file":
        return /^snapshots\/\d+\.snap\.tmp$/.test(file);
      case "snapshot-directory":
        return directory === "/snapshots";
      case "identity-file":
        return file === "identity.json.tmp";
      case "bootstrap-file":
        return file === "bootstrap.json.tmp";
      case "data-directory":
        return directory === "";
    }
  };
}

/** The line that a node under test prints when it skips a sync. */
export function skippedLine(kind: string, path: string): string {
  return `sync skipped: ${kind} ${path}\n`;
}

/** Counts the skipped syncs in the output of a node. */
export function countSkipped(log: string): number {
  return log.split("\nsync skipped: ").length - 1 + (log.startsWith("sync skipped: ") ? 1 : 0);
}
