import { randomBytes } from "node:crypto";
import { FOLDER_FORMAT, STATE_VERSIONS } from "../../../base/codec/formats.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { type MemberId, memberId, isMemberId, NO_MEMBER_ID } from "../../../paxos/ids.ts";
import { corrupt } from "../errors.ts";
import { IDENTITY_FILE, join, RECOVERED_FOLDER } from "./folder-layout.ts";
import type { FileSystem, Identity } from "../interface.ts";
import { readSealed, writeSealed } from "./sealed-document.ts";

/** The member that owns a folder, and the newest state version that the folder may hold. */
export interface FolderOwner {
  readonly identity: Identity;
  readonly stateVersion: number;
}

/** 128 random bits, so that no two folders ever have the same member id. */
export function drawMemberId(): MemberId {
  return memberId(randomBytes(16).toString("hex"));
}

/**
 * Reads the identity of a folder. An empty folder gets a new member id from `draw`, which is stored durably; for a
 * folder with data `draw` is null. Throws `SYNOD_ERR_CORRUPT` when the file is damaged, or is missing although the
 * folder has data: a member without its identity is a new member, and must not vote with the data of the old one (rule
 * 13, lost disk, new member).
 */
export async function loadIdentity(
  fileSystem: FileSystem,
  folder: string,
  memberName: string,
  draw: (() => MemberId) | null,
): Promise<FolderOwner> {
  const found = await readIdentity(fileSystem, folder);
  if (found === null) {
    if (draw === null)
      throw corrupt(join(folder, IDENTITY_FILE), 0, "the identity is missing, but the folder has data");
    const owner = { identity: { name: memberName, id: draw() }, stateVersion: STATE_VERSIONS.first };
    await writeIdentity(fileSystem, folder, owner);
    return owner;
  }
  const { name } = found.identity;
  if (name !== memberName) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `the folder ${folder} belongs to member ${name}, not ${memberName}. Start it with --name ${name}, or use an empty folder.`,
    );
  }
  return found;
}

/** Replaces the identity file, durably. */
export function writeIdentity(
  fileSystem: FileSystem,
  folder: string,
  { identity, stateVersion }: FolderOwner,
): Promise<void> {
  const { name, id } = identity;
  return writeSealed(fileSystem, join(folder, IDENTITY_FILE), { format: FOLDER_FORMAT, stateVersion, name, id });
}

/**
 * Throws `SYNOD_ERR_VERSION` if this release cannot read the folder, or the new contents that wait in it. It changes
 * nothing and ignores damage. Call it before reading other files: in another format they would look corrupt.
 */
export async function requireKnownFormat(
  fileSystem: FileSystem,
  folder: string,
  newestVersion = STATE_VERSIONS.newest,
): Promise<void> {
  for (const path of [folder, join(folder, RECOVERED_FOLDER)]) {
    await readIdentity(fileSystem, path, newestVersion).catch((error: unknown) => {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_CORRUPT") throw error;
    });
  }
}

/**
 * Null when the folder has no identity. Throws `SYNOD_ERR_CORRUPT`, or `SYNOD_ERR_VERSION` for another format or a
 * state version above `newestVersion`.
 */
export async function readIdentity(
  fileSystem: FileSystem,
  folder: string,
  newestVersion = Infinity,
): Promise<FolderOwner | null> {
  const path = join(folder, IDENTITY_FILE);
  const document = await readSealed(fileSystem, path);
  if (document === null) return null;
  const { format, stateVersion, name, id } = document;
  if (format !== FOLDER_FORMAT)
    throw new SynodError(
      "SYNOD_ERR_VERSION",
      `The data in ${folder} has format ${String(format)}, and this release of synod reads only format ${FOLDER_FORMAT}. Nothing was changed. Use the release that wrote it, or an empty folder.`,
    );
  if (typeof stateVersion !== "number") throw corrupt(path, 0, "the state version is missing");
  if (stateVersion > newestVersion)
    throw new SynodError(
      "SYNOD_ERR_VERSION",
      `The data in ${folder} has state version ${stateVersion}, which this release does not know. Nothing was changed. Start the newer release again.`,
    );
  if (typeof name !== "string") throw corrupt(path, 0, "the member name is missing");
  if (typeof id !== "string" || !isMemberId(id) || id === NO_MEMBER_ID)
    throw corrupt(path, 0, "the member id is missing");
  return { identity: { name, id }, stateVersion };
}
