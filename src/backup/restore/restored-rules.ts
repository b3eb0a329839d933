import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { MAX_MESSAGE_BYTES, packMessage } from "../../base/system/termination-message.ts";
import { ACCESS_FILE } from "../../security/access/access-file.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import { writing } from "../files/local-files.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { replaceFile } from "../../engine/storage/disk/replace-file.ts";

/**
 * Writes a backup's access rules for the controller, which reads them from the restore job's termination message.
 * Throws `SYNOD_ERR_BAD_REQUEST` if they do not fit, so the cluster never starts with the wrong rules.
 */
export async function writeRules(file: string, { rules }: Pick<BackupFacts, "rules">): Promise<void> {
  const message = packMessage(rules ?? null);
  if (message.length <= MAX_MESSAGE_BYTES) return writing(file, () => writeFile(file, message, { mode: 0o600 }));
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    "The backup has too many access rules to pass to the controller. Nothing was changed. Set spec.security.access.",
  );
}

/**
 * Installs a backup's access rules in a key folder, unless the folder already has rules. Returns a sentence that says
 * what happened. Backups have no tokens, so a restore never brings back a revoked one.
 */
export async function installRules(keyFolder: string | undefined, rules: readonly unknown[]): Promise<string> {
  if (keyFolder === undefined) return "The backup has access rules. They are not restored without --key-folder.";
  const file = join(keyFolder, ACCESS_FILE);
  if (existsSync(file)) return `The rules in ${file} replace those of the backup.`;
  const bytes = Buffer.from(`${JSON.stringify({ clients: "Require", rules }, null, 2)}\n`);
  await writing(file, () => replaceFile(new NodeFileSystem(), file, (handle) => handle.write(bytes, 0)));
  return `Wrote the backup's access rules to ${file}. Add your tokens, and give every member this file.`;
}
