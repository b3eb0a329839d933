import { existsSync } from "node:fs";
import { Command, Option } from "commander";
import type { BackupFacts } from "../api/backup-format.ts";
import { nameTaken } from "../backup/files/backup-folder.ts";
import { isEmptyArchive, locateBackup } from "../backup/archive/backup-location.ts";
import { download } from "../client/admin/download.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { checkBackup, saveChecked, type ScratchFlags } from "../backup/restore/checked-backup.ts";
import { collectUnderPressure } from "../server/process/collect-under-pressure.ts";
import { availableBytes } from "../server/process/process-memory.ts";
import { writeRules } from "../backup/restore/restored-rules.ts";
import { refuseStaleRestore } from "../backup/restore/stale-restore.ts";
import { callKeys, chooseEndpoint } from "./endpoint.ts";
import { type EndpointFlags, type KeyFlags, withEndpoint, withKeyFolder } from "./shared-options.ts";
import { requireNoTerminal, writeOutput } from "./output.ts";
import { requireDurableFolders } from "../base/system/platform.ts";
import { count } from "../base/text/printable.ts";
import { countBytes } from "../base/text/progress.ts";
import { foundMember, restoreMember, type RestoreOptions } from "../backup/restore/restore-member.ts";
import { chooseInArchive, listArchive } from "./backup-list.ts";
import { parseHistoryId, type PointFlags, pointOf, withPoint } from "./restore-point.ts";
import { narrator, withProgress } from "./progress.ts";
import { nextSteps, withNewMember } from "./new-member.ts";
import { forgetCommand, runCommand } from "./backup-run-command.ts";
import { jobCommand, orOnKubernetes, type RecoveryFlags, replaceOnKubernetes } from "./kubernetes-recovery.ts";
import { yesOption } from "./question.ts";

/** How long to wait for the next part of a backup. */
const PART_MS = 30_000;
const SOURCE = "path or s3:// URL of an archive or of one backup, or - for standard input";
const BUCKETS = `
Buckets:
  Write s3://BUCKET/PATH in place of a file or folder. Set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
  For servers other than Amazon S3, also set AWS_ENDPOINT_URL_S3.
`;

interface SaveFlags extends EndpointFlags, KeyFlags, ScratchFlags {}

interface RestoreFlags extends RestoreOptions, PointFlags {
  readonly fromEtcd?: boolean;
  readonly allowEmpty?: boolean;
}

export function backupCommand(): Command {
  const backup = new Command("backup")
    .description("save the whole state of a cluster to a file or an S3 bucket, and restore it")
    .addHelpText("afterAll", BUCKETS)
    // A replay holds a whole state, and makes as much garbage as a busy member.
    .hook("preAction", () => void collectUnderPressure(availableBytes()));
  backup.addCommand(
    withScratch(withKeyFolder(withEndpoint(new Command("save"))))
      .description("save all keys as they are now, and check that they can be restored")
      .argument("<file>", "new file, s3://BUCKET/NAME.backup, or - for standard output")
      .action(save),
  );
  backup.addCommand(withScratch(runCommand())).addCommand(forgetCommand());
  backup.addCommand(
    new Command("list")
      .description("show the revisions and times that an archive can restore, and its gaps")
      .argument("<archive>", "folder or s3:// URL")
      .action(listArchive),
  );
  backup.addCommand(
    new Command("choose")
      .description("record which history of an archive replaces the others; its archiver then prunes them")
      .argument("<archive>", "folder or s3:// URL")
      .requiredOption("--cluster <id>", "the history that a restore without options should give", parseHistoryId)
      .action(chooseInArchive),
  );
  backup.addCommand(
    withScratch(withPoint(new Command("check")))
      .description("restore a backup in a scratch member, and print a summary")
      .argument("<file>", SOURCE)
      .action(check),
  );
  backup.addCommand(
    withPoint(new Command("refuse-stale"))
      .description("fail if spec.restoreFrom would leave out a later cluster; for the controller")
      .argument("<archive>", "the archive of spec.backup")
      .action((archive: string, flags: PointFlags) => refuseStaleRestore(archive, pointOf(flags))),
    { hidden: true },
  );
  backup.addCommand(
    withPoint(new Command("keys"))
      .description("print the keys of a prefix; for `synod kv revert --kubernetes`")
      .argument("<archive>", SOURCE)
      .argument("<prefix>", "print only keys with this prefix")
      .action(async (archive, prefix, flags) => (await import("./kv/save-past.ts")).printPast(archive, prefix, flags)),
    { hidden: true },
  );
  return backup.addCommand(restoreCommand()).addCommand(jobCommand(), { hidden: true });
}

