import { assert } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { allMembers, type MemberInfo } from "../../paxos/configuration.ts";
import type { Slot } from "../../paxos/ids.ts";
import { join, RECOVERED_DIRECTORY, SECURITY_FILES } from "../../engine/storage/directory/directory-layout.ts";
import { replaceFile } from "../../engine/storage/disk/replace-file.ts";
import { commitSwap, finishSwap } from "../../engine/storage/directory/directory-swap.ts";
import { requireKnownFormat } from "../../engine/storage/directory/identity-file.ts";
import type { SeenArchive } from "../../engine/storage/directory/origin.ts";
import { type DirectoryContents, readDirectory, requireMemberData } from "../../engine/member/disk/read-directory.ts";
import type { ReplicatedState } from "../../engine/state/replicated-state.ts";
import { STORE, StoreState } from "../../store/store-state.ts";
import {
  openIdle,
  type SoleMember,
  writeSoleMember,
  type NewClusterOptions,
  type NewIds,
} from "./single-member-cluster.ts";
import { ownEntry, type Peer } from "../../engine/bootstrap/peer-list.ts";
import { locked } from "./empty-directory.ts";

/** Describes what a recovery keeps, and what it may lose (rule 17, learner first). */
export interface RecoveryPlan extends Pick<DirectoryContents, "missing" | "fence" | "corruption" | "walCorrupt"> {
  readonly member: string;
  readonly cluster: string;
  /** The members of the old configuration that will not be part of the new cluster. */
  readonly others: readonly MemberInfo[];
  /** The last slot in the directory, and the slot of the recovered state. */
  readonly slot: Slot;
  readonly revision: number;
  /** The number of keys. Null for a user's own state machine. */
  readonly keys: number | null;
  /** Whether the cluster had an archiver. Its archive may hold writes that this directory lacks. */
  readonly archived: boolean;
  /**
   * Every slot up to here is known to be chosen. Later entries were accepted, and are kept although they may never have
   * been chosen.
   */
  readonly knownChosen: Slot;
}

export interface RecoverOptions extends NewClusterOptions {
  /** The state machine. Default: the key-value store. */
  readonly machine?: ReplicatedState["machine"];
  /** The data directory of a stopped member. */
  readonly directory: string;
  /** The address of the member in the new cluster, as host:port. Default: the one in the old configuration. */
  readonly address?: string;
  /** All members of the new cluster, with this one. It replaces `address`. */
  readonly peers?: readonly Peer[] | undefined;
  /**
   * Asks the user before anything is changed; false cancels. It may return a `SeenArchive` instead of true, if the user
   * has compared that archive with the data directory.
   */
  readonly confirm: (plan: RecoveryPlan) => Promise<boolean | SeenArchive>;
}

export interface Recovered extends NewIds {
  /** The directory inside the data directory that keeps the old contents. */
  readonly kept: string;
}

/**
 * Turns one member's data directory into a new single-member cluster, with the state in the directory, a new cluster id
 * and a new member id. Returns null if `confirm` refuses. The directory may be fenced or corrupt, and its files stay as
 * they are.
 *
 * The switch is atomic: no matter when the recovery is interrupted, the directory holds either the old contents or the
 * new ones. Throws `SYNOD_ERR_DIRECTORY_LOCKED`, `SYNOD_ERR_NOT_BOOTSTRAPPED`, and any error of `readDirectory`.
 */
export async function recoverDirectory(options: RecoverOptions): Promise<Recovered | null> {
  const { fileSystem, directory, machine = STORE } = options;
  await requireMemberData(fileSystem, directory);
  const [old, recovered] = await locked(fileSystem, directory, async () => {
    await requireKnownFormat(fileSystem, directory, machine);
    await finishSwap(fileSystem, directory);
    const found = await readDirectory<ReplicatedState>(fileSystem, directory, machine);
    return [found, await prepare(options, found)] as const;
  });
  if (recovered === null) return null;
  // Opening the directory moves the new contents into place and verifies them.
  const made = await openIdle({ ...options, state: old.state }, old.identity.name);
  await made.close();
  assert(made.bootstrap?.cluster === recovered.cluster, "the recovered directory belongs to the new cluster");
  return recovered;
}

/**
 * Asks for confirmation, builds the new contents and commits the switch. The files move when the directory is next
 * opened.
 */
async function prepare(options: RecoverOptions, old: DirectoryContents): Promise<Recovered | null> {
  const { bootstrap, identity, state, knownChosen, missing, fence, corruption, walCorrupt } = old;
  const { configuration, slot } = old.handle;
  const self = allMembers(configuration).find(({ id: memberId }) => memberId === identity.id);
  const address = (options.peers && ownEntry(options.peers, identity.name).address) ?? options.address ?? self?.address;
  if (address === undefined) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${identity.name} is not in the configuration that its directory holds. Give its address with --address.`,
    );
  }
  const plan: RecoveryPlan = {
    member: identity.name,
    cluster: bootstrap.cluster,
    others: allMembers(configuration).filter((member) => member !== self),
    slot,
    revision: state.revision,
    keys: state instanceof StoreState ? state.counts.keys : null,
    archived: state instanceof StoreState && state.archive.watermarks.length > 0,
    knownChosen,
    missing,
    fence,
    corruption,
    walCorrupt,
  };
  const answer = await options.confirm(plan);
  if (answer === false) return null;
  const directory = join(options.directory, RECOVERED_DIRECTORY);
  const { cluster, memberId } = await writeSuccessor(
    old,
    { ...options, directory, name: identity.name, address },
    answer === true ? undefined : comparedIn(answer),
  );
  const kept = `replaced-${identity.id.slice(0, 8)}`;
  await commitSwap(options.fileSystem, options.directory, kept);
  return { cluster, memberId, kept };
}

/**
 * Keeps only the timeline that the user has compared with the data directory, so that the recovered cluster does not
 * succeed timelines that the user never saw.
 */
export function comparedIn({ ends }: SeenArchive): SeenArchive {
  return { ends: ends.slice(0, 1), byClusterId: false };
}

/**
 * Writes a complete data directory for a new cluster that starts with an old member's state. The new member's ballots
 * start above every round that the old one has seen.
 */
export async function writeSuccessor(
  { path, state, bootstrap, handle, identity, round }: DirectoryContents,
  {
    peers = [],
    ...member
  }: Omit<SoleMember, "state" | "from" | "note" | "start" | "round"> & Pick<RecoverOptions, "peers">,
  archive?: SeenArchive,
): ReturnType<typeof writeSoleMember> {
  const predecessor = { ...bootstrap, slot: handle.slot };
  const from = { how: "recovered", revision: state.revision, predecessor, ...(archive && { archive }) } as const;
  const note = { source: identity.id, peers };
  const made = await writeSoleMember({ ...member, state, from, note, start: handle, round });
  const { fileSystem, directory } = member;
  for (const name of SECURITY_FILES) {
    const bytes = await fileSystem.readFile(join(path, name));
    if (bytes !== null) await replaceFile(fileSystem, join(directory, name), (file) => file.write(bytes, 0));
  }
  return made;
}
