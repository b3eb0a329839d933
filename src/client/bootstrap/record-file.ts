import { dirname } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Configuration, MAX_MEMBERS, type MemberInfo } from "../../paxos/configuration.ts";
import { isClusterId, isMemberId, slot } from "../../paxos/ids.ts";
import type { FileSystem, BootstrapRecord } from "../../storage/interface.ts";

/** The file operations that the bootstrap record needs. */
export type RecordFiles = Pick<FileSystem, "makeFolder" | "readFile" | "open" | "rename" | "remove" | "syncFolder">;

const FORMAT = 1;

/**
 * Writes the bootstrap record durably: writes, syncs and renames a temporary file, then syncs the folder. Only a record
 * that survives any crash may be sent to members. Otherwise the next run would create a second cluster (rule 13, lost
 * disk, new member).
 */
export async function writeRecord(files: RecordFiles, path: string, bootstrap: BootstrapRecord): Promise<void> {
  const folder = dirname(path);
  const temporary = `${path}.tmp`;
  await files.makeFolder(folder);
  if ((await files.readFile(temporary)) !== null) await files.remove(temporary);
  const handle = await files.open(temporary, "create");
  try {
    await handle.write(new TextEncoder().encode(`${JSON.stringify({ format: FORMAT, ...bootstrap }, null, 2)}\n`), 0);
    await handle.datasync();
  } finally {
    await handle.close();
  }
  await files.rename(temporary, path);
  await files.syncFolder(folder);
}

/**
 * Reads the bootstrap record in `path`, or returns null if there is no file. Syncs the folder first, because after a
 * crash between rename and sync the file name may not be durable yet. Throws `SYNOD_ERR_CORRUPT` if the file is not a
 * valid record; it is never overwritten.
 */
export async function readRecord(files: RecordFiles, path: string): Promise<BootstrapRecord | null> {
  const bytes = await files.readFile(path).catch((error: Error) => {
    throw new SynodError("SYNOD_ERR_DISK", `Cannot read the bootstrap record ${path}: ${error.message}`);
  });
  if (bytes === null) return null;
  const bootstrap = parseRecord(new TextDecoder().decode(bytes));
  if (bootstrap === null)
    throw new SynodError("SYNOD_ERR_CORRUPT", `${path} is not a bootstrap record. It was not changed.`);
  await files.syncFolder(dirname(path));
  return bootstrap;
}

function parseRecord(text: string): BootstrapRecord | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  if (!isObject(value) || value["format"] !== FORMAT) return null;
  const { cluster, configuration } = value;
  if (typeof cluster !== "string" || !isClusterId(cluster) || !isConfiguration(configuration)) return null;
  return { cluster, configuration, configurationSlot: slot(0) };
}

function isConfiguration(value: unknown): value is Configuration {
  if (!isObject(value)) return false;
  const { voters, learners, removed } = value;
  if (!Array.isArray(voters) || !Array.isArray(learners) || !Array.isArray(removed) || removed.length > 0) return false;
  return voters.length >= 1 && voters.length <= MAX_MEMBERS && voters.every(isMember) && learners.every(isMember);
}

function isMember(value: unknown): value is MemberInfo {
  return (
    isObject(value) &&
    typeof value["name"] === "string" &&
    typeof value["address"] === "string" &&
    typeof value["id"] === "string" &&
    isMemberId(value["id"])
  );
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
