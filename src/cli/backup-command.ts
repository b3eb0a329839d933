import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { Command, Option } from "commander";
import type { BackupFacts } from "../api/backup-format.ts";
import { nameTaken } from "../backup/files/backup-directory.ts";
import { locateBackup } from "../backup/archive/backup-location.ts";
import { ARCHIVER_BYTES } from "../backup/archiver/check-in-child.ts";
import { download } from "../client/admin/download.ts";
import { checkBackup, saveChecked, type ScratchFlags } from "../backup/restore/save-and-check.ts";
import { collectUnderPressure } from "../server/process/gc-under-pressure.ts";
import { availableBytes } from "../server/process/process-memory.ts";
import { callKeys, callMember } from "./endpoint.ts";
import { type EndpointFlags, type KeyFlags, withEndpoint, withKeyDir } from "./shared-options.ts";
import { requireNoTerminal, writeOrFail } from "./output.ts";
import { count } from "../base/text/printable.ts";
import { countBytes } from "../base/text/progress.ts";
import { withUnfinishedNote } from "../backup/restore/empty-directory.ts";
import { installRules, type NewMember, restoreMember } from "../backup/restore/restore-member.ts";
import { chooseInArchive, listArchive } from "./backup-list.ts";
import { type PointFlags, pointOf } from "../backup/restore/point-flags.ts";
import { parseTimelineId, withPoint } from "./restore-point.ts";
import { orAdvise } from "../backup/files/local-files.ts";
import { narrator, withProgress } from "./progress.ts";
import { nextSteps, withNewMember } from "./new-member.ts";
import { forgetCommand, runCommand } from "./backup-run-command.ts";
import { orOnKubernetes, type RecoveryFlags, replaceOnKubernetes } from "./kubernetes-recovery.ts";
import { yesOption } from "./question.ts";

/** The idle timeout of a backup's download from a member. */
const PART_MS = 30_000;
const SOURCE = "path or s3:// URL of an archive or of one backup, or - for standard input";
const SAVE_FROM_CONTAINER = `To get a backup out of a container, run one of these on your own machine:
  kubectl exec POD -- synod backup save - > synod.backup
  docker compose exec -T SERVICE synod backup save - > synod.backup`;
const BUCKETS = `
Buckets:
  Write s3://BUCKET/PATH in place of a file or directory. Set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
  For servers other than Amazon S3, also set AWS_ENDPOINT_URL_S3.
`;

interface SaveFlags extends EndpointFlags, KeyFlags, ScratchFlags {}

interface RestoreFlags extends NewMember, PointFlags {
  readonly keyDir?: string;
  readonly allowEmpty?: boolean;
}

export function backupCommand(): Command {
  const backup = new Command("backup")
    .description("save the whole state of a cluster to a file or an S3 bucket, and restore it")
    .addHelpText("afterAll", BUCKETS)
    // Collect garbage when memory runs low. Replaying an archive makes as much garbage as a busy member.
    .hook(
      "preAction",
      (_, command) => void collectUnderPressure(command.name() === "run" ? ARCHIVER_BYTES : availableBytes()),
    );
  backup.addCommand(
    withScratch(withKeyDir(withEndpoint(new Command("save"))))
      .description("save all keys as they are now, and check that they can be restored")
      .argument("<file>", "new file, s3://BUCKET/NAME.backup, or - for standard output")
      .action(save),
  );
  backup.addCommand(withScratch(runCommand())).addCommand(forgetCommand());
  backup.addCommand(
    new Command("list")
      .description("show the revisions and times that an archive can restore, and its gaps")
      .argument("<archive>", "directory or s3:// URL")
      .action(listArchive),
  );
  backup.addCommand(
    new Command("choose")
      .description("record which timeline of an archive replaces the others; it shows them all and asks first")
      .argument("<archive>", "directory or s3:// URL")
      .requiredOption("--cluster <id>", "the timeline that a restore without options should give", parseTimelineId)
      .addOption(yesOption())
      .action(chooseInArchive),
  );
  backup.addCommand(
    withScratch(withPoint(new Command("check")))
      .description("restore a backup in a scratch member, and print a summary")
      .argument("<file>", SOURCE)
      .action(check),
  );
  backup
    .addCommand(restoreCommand())
    .command("job", { hidden: true })
    .description("do the task of a job on Kubernetes")
    .argument("<task>", "the task, as JSON")
    .argument("<file>", "file for the outcome")
    .action(async (task, file) =>
      (await import("../controller/backup-jobs/tasks.ts")).runInPod(JSON.parse(task), file, narrator),
    );
  return backup;
}

