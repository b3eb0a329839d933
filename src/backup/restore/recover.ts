import { assert } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { allMembers, type MemberInfo } from "../../paxos/configuration.ts";
import type { Slot } from "../../paxos/ids.ts";
import { join, RECOVERED_FOLDER } from "../../engine/storage/folder/folder-layout.ts";
import { commitSwap, finishSwap } from "../../engine/storage/folder/folder-swap.ts";
import { requireKnownFormat } from "../../engine/storage/folder/identity-file.ts";
import type { SeenArchive } from "../../engine/storage/folder/origin.ts";
import { type FolderContents, readFolder, requireMemberData } from "../../engine/member/disk/read-folder.ts";
import type { ReplicatedState } from "../../engine/state/replicated-state.ts";
import { STORE, StoreState } from "../../store/store-state.ts";
import { openIdle, type SoleMember, writeSoleMember, type Making, type NewIds } from "./sole-member.ts";
import { ownEntry, type Peer } from "../../engine/founding/peer-list.ts";
import { locked } from "./empty-folder.ts";

/** Describes what a recovery keeps, and what it may lose (rule 17, learner first). */
export interface RecoveryPlan extends Pick<FolderContents, "missing" | "fence" | "damage" | "logDamaged"> {
  readonly member: string;
  readonly cluster: string;
  /** The members of the old configuration that will not be part of the new cluster. */
  readonly others: readonly MemberInfo[];
  /** The last slot in the folder, and the slot of the recovered state. */
  readonly slot: Slot;
  readonly revision: number;
  /** Null for a user's machine. */
  readonly keys: number | null;
  /** Whether the cluster had an archiver. Its archive may hold writes that this folder lacks. */
  readonly archived: boolean;
  /**
   * Every slot up to here is known to be chosen. Later entries were accepted, and are kept although they may never have
   * been chosen.
   */
  readonly knownChosen: Slot;
}

export interface RecoverOptions extends Making {
  /** Default: the store. */
  readonly machine?: ReplicatedState["machine"];
  /** The data folder of a stopped member. */
  readonly folder: string;
  /** The address of the member in the new cluster, as host:port. Default: the one in the old configuration. */
  readonly address?: string;
  /** All members of the new cluster, with this one. It replaces `address`. */
  readonly peers?: readonly Peer[] | undefined;
  /** Called before anything is changed. Returns the archive if the person has compared it with the folder. */
  readonly confirm: (plan: RecoveryPlan) => Promise<boolean | SeenArchive>;
}

export interface Recovered extends NewIds {
  /** The folder inside the data folder that keeps the old contents. */
  readonly kept: string;
}

/**
 * Turns one member's data folder into a new single-member cluster, with the state in the folder, a new cluster id and a
 * new member id. Returns null if `confirm` refuses. The folder may be fenced or damaged, and its files stay as they
 * are.
 *
 * The switch is atomic: no matter when the recovery is interrupted, the folder holds either the old contents or the new
 * ones. Throws `SYNOD_ERR_FOLDER_LOCKED`, `SYNOD_ERR_NOT_BOOTSTRAPPED`, and any error of `readFolder`.
 */
export async function recoverFolder(options: RecoverOptions): Promise<Recovered | null> {
  const { fileSystem, folder, machine = STORE } = options;
  await requireMemberData(fileSystem, folder);
  const [old, recovered] = await locked(fileSystem, folder, async () => {
    await requireKnownFormat(fileSystem, folder, machine);
    await finishSwap(fileSystem, folder);
    const found = await readFolder<ReplicatedState>(fileSystem, folder, machine);
    return [found, await prepare(options, found)] as const;
  });
  if (recovered === null) return null;
  // Opening the folder moves the new contents into place and verifies them.
  const made = await openIdle({ ...options, state: old.state }, old.identity.name);
  await made.close();
  assert(made.bootstrap?.cluster === recovered.cluster, "the recovered folder belongs to the new cluster");
  return recovered;
}

/**
 * Asks for confirmation, builds the new contents and commits the switch. The files move when the folder is next opened.
 */
async function prepare(options: RecoverOptions, old: FolderContents): Promise<Recovered | null> {
  const { bootstrap, identity, state, knownChosen, missing, fence, damage, logDamaged } = old;
  const { configuration, slot } = old.handle;
  const self = allMembers(configuration).find(({ id: memberId }) => memberId === identity.id);
  const address = (options.peers && ownEntry(options.peers, identity.name).address) ?? options.address ?? self?.address;
  if (address === undefined) {
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${identity.name} is not in the configuration that its folder holds. Give its address with --address.`,
    );
  }
  const plan: RecoveryPlan = {
    member: identity.name,
    cluster: bootstrap.cluster,
    others: allMembers(configuration).filter((member) => member !== self),
    slot,
    revision: state.revision,
    keys: state instanceof StoreState ? state.counts.keys : null,
    archived: state instanceof StoreState && state.archive.marks.length > 0,
    knownChosen,
    missing,
    fence,
    damage,
    logDamaged,
  };
  const answer = await options.confirm(plan);
  if (answer === false) return null;
  const folder = join(options.folder, RECOVERED_FOLDER);
  const { cluster, memberId } = await writeSuccessor(
    old,
    { ...options, folder, name: identity.name, address },
    answer === true ? undefined : comparedIn(answer),
  );
  const kept = `replaced-${identity.id.slice(0, 8)}`;
  await commitSwap(options.fileSystem, options.folder, kept);
  return { cluster, memberId, kept };
}

/** A person compares a folder with one history of an archive, and so chooses against no other. */
export function comparedIn({ ends }: SeenArchive): SeenArchive {
  return { ends: ends.slice(0, 1), byClusterId: false };
}

/** Writes a complete data folder with an old member's state. Its ballots start above every round that it has seen. */
export function writeSuccessor(
  { state, bootstrap, handle, identity, round }: FolderContents,
  {
    peers = [],
    ...member
  }: Omit<SoleMember, "state" | "from" | "note" | "start" | "round"> & Pick<RecoverOptions, "peers">,
  archive?: SeenArchive,
): ReturnType<typeof writeSoleMember> {
  const predecessor = { ...bootstrap, slot: handle.slot };
  const from = { how: "recovered", revision: state.revision, predecessor, ...(archive && { archive }) } as const;
  return writeSoleMember({ ...member, state, from, note: { source: identity.id, peers }, start: handle, round });
}
