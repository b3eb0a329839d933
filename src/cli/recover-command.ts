import { Command, Option } from "commander";
import { drawClusterId } from "../engine/cluster/cluster-id.ts";
import { type RecoveryPlan, recoverDirectory } from "../backup/restore/recover.ts";
import { readBackup } from "../backup/archive/backup-location.ts";
import { withoutClusterOption } from "../backup/archive/choose-timeline.ts";
import { orAdvise, writing } from "../backup/files/local-files.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { count } from "../base/text/printable.ts";
import { inSocketDirectory } from "../etcd/process/socket-directory.ts";
import { archiveRisks, risksOf } from "../backup/restore/recovery-risks.ts";
import { NodeFileSystem } from "../engine/storage/disk/file-system.ts";
import { loadMachine } from "./load-machine.ts";
import { narrator, withProgress } from "./progress.ts";
import { confirm, yesOption } from "./question.ts";
import { parseMemberAddress, parseMemberName } from "./value-parsers.ts";
import { growth, peersOption } from "./new-member.ts";
import { refuseIfServing } from "../backup/restore/refuse-if-serving.ts";
import type { NewMember } from "../backup/restore/restore-member.ts";
import { SLOWEST_CONNECTION_MS } from "../client/connect-timeouts.ts";
import { orOnKubernetes, type RecoveryFlags, replaceOnKubernetes } from "./kubernetes-recovery.ts";

interface RecoverFlags extends Pick<NewMember, "peers"> {
  readonly data: string;
  readonly address?: string;
  readonly archive?: string;
  readonly machine?: string;
  readonly yes?: true;
}

export function recoverCommand(): Command {
  const local = new Command("recover")
    .summary("create a new cluster from one stopped member, after a quorum was lost for good")
    .description(
      "create a new cluster from the data directory of one stopped member, or from the best volume of a PaxosCluster\n\n" +
        "Use this only after a quorum was lost for good. The directory may be fenced or corrupt. Recent writes may be lost: the command lists what is at risk and asks first.",
    )
    .requiredOption("--data <dir>", "data directory of the member with the highest applied slot")
    .option(
      "--address <host:port>",
      "address of the member in the new cluster (default: its old address)",
      parseMemberAddress,
    )
    .addOption(peersOption())
    .option("--archive <archive>", "say whether this archive is newer than the directory")
    .option("--machine <file>", "for a replica of synod-replica: a module that exports its machine");
  const from = new Option("--from <member>", "member whose volume has the state (default: the best one)");
  return orOnKubernetes(local, from.argParser(parseMemberName))
    .addOption(yesOption())
    .action((flags: RecoverFlags | RecoveryFlags) =>
      "kubernetes" in flags
        ? replaceOnKubernetes({ ...flags, verb: "recover" })
        : writing(flags.data, () => recover(flags)).catch(orAdvise("Or run this as the owner of its files.")),
    );
}

async function recover({ data, address, peers, machine, archive, ...flags }: RecoverFlags): Promise<void> {
  const recovered = await withProgress("recovering", async (report) =>
    recoverDirectory({
      fileSystem: new NodeFileSystem(),
      directory: data,
      peers,
      ...(machine !== undefined && { machine: await loadMachine(machine) }),
      drawClusterId,
      confirm: async (plan) => {
        report(null);
        const warnings: string[] = [];
        const seen = archive === undefined ? undefined : await readEnd(archive, plan.cluster, warnings);
        process.stdout.write(describe(plan, [...archiveRisks(plan, seen?.facts.revision), ...warnings]));
        await inSocketDirectory(new NodeFileSystem(), data, () => refuseIfServing(plan, SLOWEST_CONNECTION_MS));
        await confirm("Create the new cluster?", flags);
        report("writing the data directory");
        return seen?.archive ?? true;
      },
      ...(address === undefined ? {} : { address }),
    }),
  );
  if (recovered === null) return void process.stdout.write("Nothing was recovered.\n");
  process.stdout.write(
    `Created cluster ${recovered.cluster} from ${data}, with the member ${recovered.memberId}.\n` +
      `Start this member as before. ${growth(peers)}` +
      `The old data is in ${data}/${recovered.kept}. Delete it when you no longer need it.\n`,
  );
}

/** Reads the last state that an archive has of a cluster. It adds to `warnings`, for example if a later cluster exists. */
function readEnd(archive: string, cluster: string, warnings: string[]): ReturnType<typeof readBackup> {
  const warn = (line: string): void => void warnings.push(line);
  return readBackup(archive, { cluster }, { ...narrator, warn }).catch((error: unknown) => {
    if (!(error instanceof SynodError)) throw error;
    throw new SynodError(
      error.code,
      `${withoutClusterOption(error)} To recover without a comparison, leave out --archive.`,
    );
  });
}

/** Explains what is kept and what may be lost. */
function describe(plan: RecoveryPlan, ofArchive: readonly string[]): string {
  const { member, cluster, others, slot, revision, keys } = plan;
  const names = others.map(({ name }) => name).join(", ");
  const lines = [
    `This creates a new cluster with ${member} as its first member. It was a member of cluster ${cluster}.`,
    keys === null
      ? `Its directory holds the log up to slot ${slot}.`
      : `Its directory holds ${count(keys, "key")} at revision ${revision}, from the log up to slot ${slot}. Each lease runs for one more TTL. New revisions start far above the old ones.`,
    "The old data stays in a subdirectory. You can interrupt this command, and run it again.",
    "",
    "At risk:",
    ...[...risksOf(plan), ...ofArchive].map((risk) => `- ${risk}`),
    "",
    others.length === 0
      ? "The old cluster has no other members."
      : `The other members (${names}) stay in the old cluster. If a quorum of them still exists, stop here: you would have two clusters.`,
  ];
  return `${lines.join("\n")}\n`;
}