function restoreCommand(): Command {
  const local = withNewMember(new Command("restore"))
    .description("create a new cluster from a backup; run it for each member, or once with --kubernetes")
    .argument("[file]", SOURCE)
    .addOption(
      new Option(
        "--key-folder <folder>",
        "key folder of the member; gets the backup's access rules unless it has its own",
      ).env("SYNOD_KEY_FOLDER"),
    )
    .option("--allow-empty", "create an empty cluster if the archive has no file at all, and no point was chosen")
    .addOption(new Option("--rules-to <file>", "pass the backup's access rules to the controller").hideHelp())
    .addOption(new Option("--from-etcd", "import an etcd snapshot for the controller").hideHelp());
  const source = new Option(
    "--source <field>",
    "field of the spec that names the archive (default: the first that is set)",
  );
  return withPoint(orOnKubernetes(local, source.choices(["backup", "restoreFrom"]), yesOption())).action(
    restoreAnywhere,
  );
}

function restoreAnywhere(
  file: string | undefined,
  flags: RestoreFlags | (RecoveryFlags & PointFlags),
  command: Command,
): Promise<void> {
  if (!("kubernetes" in flags)) return restore(file ?? command.error("error: missing required argument 'file'"), flags);
  if (file !== undefined) command.error("error: with --kubernetes, the PaxosCluster names the archive; see --source");
  const { revision, time, cluster } = flags;
  const point = {
    ...(revision && { revision }),
    ...(time && { time: new Date(time).toISOString() }),
    ...(cluster && { cluster }),
  };
  return replaceOnKubernetes({ ...flags, verb: "backup restore", point });
}

function withScratch(command: Command): Command {
  return command.option(
    "--scratch <folder>",
    "folder for temporary files, up to twice the backup's size (default: $TMPDIR)",
  );
}

async function save(file: string, { scratch, ...flags }: SaveFlags): Promise<void> {
  if (file === "-") return saveToOutput(await requestBackup(flags));
  // The store checks this too, but only after the whole backup has been taken and verified.
  if (existsSync(file)) throw nameTaken(file);
  const { store, name } = await locateBackup(file);
  const { facts } = await saveChecked(
    { parts: await requestBackup(flags), store, nameFor: () => name, scratch },
    withProgress,
  );
  process.stdout.write(`Saved and checked ${describe(facts)}.\n`);
}

async function requestBackup({ endpoint, ...keyFlags }: EndpointFlags & KeyFlags): Promise<AsyncIterable<Uint8Array>> {
  const url = new URL("/v1/backup", await chooseEndpoint(endpoint));
  return download({ url, keys: await callKeys(keyFlags, endpoint), timeoutMs: PART_MS });
}

/**
 * Skips the test restore: this often runs in a member's container, which lacks the memory for a second copy of the
 * state.
 */
async function saveToOutput(parts: AsyncIterable<Uint8Array>): Promise<void> {
  requireNoTerminal("A backup");
  let size = 0;
  await withProgress("downloading the backup", async (report) => {
    for await (const part of countBytes(parts, report)) {
      if (!(await writeOutput(part)))
        throw new SynodError("SYNOD_ERR_DISK", "The output was closed before the backup was complete.");
      size += part.length;
    }
  });
  process.stderr.write(`Wrote ${size} bytes. Check the file with \`synod backup check\`.\n`);
}

async function check(file: string, flags: ScratchFlags & PointFlags): Promise<void> {
  const { facts } = await checkBackup(file, { ...flags, point: pointOf(flags) }, narrator);
  process.stdout.write(`${file} is complete. It has ${describe(facts)}.\n`);
}

async function restore(file: string, { fromEtcd, allowEmpty, ...member }: RestoreFlags): Promise<void> {
  requireDurableFolders();
  if (fromEtcd === true) {
    if (member.rulesTo !== undefined) await writeRules(member.rulesTo, {});
    return (await import("./import-etcd.ts")).restoreEtcdSnapshot(file, member);
  }
  const wantsEnd = (member.revision ?? member.time ?? member.cluster) === undefined;
  if (allowEmpty === true && wantsEnd && (await isEmptyArchive(file))) {
    await foundMember(member, narrator);
    return void process.stdout.write(`${file} is empty, so the new cluster has no keys.\n${nextSteps(member)}`);
  }
  const { facts, state, made, highestRevision } = await restoreMember(
    file,
    { ...member, point: pointOf(member) },
    narrator,
  );
  if (highestRevision !== undefined && member.peers !== undefined && member.revision === undefined)
    narrator.say(`The archive may still grow, so restore the other members with --revision ${facts.revision}.`);
  const steps = nextSteps(member, facts.rules === undefined ? "" : " --secure");
  if (made === null) return void process.stdout.write(steps);
  process.stdout.write(
    `Created cluster ${made.cluster} in ${member.data} from ${describe(facts)}.\n` +
      (state.counts.leases === 0
        ? ""
        : "Each lease runs for one more TTL, and keeps its keys and locks until then.\n") +
      steps,
  );
}

function describe({ keys, revision, cluster, takenAt }: BackupFacts): string {
  return `${count(keys, "key")} at revision ${revision} of cluster ${cluster}, taken at ${takenAt}`;
}
