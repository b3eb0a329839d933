import { createHash } from "node:crypto";
import type { ReadBackup } from "../files/backup-reader.ts";
import { ZERO_BALLOT } from "../../paxos/ballot.ts";
import { slot } from "../../paxos/ids.ts";
import {
  join,
  RECOVERED_DIRECTORY,
  IDENTITY_FILE,
  SECURED_FILE,
} from "../../engine/storage/directory/directory-layout.ts";
import { commitNewContents, commitReset, finishSwap } from "../../engine/storage/directory/directory-swap.ts";
import { writeChecksummed } from "../../engine/storage/directory/checksummed-json.ts";
import { requireEmptyDirectory, locked } from "./empty-directory.ts";
import {
  openIdle,
  writeSoleMember,
  type NewClusterOptions,
  type NewIds,
  type SoleMember,
} from "./single-member-cluster.ts";
import { removeNote, type RestoreNote, saveNote } from "../../engine/storage/directory/restore-note.ts";
import { formatPeers, type Peer } from "../../engine/bootstrap/peer-list.ts";

export interface RestoreOptions extends NewClusterOptions, Pick<SoleMember, "name" | "address"> {
  /**
   * The state to restore. Only a synod backup has `facts`. Otherwise the state is either empty (`isNew`), or imported
   * from etcd, in which case it keeps its revisions and leases.
   */
  readonly backup: Pick<ReadBackup, "state"> & Partial<ReadBackup> & { readonly isNew?: true };
  /** The data directory. It must not have any data. */
  readonly directory: string;
  /** All members with this one, sorted by name. Default: only this one. */
  readonly peers?: readonly Peer[] | undefined;
}

/**
 * Creates a single-member cluster from a backup. Its revisions start far above any that the old cluster could have
 * handed out since, so clients cannot mistake old data for new.
 *
 * Only the first of `peers` gets the state. The others get a note of what to expect, and the result is null.
 *
 * No matter when the restore is interrupted, the directory has either no data or all of it. Throws
 * `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if the directory has data, and any error from opening it.
 */
export async function restoreBackup(options: RestoreOptions): Promise<NewIds | null> {
  const { fileSystem, directory, name } = options;
  await fileSystem.makeDirectory(directory);
  const made = await locked(fileSystem, directory, async () => {
    await requireEmptyDirectory(fileSystem, directory);
    // Discard the id of a member that ran here without joining a cluster, because the bootstrap record of an empty
    // cluster may name that id.
    if ((await fileSystem.list(directory)).includes(IDENTITY_FILE)) await commitReset(fileSystem, directory);
    await finishSwap(fileSystem, directory);
    // Mark the directory as secured before it gets the data, also on the members that will copy that data.
    const rules = options.backup.facts?.rules;
    if (rules !== undefined) await writeChecksummed(fileSystem, join(directory, SECURED_FILE), { rules });
    const note = noteOf(options);
    await saveNote(fileSystem, directory, note);
    return note.peers[0]?.name === name ? write(options, note) : null;
  });
  // Opening the directory moves the new contents into place and verifies them.
  if (made !== null) await (await openIdle(options, name)).close();
  return made;
}

/**
 * Builds the restore note: the peers, and a hash of them and the backup. Members compare the hash to check that they
 * were all given the same restore.
 */
function noteOf({
  backup: { digest, state },
  name,
  address,
  peers = [{ name, address }],
}: RestoreOptions): RestoreNote {
  const hash = createHash("sha256").update(formatPeers(peers));
  for (const part of digest === undefined ? state.snapshot().chunks() : [digest]) hash.update(part);
  return { source: hash.digest("hex").slice(0, 32), peers };
}

async function write(options: RestoreOptions, note: RestoreNote): Promise<NewIds> {
  const { fileSystem, backup, directory } = options;
  const { state, facts, highestRevision, archive } = backup;
  const { revision } = state;
  if (highestRevision !== undefined) state.skipRevisions(highestRevision);
  const made = await writeSoleMember({
    ...options,
    directory: join(directory, RECOVERED_DIRECTORY),
    state,
    from: backup.isNew
      ? { how: "bootstrapped", revision: 0 }
      : {
          how: facts === undefined ? "imported" : "restored",
          revision,
          predecessor: facts,
          ...(archive && { archive }),
        },
    note,
    start: { slot: slot(state.slot), leaderBallot: ZERO_BALLOT },
    round: 0,
  });
  await commitNewContents(fileSystem, directory);
  // Remove the old `restoring.json`. The restored contents bring their own, if they need one.
  await removeNote(fileSystem, directory);
  return made;
}
