import { createInterface } from "node:readline/promises";
import { Command } from "commander";
import { exchange, type Fetch } from "../api/calls/http-call.ts";
import { fetchStatus } from "../api/calls/member-client.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { drawClusterId } from "../api/cluster-id.ts";
import type { MemberInfo } from "../paxos/configuration.ts";
import { type RecoveryPlan, recoverFolder } from "../server/recovery/recover.ts";
import { unixFetch } from "../etcd/peer-port/peer-fetch.ts";
import { inSocketFolder } from "../server/process/socket-folder.ts";
import { risksOf } from "../server/recovery/risks.ts";
import { NodeFileSystem } from "../engine/storage/disk/file-system.ts";
import { requireDurableFolders } from "../base/system/platform.ts";
import { withProgress } from "./progress.ts";
import { parseMemberAddress } from "./values.ts";
import { growth, type NewMember, peersOption } from "./backup/new-member.ts";
import { SLOWEST_CONNECTION_MS } from "../client/patience.ts";

const ANSWER = "recover";

interface RecoverFlags extends Pick<NewMember, "peers"> {
  readonly data: string;
  readonly address?: string;
  readonly yes?: true;
}

export function recoverCommand(): Command {
  return new Command("recover")
    .summary("create a new cluster from one stopped member, after a quorum was lost for good")
    .description(
      "create a new cluster from the data folder of one stopped member\n\n" +
        "Use this only after a quorum was lost for good. The folder may be fenced or damaged. Recent writes may be lost: the command lists what is at risk and asks first.",
    )
    .requiredOption("--data <folder>", "data folder of the member with the highest applied slot")
    .option(
      "--address <host:port>",
      "address of the member in the new cluster (default: its old address)",
      parseMemberAddress,
    )
    .addOption(peersOption())
    .option("--yes", "do not ask for confirmation")
    .action(recover);
}

async function recover({ data, address, peers, yes }: RecoverFlags): Promise<void> {
  requireDurableFolders();
  const recovered = await withProgress("recovering", (report) =>
    recoverFolder({
      fileSystem: new NodeFileSystem(),
      folder: data,
      peers,
      drawClusterId,
      confirm: (plan) => {
        report(null);
        return confirm(plan, data, yes === true).finally(() => report("writing the data folder"));
      },
      ...(address === undefined ? {} : { address }),
    }),
  );
  if (recovered === null) return void process.stdout.write("Nothing was recovered.\n");
  process.stdout.write(
    `Created cluster ${recovered.cluster} from ${data}, with the member ${recovered.memberId}.\n` +
      `Start this member as before. ${growth(peers)}` +
      `A backup of the old data is in ${data}/${recovered.kept}. Delete it when you no longer need it.\n`,
  );
}

async function confirm(plan: RecoveryPlan, data: string, yes: boolean): Promise<boolean> {
  process.stdout.write(describe(plan));
  await inSocketFolder(new NodeFileSystem(), data, () => refuseIfServing(plan));
  if (yes) return true;
  if (!process.stdin.isTTY)
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      "Standard input is not a terminal, so you cannot confirm. Read the text above, then run the command again with --yes.",
    );
  const lines = createInterface({ input: process.stdin, output: process.stdout });
  const answer = await lines.question(`Type "${ANSWER}" to continue: `);
  lines.close();
  return answer.trim() === ANSWER;
}

/**
 * If the other members have a leader, the cluster is not lost, and recovering would leave clients writing to two
 * clusters.
 */
async function refuseIfServing(plan: RecoveryPlan): Promise<void> {
  // An address does not say whether it names a port or a socket file.
  const signs = plan.others.flatMap((other) => [signOfService(plan, other), signOfService(plan, other, unixFetch)]);
  const reasons = await Promise.all(signs);
  const reason = reasons.find((one) => one !== null);
  if (reason === undefined) return;
  const advice =
    plan.fence?.kind === "forked"
      ? "Keep this folder until you have exported its keys: see `synod fork --help`."
      : "If that cluster works, start this member again, or replace it with a new one.";
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${reason} Nothing was changed. ${advice}`);
}

async function signOfService(
  { member, cluster }: RecoveryPlan,
  { name, address }: MemberInfo,
  via?: Fetch,
): Promise<string | null> {
  const timeoutMs = SLOWEST_CONNECTION_MS;
  const url = new URL(`http://${address}/readyz`);
  // Secure members show their status only to known callers, but their readiness to everybody.
  const [status, response] = await Promise.all([
    fetchStatus(url.origin, timeoutMs, via && { fetch: via }),
    exchange({ method: "GET", url, timeoutMs, fetch: via ?? fetch }).catch(() => null),
  ]);
  if (status !== null) {
    const isLed = status.cluster === cluster && ![null, member].includes(status.leader);
    return isLed ? `${status.name} says that ${status.leader} leads the old cluster.` : null;
  }
  if (response === null) return null;
  if (response.body.includes('"ready":true'))
    return `${name} at ${address} is ready, so its cluster still has a quorum.`;
  // A peer port with TLS shows neither.
  return response.body.includes("SYNOD_ERR_TLS_REQUIRED")
    ? `${name} at ${address} still runs, and may have a quorum. To recover, stop it first.`
    : null;
}

/** Explains what is kept and what may be lost. */
function describe(plan: RecoveryPlan): string {
  const { member, cluster, others, slot, revision, keys } = plan;
  const names = others.map(({ name }) => name).join(", ");
  const lines = [
    `This creates a new cluster with ${member} as its first member. It was a member of cluster ${cluster}.`,
    `Its folder holds ${keys} keys at revision ${revision}, from the log up to slot ${slot}. Each lease runs for one more TTL. New revisions start far above the old ones.`,
    "",
    "At risk:",
    ...risksOf(plan).map((risk) => `- ${risk}`),
    "",
    others.length === 0
      ? "The old cluster has no other members."
      : `The other members (${names}) stay in the old cluster. If a quorum of them still exists, stop here: you would have two clusters.`,
  ];
  return `${lines.join("\n")}\n`;
}
