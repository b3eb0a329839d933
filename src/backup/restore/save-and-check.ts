import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readBackup } from "../archive/backup-location.ts";
import type { ReadBackup } from "../files/backup-reader.ts";
import type { BackupStore } from "../files/backup-store.ts";
import type { Point } from "../archive/choose-point.ts";
import { writeParts, writing } from "../files/local-files.ts";
import type { CheckedBackup } from "./verify-backup.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { countBytes, type Narrator, type Progress, SILENT } from "../../base/text/progress.ts";

export interface ScratchFlags {
  /** The directory for temporary files. Default: the system's temp directory. */
  readonly scratch?: string | undefined;
}

export interface NewBackup extends ScratchFlags {
  readonly parts: AsyncIterable<Uint8Array>;
  readonly store: BackupStore;
  readonly nameFor: (backup: CheckedBackup) => string;
  /** Whether the name from `nameFor` contains the backup's digest. */
  readonly nameHasDigest?: boolean;
  /** Default: `checkBackup` in this process. */
  readonly check?: (file: string, scratch: string) => Promise<CheckedBackup>;
}

/** Writes a backup to a temporary file, restores it in a scratch member, and only then adds it to the store. */
export function saveChecked(
  { parts, store, nameFor, nameHasDigest, scratch, check }: NewBackup,
  progress: Progress,
): Promise<CheckedBackup & { name: string }> {
  return withScratch(scratch, async (directory) => {
    const staged = await store.stage(directory);
    try {
      await progress("downloading the backup", (report) => writeParts(staged, countBytes(parts, report)));
      const checked = await (check?.(staged, directory) ??
        checkBackup(staged, { scratch: directory }, { ...SILENT, progress }));
      const name = nameFor(checked);
      await progress("storing the backup", () => store.add(name, staged, nameHasDigest));
      return { ...checked, name };
    } finally {
      await rm(staged, { force: true });
    }
  });
}

/** Restores the backup at `location` in a scratch member. Windows cannot run members, so it restores only in memory. */
export async function checkBackup(
  location: string,
  { scratch, point }: ScratchFlags & { readonly point?: Point },
  narrator: Narrator,
): Promise<CheckedBackup> {
  if (process.platform === "win32") return readBackup(location, point, narrator);
  const { verifyBackup } = await import("./verify-backup.ts");
  return narrator.progress("checking the backup", (report) => {
    // Hide this progress line while `readBackup` shows its own.
    report(null);
    const read = (): Promise<ReadBackup> => readBackup(location, point, narrator).finally(() => report(""));
    return withScratch(scratch, (directory) =>
      writing(directory, () => verifyBackup({ fileSystem: new NodeFileSystem(), directory, read })),
    );
  });
}

/** Runs `use` with a new directory that only this user can read, and deletes the directory afterward. */
async function withScratch<T>(given: string | undefined, use: (directory: string) => Promise<T>): Promise<T> {
  const parent = resolve(given ?? tmpdir());
  const directory = await writing(`temporary files to ${parent} (see --scratch)`, () =>
    mkdtemp(join(parent, "synod-scratch-")),
  );
  try {
    return await use(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
