// The jobs of `src/pods/recovery` run this code in their pods.
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { readFolder, requireMemberData } from "../../engine/member/disk/read-folder.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import { readBackup } from "../archive/backup-location.ts";
import type { Point } from "../archive/choose-point.ts";
import { writing } from "../files/local-files.ts";
import { STORE } from "../../store/store-state.ts";
import { writeSuccessor } from "./recover.ts";
import { type Replacement, replaceFolder } from "./replace-folder.ts";
import { restoreBackup } from "./restore-backup.ts";
import { risksOf } from "./risks.ts";

/** A report must fit into a termination message. */
const MAX_NOTES = 8;

export interface ArchivePoint {
  readonly location: string;
  readonly point: Point;
}

interface Write extends Replacement {
  /** Only for the member that gets the state. Without `archive`, that is the state in its old folder. */
  readonly first?: { readonly name: string; readonly address: string; readonly archive?: ArchivePoint };
}

export type Task =
  | { readonly step: "read"; readonly data: string }
  | ({ readonly step: "check"; readonly withRules: boolean } & ArchivePoint)
  | Write;

export interface FolderReport extends Pick<BackupFacts, "cluster" | "revision" | "keys"> {
  /** The log has no hole up to here. */
  readonly intactSlot: number;
  readonly knownChosen: number;
  /** The round of the last leader in the log. */
  readonly round: number;
  readonly forked: boolean;
  readonly risks: readonly string[];
}

export interface ArchiveReport extends Pick<BackupFacts, "cluster" | "revision" | "keys" | "takenAt" | "rules"> {
  readonly warnings: readonly string[];
}

export interface Reports {
  readonly read: FolderReport | { readonly unusable: string };
  readonly check: ArchiveReport;
  readonly build: object;
  readonly write: object;
}

export function runTask(task: Task, narrator: Narrator): Promise<Reports[Task["step"]]> {
  if (task.step === "read") return read(task.data);
  return task.step === "check" ? check(task, narrator) : write(task, narrator);
}

/** The member may still run, so this takes no lock. Without a quorum, it applies nothing. */
async function read(data: string): Promise<Reports["read"]> {
  const fileSystem = new NodeFileSystem();
  try {
    await requireMemberData(fileSystem, data);
    const folder = await readFolder(fileSystem, data, STORE);
    const { bootstrap, state, handle, missing, knownChosen, fence, damage } = folder;
    const risks = risksOf({ ...folder, slot: handle.slot, damage: damage.slice(0, MAX_NOTES) });
    if (handle.configuration.removed.includes(folder.identity.id))
      risks.push("This member was removed from its cluster, so its data may be very old.");
    return {
      cluster: bootstrap.cluster,
      revision: state.revision,
      keys: state.counts.keys,
      intactSlot: (missing[0] ?? handle.slot + 1) - 1,
      knownChosen,
      round: handle.leaderBallot.round,
      forked: fence?.kind === "forked",
      risks,
    };
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    if (error.code === "SYNOD_ERR_NOT_BOOTSTRAPPED") return { unusable: "The volume is empty." };
    if (error.code === "SYNOD_ERR_CORRUPT") return { unusable: error.message };
    throw error;
  }
}

async function check(
  { location, point, withRules }: Task & { readonly step: "check" },
  narrator: Narrator,
): Promise<ArchiveReport> {
  const warnings: string[] = [];
  const { facts, history } = await readBackup(location, point, { ...narrator, warn: (line) => warnings.push(line) });
  const { revision, keys, takenAt, rules } = facts;
  return {
    cluster: history ?? facts.cluster,
    revision,
    keys,
    takenAt,
    ...(withRules && rules && { rules }),
    warnings: warnings.slice(0, MAX_NOTES),
  };
}

async function write({ first, ...replacement }: Write, narrator: Narrator): Promise<object> {
  const { data, cluster } = replacement;
  const fileSystem = new NodeFileSystem();
  const build = async (folder: string): Promise<unknown> => {
    if (first === undefined) return null;
    const { archive, ...self } = first;
    const member = { ...self, fileSystem, folder, drawClusterId: () => cluster };
    return archive === undefined
      ? writeSuccessor(await readFolder(fileSystem, data, STORE), member)
      : restoreBackup({ ...member, backup: await readBackup(archive.location, archive.point, narrator) });
  };
  await writing(data, () => replaceFolder(replacement, build));
  return {};
}
