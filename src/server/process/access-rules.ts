import { join } from "node:path";
import type { PeerStatus } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Fetch } from "../../engine/calls/http-call.ts";
import { fetchStatus, QUESTION_MS } from "../../engine/calls/member-client.ts";
import { SECURED_FILE } from "../../engine/storage/directory/directory-layout.ts";
import { SavedDocument } from "../../engine/storage/directory/saved-document.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { ACCESS_FILE, type AccessRule, readSecured, type Secured } from "../../security/access/access-file.ts";
import type { SecurityFiles } from "../../security/access/tls-and-access-files.ts";

/** Reads whether a data directory is secured. A corrupt record still says that it is, but has no rules. */
export function loadSecured(fileSystem: FileSystem, data: string): Promise<SavedDocument<Secured>> {
  return new SavedDocument<Secured>(fileSystem, join(data, SECURED_FILE)).load(readSecured, {});
}

/**
 * The access rules for a backup. Undefined if the data is open. A closed member that never had rules gives an empty
 * list, but throws if a peer has rules, because that list would replace them in an archive.
 */
export async function rulesForBackup(
  files: SecurityFiles,
  peers: () => readonly PeerStatus[],
  fetch: Fetch,
): Promise<readonly AccessRule[] | undefined> {
  if (files.whyClosed === null || files.rules !== undefined) return files.rules ?? files.access?.rules;
  const linked = peers().filter(({ link }) => link === "up");
  const statuses = await Promise.all(
    linked.map(({ address }) => fetchStatus(`http://${address}`, QUESTION_MS, { fetch })),
  );
  const holder = statuses.find((status) => status?.security.access);
  if (!holder) return [];
  throw new SynodError(
    "SYNOD_ERR_FORBIDDEN",
    `This member has no usable ${ACCESS_FILE}, so its backup would lack the access rules. Give it the file of ${holder.name}, or ask that member.`,
  );
}
