import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Peer } from "../../engine/founding/peer-list.ts";
import { writing } from "../files/local-files.ts";
import { drawClusterId } from "../../api/cluster/cluster-id.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import type { Narrator, Progress } from "../../base/text/progress.ts";
import { readBackup } from "../archive/backup-location.ts";
import type { Point } from "../archive/choose-point.ts";
import { STORE } from "../../store/store-state.ts";
import { requireFreeFolder } from "./empty-folder.ts";
import { installRules, writeRules } from "./restored-rules.ts";
import { restoreBackup } from "./restore-backup.ts";

/** The member whose folder a restore or an import writes. */
export interface NewMember {
  readonly data: string;
  readonly name: string;
  readonly address: string;
  readonly peers?: readonly Peer[] | undefined;
}

export interface RestoreOptions extends NewMember {
  readonly point?: Point;
  /** Gets the backup's access rules, unless it has its own. */
  readonly keyFolder?: string;
  /** In place of `keyFolder`: the file from which the controller reads the rules. */
  readonly rulesTo?: string;
}

/** Writes a member's access rules and data folder from the backup at `location`. */
export async function restoreMember(location: string, options: RestoreOptions, narrator: Narrator) {
  const { progress, say } = narrator;
  const { data, keyFolder, rulesTo } = options;
  // A restore that will be refused must neither replay for minutes, nor change the rules of a running member.
  if (existsSync(data)) await writing(data, () => requireFreeFolder(new NodeFileSystem(), resolve(data)));
  const backup = await readBackup(location, options.point, narrator);
  // The rules come first. Otherwise a failure in between would leave a member that is open to everybody.
  if (rulesTo !== undefined) await writeRules(rulesTo, backup.facts);
  else if (backup.facts.rules !== undefined) say(await installRules(keyFolder, backup.facts.rules));
  return { ...backup, made: await writeDataFolder(options, backup, progress) };
}

/** Writes the folder of an empty cluster, which then starts like a restored one. */
export async function foundMember(options: RestoreOptions, { progress }: Narrator): Promise<void> {
  if (options.rulesTo !== undefined) await writeRules(options.rulesTo, {});
  await writeDataFolder(options, { state: STORE.create(), isNew: true }, progress);
}

/** `restoreBackup` on the real disk. */
export function writeDataFolder(
  { data, name, address, peers }: NewMember,
  backup: Parameters<typeof restoreBackup>[0]["backup"],
  progress: Progress,
): ReturnType<typeof restoreBackup> {
  const place = { fileSystem: new NodeFileSystem(), folder: resolve(data), name, address, peers };
  return writing(data, () =>
    progress("writing the data folder", () => restoreBackup({ ...place, backup, drawClusterId })),
  );
}