function restoreCommand(): Command {
  const local = withNewMember(new Command("restore"))
    .description("create a new cluster from a backup; run it for each member, or once with --kubernetes")
    .argument("[file]", SOURCE)
    .addOption(
      new Option(
        "--key-dir <dir>",
        "key directory of the member; gets the backup's access rules unless it has its own",
      ).env("SYNOD_KEY_DIR"),
    )
    .option("--allow-empty", "create an empty cluster if the archive has no file at all, and no point was chosen");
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
    "--scratch <dir>",
    "directory for temporary files, up to twice the backup's size (default: $TMPDIR)",
  );
}

async function save(file: string, { scratch, ...flags }: SaveFlags): Promise<void> {
  if (file === "-") return saveToOutput(requestBackup(flags));
  // Fail early if the file exists. `saveChecked` would notice only after taking and verifying the whole backup.
  if (existsSync(file)) throw nameTaken(file);
  const { store, name } = await locateBackup(file);
  const { facts } = await saveChecked(
    { parts: requestBackup(flags), store, nameFor: () => name, scratch },
    withProgress,
  ).catch(orAdvise(SAVE_FROM_CONTAINER));
  process.stdout.write(`Saved and checked ${describe(facts)}.\n`);
}

/** Retries only until the first part arrives, because a second download would not continue the first. */
async function* requestBackup({ endpoint, ...keyFlags }: EndpointFlags & KeyFlags): AsyncIterable<Uint8Array> {
  const keys = await callKeys(keyFlags, endpoint);
  const { first, parts } = await callMember(endpoint, async (member) => {
    const started = download({ url: new URL("/v1/backup", member), keys, timeoutMs: PART_MS });
    return { first: await started.next(), parts: started };
  });
  await using rest = parts;
  if (!first.done) yield first.value;
  yield* rest;
}

/**
 * Writes a backup to standard output, without the usual test restore. The command often runs in a member's container,
 * which lacks the memory for a second copy of the state.
 */
async function saveToOutput(parts: AsyncIterable<Uint8Array>): Promise<void> {
  requireNoTerminal("A backup");
  let size = 0;
  await withProgress("downloading the backup", async (report) => {
    for await (const part of countBytes(parts, report)) {
      await writeOrFail("the backup", part);
      size += part.length;
    }
  });
  process.stderr.write(`Wrote ${size} bytes. Run \`synod backup check FILE\` on the machine that has the file.\n`);
}

async function check(file: string, flags: ScratchFlags & PointFlags): Promise<void> {
  const { facts } = await checkBackup(file, { ...flags, point: pointOf(flags) }, narrator);
  process.stdout.write(`${file} is complete. It has ${describe(facts)}.\n`);
}

async function restore(file: string, member: RestoreFlags): Promise<void> {
  const keepRules = (rules: readonly unknown[]) => installRules(member.keyDir, rules).then(narrator.say);
  const options = { ...member, point: member, keepRules };
  const run = (): ReturnType<typeof restoreMember> => restoreMember(file, options, narrator);
  // The note must not create the archive's parent on a disk that is not mounted, or the archive would pass for empty.
  const parent = resolve(file, "..");
  const wouldHideDisk = member.allowEmpty === true && resolve(member.data).startsWith(parent) && !existsSync(parent);
  const restored = await (wouldHideDisk ? run() : withUnfinishedNote(member.data, run));
  if (restored === null) return void process.stdout.write(nextSteps(member));
  const { facts, state, made, timeline } = restored;
  if (timeline !== undefined && member.peers !== undefined && member.revision === undefined)
    narrator.say(
      `The archive may still grow, so restore the other members with --cluster ${timeline} --revision ${facts.revision}.`,
    );
  const steps = nextSteps(member);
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
