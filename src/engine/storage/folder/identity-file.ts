import { randomBytes } from "node:crypto";
import { FOLDER_FORMAT, STORE_IDENTITY } from "../../../base/codec/formats.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { type MemberId, memberId, NO_MEMBER_ID } from "../../../paxos/ids.ts";
import { corrupt } from "../errors.ts";
import { IDENTITY_FILE, join, RECOVERED_FOLDER } from "./folder-layout.ts";
import type { FileSystem, Identity } from "../interface.ts";
import { readSealed, writeSealed, checkDocument } from "./sealed-document.ts";
import type { MachineIdentity } from "../../state-machine.ts";
import { integer, shape, text } from "../../../base/input/checks.ts";
import { readMemberId } from "./origin.ts";

/** The member that owns a folder, the name of its state machine, and the newest state version that the folder may hold. */
export interface FolderOwner {
  readonly identity: Identity;
  readonly machine: string;
  readonly stateVersion: number;
}

const readOwner = shape({ machine: text, stateVersion: integer, name: text, id: readMemberId });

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
  machine: MachineIdentity,
  draw: (() => MemberId) | null,
): Promise<FolderOwner> {
  const found = await readIdentity(fileSystem, folder);
  if (found === null) {
    if (draw === null)
      throw corrupt(join(folder, IDENTITY_FILE), 0, "the identity is missing, but the folder has data");
    const owner = {
      identity: { name: memberName, id: draw() },
      machine: machine.name,
      stateVersion: machine.versions.first,
    };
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
  { identity, machine, stateVersion }: FolderOwner,
): Promise<void> {
  const { name, id } = identity;
  return writeSealed(fileSystem, join(folder, IDENTITY_FILE), {
    format: FOLDER_FORMAT,
    machine,
    stateVersion,
    name,
    id,
  });
}

/**
 * Throws like `readIdentity` if `reader` cannot read the folder, or the new contents that wait in it. It changes
 * nothing and ignores damage. Call it before reading other files: in another format they would look corrupt.
 */
export async function requireKnownFormat(
  fileSystem: FileSystem,
  folder: string,
  reader: MachineIdentity = STORE_IDENTITY,
): Promise<void> {
  for (const path of [folder, join(folder, RECOVERED_FOLDER)]) {
    await readIdentity(fileSystem, path, reader).catch((error: unknown) => {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_CORRUPT") throw error;
    });
  }
}

/**
 * Null when the folder has no identity. Throws `SYNOD_ERR_CORRUPT`, or `SYNOD_ERR_VERSION` for another format or a
 * state version that `reader` does not know. Throws `SYNOD_ERR_OTHER_MACHINE` if the data is not that of `reader`.
 */
export async function readIdentity(
  fileSystem: FileSystem,
  folder: string,
  reader?: MachineIdentity,
): Promise<FolderOwner | null> {
  const path = join(folder, IDENTITY_FILE);
  const document = await readSealed(fileSystem, path);
  if (document === null) return null;
  const { format } = document;
  if (format !== FOLDER_FORMAT)
    throw new SynodError(
      "SYNOD_ERR_VERSION",
      `The data in ${folder} has format ${String(format)}, and this release of synod reads only format ${FOLDER_FORMAT}. Nothing was changed. Use the release that wrote it, or an empty folder.`,
    );
  const { machine, stateVersion, name, id } = checkDocument(path, readOwner, document);
  if (reader !== undefined && machine !== reader.name)
    throw new SynodError(
      "SYNOD_ERR_OTHER_MACHINE",
      `The data in ${folder} belongs to the state machine "${machine}", not "${reader.name}". Nothing was changed. Use the program that wrote it, or an empty folder. To recover or export it, give its module in --machine.`,
    );
  if (reader !== undefined && stateVersion > reader.versions.newest)
    throw new SynodError(
      "SYNOD_ERR_VERSION",
      `The data in ${folder} has state version ${stateVersion}, which this release does not know. Nothing was changed. Start the newer release again.`,
    );
  if (id === NO_MEMBER_ID) throw corrupt(path, 0, "the member id is missing");
  return { identity: { name, id }, machine, stateVersion };
}
