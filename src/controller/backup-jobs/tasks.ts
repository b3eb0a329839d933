// Every job on Kubernetes runs one of these tasks, through `synod backup job`.
import { writeFile } from "node:fs/promises";
import { MAX_MESSAGE_BYTES, packMessage } from "../../base/system/termination-message.ts";
import { printable } from "../../base/text/printable.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { readDirectory, requireMemberData } from "../../engine/member/disk/read-directory.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import type { SeenArchive } from "../../engine/storage/directory/origin.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import { readBackup } from "../../backup/archive/backup-location.ts";
import { writing } from "../../backup/files/local-files.ts";
import { STORE } from "../../store/store-state.ts";
import { comparedIn, writeSuccessor } from "../../backup/restore/recover.ts";
import { type Replacement, replaceDirectory } from "../../backup/restore/replace-directory.ts";
import { restoreBackup } from "../../backup/restore/restore-backup.ts";
import { risksOf } from "../../backup/restore/recovery-risks.ts";
import { type PointFlags, pointOf } from "../../backup/restore/point-flags.ts";
import { type RestoreOptions, restoreMember } from "../../backup/restore/restore-member.ts";
import { refuseStaleRestore } from "../../backup/restore/stale-restore.ts";
import { restoreSnapshot } from "../../etcd/snapshot/import-snapshot.ts";
import { type KeysTask, serveKeys } from "./key-server.ts";

/** The most warnings or findings in a report, because it must fit into the pod's termination message. */
const MAX_NOTES = 8;

export interface ArchivePoint {
  readonly location: string;
  readonly point: PointFlags;
}

interface Write extends Replacement {
  /**
   * Set only for the new cluster's first member. Its state comes from `archive`, or else from its old data directory.
   */
  readonly first?: {
    readonly name: string;
    readonly address: string;
    readonly archive?: ArchivePoint;
    readonly replaces?: string | undefined;
    readonly compared?: SeenArchive | undefined;
  };
}

export type Task =
  | { readonly step: "read"; readonly data: string }
  | ({ readonly step: "check"; readonly withRules: boolean } & ArchivePoint)
  | ({ readonly step: "refuse-stale" } & ArchivePoint)
  | ({ readonly step: "restore"; readonly withRules: boolean } & ArchivePoint & Omit<RestoreOptions, "keepRules">)
  | KeysTask
  | Write;

export interface DirectoryReport extends Pick<BackupFacts, "cluster" | "revision" | "keys"> {
  /** The member's log has no missing entry up to this slot. */
  readonly intactSlot: number;
  readonly knownChosen: number;
  /** The round of the last leader in the log. */
  readonly round: number;
  readonly forked: boolean;
  readonly risks: readonly string[];
}

export interface ArchiveReport extends Pick<BackupFacts, "cluster" | "revision" | "keys" | "takenAt" | "rules"> {
  readonly warnings: readonly string[];
  readonly compared?: SeenArchive;
}

export type VolumeReport = DirectoryReport | { readonly unusable: string };
export type RestoreReport = Pick<BackupFacts, "rules">;

/**
 * Runs a task, and writes its report or error to `file`, the pod's termination message. That way a job needs no
 * Kubernetes permissions to return a result.
 */
export async function runInPod(task: Task, file: string, narrator: Narrator): Promise<void> {
  try {
    await writeFile(file, packMessage((await runTask(task, narrator)) ?? {}));
  } catch (error) {
    // Write the error ourselves. Kubernetes would use the last 2 KiB of the log, and cut off the start of a long error.
    if (error instanceof SynodError)
      await writeFile(file, Buffer.from(printable(`${error.code}: ${error.message}`)).subarray(0, MAX_MESSAGE_BYTES));
    throw error;
  }
}

export function runTask(task: Task, narrator: Narrator): Promise<object | void> {
  if (task.step === "read") return read(task.data);
  if (task.step === "check") return check(task, narrator);
  if (task.step === "refuse-stale") return refuseStaleRestore(task.location, pointOf(task.point));
  if (task.step === "restore") return restore(task, narrator);
  return task.step === "keys" ? serveKeys(task, narrator) : write(task, narrator);
}

async function restore(task: Task & { readonly step: "restore" }, narrator: Narrator): Promise<RestoreReport> {
  if (task.location.endsWith(".db")) return restoreSnapshot(task.location, task, narrator).then(() => ({}));
  const reportOf = (rules: BackupFacts["rules"]): RestoreReport => (task.withRules && rules ? { rules } : {});
  // Check that the access rules fit into the job's report, so that the restore fails before it writes any data.
  const keepRules = (rules: BackupFacts["rules"]): string => packMessage(reportOf(rules));
  return reportOf((await restoreMember(task.location, { ...task, keepRules }, narrator))?.facts.rules);
}

/**
 * Inspects a member's data directory. Takes no lock, because the member may still run; without a quorum, it applies
 * nothing meanwhile.
 */
async function read(data: string): Promise<VolumeReport> {
  const fileSystem = new NodeFileSystem();
  try {
    await requireMemberData(fileSystem, data);
    const directory = await readDirectory(fileSystem, data, STORE);
    const { bootstrap, state, handle, missing, knownChosen, fence, corruption } = directory;
    const risks = risksOf({ ...directory, slot: handle.slot, corruption: corruption.slice(0, MAX_NOTES) });
    if (handle.configuration.removed.includes(directory.identity.id))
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
  const { facts, timeline, archive } = await readBackup(location, pointOf(point), {
    ...narrator,
    warn: (line) => warnings.push(line),
  });
  const { revision, keys, takenAt, rules } = facts;
  return {
    cluster: timeline ?? facts.cluster,
    revision,
    keys,
    takenAt,
    ...(withRules && rules && { rules }),
    ...(archive && { compared: comparedIn(archive) }),
    warnings: warnings.slice(0, MAX_NOTES),
  };
}

async function write({ first, ...replacement }: Write, narrator: Narrator): Promise<void> {
  const { data, cluster } = replacement;
  const fileSystem = new NodeFileSystem();
  const build = async (directory: string): Promise<unknown> => {
    if (first === undefined) return null;
    const { archive, replaces, compared, ...self } = first;
    const member = { ...self, fileSystem, directory, drawClusterId: () => cluster };
    const replacing = (seen: SeenArchive | undefined) => seen && { ...seen, ...(replaces && { replaces }) };
    if (archive === undefined)
      return writeSuccessor(await readDirectory(fileSystem, data, STORE), member, replacing(compared));
    const backup = await readBackup(archive.location, pointOf(archive.point), narrator);
    return restoreBackup({ ...member, backup: { ...backup, archive: replacing(backup.archive) } });
  };
  await writing(data, () => replaceDirectory(replacement, build));
}
