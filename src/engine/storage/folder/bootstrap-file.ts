import { isDeepStrictEqual } from "node:util";
import { InvariantError } from "../../../base/codec/assert.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { assertConfiguration, type Configuration, type MemberInfo } from "../../../paxos/configuration.ts";
import { isClusterId, isMemberId, type MemberId, slot } from "../../../paxos/ids.ts";
import { corrupt } from "../errors.ts";
import { BOOTSTRAP_FILE, join } from "./folder-layout.ts";
import type { FileSystem, BootstrapRecord } from "../interface.ts";
import { readSealed, writeSealed } from "./sealed-document.ts";
import { type Origin, readOrigin } from "./origin.ts";

/** Reads the bootstrap record; null when the member belongs to no cluster yet. Throws `SYNOD_ERR_CORRUPT`. */
export async function loadBootstrap(fileSystem: FileSystem, folder: string): Promise<BootstrapRecord | null> {
  const path = join(folder, BOOTSTRAP_FILE);
  const document = await readSealed(fileSystem, path);
  if (document === null) return null;
  const { cluster, configuration, configurationSlot } = document;
  if (typeof cluster !== "string" || !isClusterId(cluster)) throw corrupt(path, 0, "the cluster id is missing");
  if (!Number.isSafeInteger(configurationSlot) || (configurationSlot as number) < 0)
    throw corrupt(path, 0, "the slot of the configuration is missing");
  const { voters, learners, removed } = readObject(path, configuration);
  const members = {
    voters: readMembers(path, voters),
    learners: readMembers(path, learners),
    removed: readRemoved(path, removed),
  };
  checkConfiguration(path, members);
  const origin = storedOrigin(path, document["origin"]);
  return { cluster, origin, configuration: members, configurationSlot: slot(configurationSlot as number) };
}

/**
 * Writes the bootstrap record, durably. `existing` is the record that the folder has already. Throws
 * `SYNOD_ERR_ALREADY_BOOTSTRAPPED` when it differs: a member never changes its cluster (rule 13, lost disk, new
 * member).
 */
export async function saveBootstrap(
  fileSystem: FileSystem,
  folder: string,
  existing: BootstrapRecord | null,
  bootstrap: BootstrapRecord,
): Promise<void> {
  const document = plain(bootstrap);
  if (existing === null) {
    await writeSealed(fileSystem, join(folder, BOOTSTRAP_FILE), document);
  } else if (!isDeepStrictEqual(plain(existing), document)) {
    throw new SynodError(
      "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
      `this member already belongs to cluster ${existing.cluster}`,
      {
        cluster: existing.cluster,
      },
    );
  }
}

/** The fields of the record that are stored. */
function plain(bootstrap: BootstrapRecord): Readonly<Record<string, unknown>> {
  const members = (list: readonly MemberInfo[]) => list.map(({ id, name, address }) => ({ id, name, address }));
  const { voters, learners, removed } = bootstrap.configuration;
  const configuration = { voters: members(voters), learners: members(learners), removed };
  const { cluster, origin, configurationSlot } = bootstrap;
  return { cluster, origin, configuration, configurationSlot };
}

function storedOrigin(path: string, value: unknown): Origin {
  try {
    return readOrigin(value, "origin");
  } catch {
    throw corrupt(path, 0, "the origin is missing");
  }
}

function readRemoved(path: string, list: unknown): MemberId[] {
  if (!Array.isArray(list)) throw corrupt(path, 0, "the list of removed members is missing");
  return list.map((item: unknown) => {
    if (typeof item !== "string" || !isMemberId(item))
      throw corrupt(path, 0, "a removed member has no valid member id");
    return item;
  });
}

function readMembers(path: string, list: unknown): MemberInfo[] {
  if (!Array.isArray(list)) throw corrupt(path, 0, "a list of members is missing");
  return list.map((item: unknown) => {
    const { id, name, address } = readObject(path, item);
    if (typeof id !== "string" || !isMemberId(id)) throw corrupt(path, 0, "a member has no valid member id");
    if (typeof name !== "string" || typeof address !== "string")
      throw corrupt(path, 0, "a member has no name or no address");
    return { id, name, address };
  });
}

function readObject(
  path: string,
  value: unknown,
): { readonly [key: string]: unknown } & Partial<
  Record<"voters" | "learners" | "removed" | "id" | "name" | "address", unknown>
> {
  if (typeof value !== "object" || value === null) throw corrupt(path, 0, "this is not a bootstrap record");
  return value as Record<string, unknown>;
}

function checkConfiguration(path: string, configuration: Configuration): void {
  try {
    assertConfiguration(configuration);
  } catch (error) {
    if (error instanceof InvariantError) throw corrupt(path, 0, error.message);
    throw error;
  }
}
