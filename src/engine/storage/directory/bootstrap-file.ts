import { isDeepStrictEqual } from "node:util";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { type Configuration, isConfiguration, type MemberInfo } from "../../../paxos/configuration.ts";
import { slot } from "../../../paxos/ids.ts";
import { BOOTSTRAP_FILE, join } from "./directory-layout.ts";
import type { FileSystem, BootstrapRecord } from "../interface.ts";
import { readChecksummed, writeChecksummed, checkDocument } from "./checksummed-json.ts";
import { readOrigin, readId, readMember, readMemberId } from "./origin.ts";
import { integer, listOf, mapped, shape, wrong } from "../../../base/input/checks.ts";

const readConfiguration = mapped(
  shape<Configuration>({ voters: listOf(readMember), learners: listOf(readMember), removed: listOf(readMemberId) }),
  (configuration, path) => {
    if (!isConfiguration(configuration)) throw wrong(path, "has no voter, too many members, or a member twice");
    return configuration;
  },
);
const readRecord = shape<BootstrapRecord>({
  cluster: readId,
  origin: readOrigin,
  configuration: readConfiguration,
  configurationSlot: mapped(integer, slot),
});

/** Reads the bootstrap record; null when the member belongs to no cluster yet. Throws `SYNOD_ERR_CORRUPT`. */
export async function loadBootstrap(fileSystem: FileSystem, directory: string): Promise<BootstrapRecord | null> {
  const path = join(directory, BOOTSTRAP_FILE);
  const document = await readChecksummed(fileSystem, path);
  return document === null ? null : checkDocument(path, readRecord, document);
}

/**
 * Writes the bootstrap record, durably. `existing` is the record that the directory has already. Throws
 * `SYNOD_ERR_ALREADY_BOOTSTRAPPED` when it differs: a member never changes its cluster (rule 13, lost disk, new
 * member).
 */
export async function saveBootstrap(
  fileSystem: FileSystem,
  directory: string,
  existing: BootstrapRecord | null,
  bootstrap: BootstrapRecord,
): Promise<void> {
  const document = plain(bootstrap);
  if (existing === null) {
    await writeChecksummed(fileSystem, join(directory, BOOTSTRAP_FILE), document);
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
