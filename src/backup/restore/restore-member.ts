import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Peer } from "../../engine/bootstrap/peer-list.ts";
import { writing } from "../files/local-files.ts";
import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import type { Narrator, Progress } from "../../base/text/progress.ts";
import { isEmptyArchive, readBackup } from "../archive/backup-location.ts";
import { hasOptions } from "../archive/choose-point.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import { replaceFile } from "../../engine/storage/disk/replace-file.ts";
import { ACCESS_FILE } from "../../security/access/access-file.ts";
import { STORE } from "../../store/store-state.ts";
import { requireFreeDirectory } from "./empty-directory.ts";
import { restoreBackup } from "./restore-backup.ts";
import { type PointFlags, pointOf } from "./point-flags.ts";

/** The member whose directory a restore or an import writes. */
export interface NewMember {
  readonly data: string;
  readonly name: string;
  readonly address: string;
  readonly peers?: readonly Peer[] | undefined;
}

export interface RestoreOptions extends NewMember {
  readonly point: PointFlags;
  readonly allowEmpty?: boolean | undefined;
  /** Called with the backup's access rules, if it has any, before the data is written. */
  readonly keepRules: (rules: NonNullable<BackupFacts["rules"]>) => unknown;
}

/**
 * Writes a member's data directory from the backup or archive at `location`, and returns the backup that it read. If
 * the archive is empty and `allowEmpty` is set, it creates a cluster without keys instead, and returns null.
 */
export async function restoreMember(location: string, options: RestoreOptions, narrator: Narrator) {
  const { data, point, allowEmpty, keepRules } = options;
  // Check the directory first, so that a refused restore neither replays for minutes, nor changes the access rules of a
  // running member.
  if (existsSync(data)) await writing(data, () => requireFreeDirectory(new NodeFileSystem(), resolve(data)));
  if (allowEmpty === true && !hasOptions(pointOf(point)) && (await isEmptyArchive(location))) {
    await writeDataDir(options, { state: STORE.create(), isNew: true }, narrator.progress);
    narrator.say(`${location} is empty, so the new cluster has no keys.`);
    return null;
  }
  const backup = await readBackup(location, pointOf(point), narrator);
  // Install the access rules first, because a restore cannot be repeated once the directory has the data.
  if (backup.facts.rules !== undefined) await keepRules(backup.facts.rules);
  return { ...backup, made: await writeDataDir(options, backup, narrator.progress) };
}

/**
 * Installs a backup's access rules in a key directory, unless the directory already has rules. Returns a sentence that
 * says what happened. Backups have no tokens, so a restore never brings back a revoked one.
 */
export async function installRules(keyDir: string | undefined, rules: readonly unknown[]): Promise<string> {
  if (keyDir === undefined)
    return `The backup has access rules, so the member admits only the cluster key until \`synod node\` finds an ${ACCESS_FILE} in its --key-dir.`;
  const file = join(keyDir, ACCESS_FILE);
  if (existsSync(file)) return `The rules in ${file} replace those of the backup.`;
  const bytes = Buffer.from(`${JSON.stringify({ clients: "Require", rules }, null, 2)}\n`);
  await writing(file, () => replaceFile(new NodeFileSystem(), file, (handle) => handle.write(bytes, 0)));
  return `Wrote the backup's access rules to ${file}. Add tokens with \`synod secure add-token\`, and give every member this file.`;
}

/** `restoreBackup` on the real disk. */
export function writeDataDir(
  { data, name, address, peers }: NewMember,
  backup: Parameters<typeof restoreBackup>[0]["backup"],
  progress: Progress,
): ReturnType<typeof restoreBackup> {
  const place = { fileSystem: new NodeFileSystem(), directory: resolve(data), name, address, peers };
  return writing(data, () =>
    progress("writing the data directory", () => restoreBackup({ ...place, backup, drawClusterId })),
  );
}
