import type { Logger } from "pino";
import type { Fetch } from "../../engine/calls/http-call.ts";
import { join } from "../../engine/storage/directory/directory-layout.ts";
import { writeChecksummed } from "../../engine/storage/directory/checksummed-json.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { Peer } from "../../engine/bootstrap/peer-list.ts";

/** This file exists if the last start in its directory had --force-new-cluster. */
const FLAG_FILE = "force-new-cluster.json";
const FORGOTTEN =
  "--force-new-cluster has no effect, because the last start had it too. Remove it. To use it again, first start the member once without it.";

export interface RecoveryParts {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly self: Peer;
  readonly fetch: Fetch;
  readonly log: Logger;
}

export type Recovery = (parts: RecoveryParts) => Promise<void>;

/**
 * Runs the recovery of `--force-new-cluster`, unless the last start had that flag too. The flag was then probably left
 * in place by mistake, and a second recovery would drop the members that have joined since.
 */
export async function recoverOnce(recovery: Recovery, parts: RecoveryParts): Promise<void> {
  if (await hadFlag(parts.fileSystem, parts.directory)) parts.log.warn(FORGOTTEN);
  else await recovery(parts);
}

/**
 * Records whether this start had `--force-new-cluster`. Call it under the directory's lock, before the member listens.
 * A crash before this call repeats the recovery, which is harmless while nobody has seen the new cluster.
 */
export async function rememberFlag(fileSystem: FileSystem, directory: string, isSet: boolean): Promise<void> {
  // Write nothing if the flag is unchanged, because a member must also start on a full disk.
  if (isSet === (await hadFlag(fileSystem, directory))) return;
  const path = join(directory, FLAG_FILE);
  await (isSet ? writeChecksummed(fileSystem, path, {}) : fileSystem.remove(path));
}

async function hadFlag(fileSystem: FileSystem, directory: string): Promise<boolean> {
  return (await fileSystem.readFile(join(directory, FLAG_FILE))) !== null;
}
