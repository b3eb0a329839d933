import { randomBytes } from "node:crypto";
import { DIRECTORY_FORMAT, STORE_IDENTITY } from "../../../base/codec/formats.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { type MemberId, memberId, NO_MEMBER_ID } from "../../../paxos/ids.ts";
import { corrupt } from "../errors.ts";
import { IDENTITY_FILE, join, RECOVERED_DIRECTORY } from "./directory-layout.ts";
import type { FileSystem, Identity } from "../interface.ts";
import { readChecksummed, writeChecksummed, checkDocument } from "./checksummed-json.ts";
import type { MachineIdentity } from "../../state-machine.ts";
import { integer, shape, text } from "../../../base/input/checks.ts";
import { readMemberId } from "./origin.ts";

/**
 * The member that owns a directory, the name of its state machine, and the newest state version that the directory may
 * hold.
 */
export interface DirectoryOwner {
  readonly identity: Identity;
  readonly machine: string;
  readonly stateVersion: number;
}

const readOwner = shape({ machine: text, stateVersion: integer, name: text, id: readMemberId });

/** 128 random bits, so that no two directories ever have the same member id. */
export function drawMemberId(): MemberId {
  return memberId(randomBytes(16).toString("hex"));
}

/**
 * Reads the identity of a directory. An empty directory gets a new member id from `draw`, which is stored durably; for
 * a directory with data `draw` is null. Throws `SYNOD_ERR_CORRUPT` when the file is corrupt, or is missing although the
 * directory has data: a member without its identity is a new member, and must not vote with the data of the old one
 * (rule 13, lost disk, new member).
 */
export async function loadIdentity(
  fileSystem: FileSystem,
  directory: string,
  memberName: string,
  machine: MachineIdentity,
  draw: (() => MemberId) | null,
): Promise<DirectoryOwner> {
  const found = await readIdentity(fileSystem, directory);
  if (found === null) {
    if (draw === null)
      throw corrupt(join(directory, IDENTITY_FILE), 0, "the identity is missing, but the directory has data");
    const owner = {
      identity: { name: memberName, id: draw() },
      machine: machine.name,
      stateVersion: machine.versions.first,
    };
    await writeIdentity(fileSystem, directory, owner);
    return owner;
  }
  const { name } = found.identity;
  if (name !== memberName) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `the directory ${directory} belongs to member ${name}, not ${memberName}. Start it with --name ${name}, or use an empty directory.`,
    );
  }
  return found;
}

/** Replaces the identity file, durably. */
export function writeIdentity(
  fileSystem: FileSystem,
  directory: string,
  { identity, machine, stateVersion }: DirectoryOwner,
): Promise<void> {
  const { name, id } = identity;
  return writeChecksummed(fileSystem, join(directory, IDENTITY_FILE), {
    format: DIRECTORY_FORMAT,
    machine,
    stateVersion,
    name,
    id,
  });
}

/**
 * Throws like `readIdentity` if `reader` cannot read the directory, or the new contents that wait in it. It changes
 * nothing and ignores corruption. Call it before reading other files: in another format they would look corrupt.
 */
export async function requireKnownFormat(
  fileSystem: FileSystem,
  directory: string,
  reader: MachineIdentity = STORE_IDENTITY,
): Promise<void> {
  for (const path of [directory, join(directory, RECOVERED_DIRECTORY)]) {
    await readIdentity(fileSystem, path, reader).catch((error: unknown) => {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_CORRUPT") throw error;
    });
  }
}

/**
 * Null when the directory has no identity. Throws `SYNOD_ERR_CORRUPT`, or `SYNOD_ERR_VERSION` for another format or a
 * state version that `reader` does not know. Throws `SYNOD_ERR_OTHER_MACHINE` if the data is not that of `reader`.
 */
export async function readIdentity(
  fileSystem: FileSystem,
  directory: string,
  reader?: MachineIdentity,
): Promise<DirectoryOwner | null> {
  const path = join(directory, IDENTITY_FILE);
  const document = await readChecksummed(fileSystem, path);
  if (document === null) return null;
  const { format } = document;
  if (format !== DIRECTORY_FORMAT)
    throw new SynodError(
      "SYNOD_ERR_VERSION",
      `The data in ${directory} has format ${String(format)}, and this release of synod reads only format ${DIRECTORY_FORMAT}. Nothing was changed. Use the release that wrote it, or an empty directory.`,
    );
  const { machine, stateVersion, name, id } = checkDocument(path, readOwner, document);
  if (reader !== undefined && machine !== reader.name)
    throw new SynodError(
      "SYNOD_ERR_OTHER_MACHINE",
      `The data in ${directory} belongs to the state machine "${machine}", not "${reader.name}". Nothing was changed. Use the program that wrote it, or an empty directory. To recover or export it, give its module in --machine.`,
    );
  if (reader !== undefined && stateVersion > reader.versions.newest)
    throw new SynodError(
      "SYNOD_ERR_VERSION",
      `The data in ${directory} has state version ${stateVersion}, which this release does not know. Nothing was changed. Start the newer release again.`,
    );
  if (id === NO_MEMBER_ID) throw corrupt(path, 0, "the member id is missing");
  return { identity: { name, id }, machine, stateVersion };
}
