import { Command, Option } from "commander";
import { DEFAULT_ELECTION_TIMEOUT_MS, DEFAULT_HEARTBEAT_MS, DEFAULT_KEEP_HISTORY_MS } from "../base/defaults.ts";
import { LIMITS } from "../base/limits.ts";
import { DEFAULT_PROGRESS_MS } from "../etcd/defaults.ts";
import { listenersOf } from "../etcd/port/listeners.ts";
import { type ListenAddress, nameOf } from "../net/listen.ts";
import { isLoopback } from "../net/local-caller.ts";
import { readPlace } from "../server/process/listen-and-peers.ts";
import { runNodeProcess } from "../server/process/run.ts";
import { logLevelOption } from "./shared-options.ts";
import {
  parseAddress,
  parseCount,
  parseHostNames,
  parseMemberName,
  parseEtcdListen,
  parseEtcdUrls,
  parsePositive,
  parseSeconds,
} from "./value-parsers.ts";
import type { NodeOptions } from "../etcd/process/start-node.ts";

const NEEDS_KEY = `needs the cluster's key, or anybody who reaches a member could take over the cluster. Make one:
  synod secure init --hosts HOST,HOST,HOST
Copy the directory key to every machine, and add --key-dir key. To run without a key, add --without-key.`;

const EXIT_CODES = `
Exit codes:
  0   stopped
  74  a write or sync failed, so start it again
  75  the member was reset, so start it again
  2   wrong usage
  1   any other failure
`;

interface NodeFlags extends NodeOptions {
  readonly heartbeatMs?: number;
  readonly electionTimeoutMs?: number;
  readonly stopWithParent?: true;
}

export function nodeCommand(): Command {
  const node = new Command("node")
    .description("run one member of a cluster")
    .requiredOption("--name <name>", "name of the member, unique in its cluster", parseMemberName)
    .requiredOption("--data <dir>", "data directory, created if missing")
    .option(
      "--listen <host:port>",
      "address to listen on; port 0 picks a free port (default: follows from --peers)",
      parseAddress,
    )
    .option("--peers <name=host:port,…>", "all members, including this one; they form the cluster by themselves")
    .option("--existing", "with --peers: never form a new cluster, even if all members are empty")
    .option("--without-key", "use no key, although anybody who reaches the member can then take over the cluster")
    .addOption(
      new Option(
        "--key-dir <dir>",
        "directory with the cluster's keys, in the files current and previous; changes are picked up",
      )
        .env("SYNOD_KEY_DIR")
        .conflicts("withoutKey"),
    )
    .addOption(
      new Option("--secure", "treat the data as secured: refuse clients while there is no valid access.json").env(
        "SYNOD_SECURE",
      ),
    )
    .addOption(
      new Option(
        "--allow-host <names>",
        "host names by which clients may call this member, separated by commas (always allowed: IP addresses, localhost and the names of members and Services)",
      )
        .env("SYNOD_ALLOW_HOST")
        .argParser(parseHostNames),
    )
    .option("--heartbeat-ms <ms>", `interval of the leader's heartbeats (default: ${DEFAULT_HEARTBEAT_MS})`, parseCount)
    .option(
      "--election-timeout-ms <ms>",
      `lower bound of the time without a heartbeat before an election, at least three heartbeats (default: ${DEFAULT_ELECTION_TIMEOUT_MS})`,
      parseCount,
    )
    .addOption(
      new Option(
        "--hold-state-version <version>",
        "keep the state at this version after an update, so that the previous release can still be used",
      )
        .env("SYNOD_HOLD_STATE_VERSION")
        .argParser(parsePositive),
    )
    .option(
      "--memory-mib <MiB>",
      "memory that the process may use (default: the limit of its container, or all of the machine's)",
      parseCount,
    )
    .option(
      "--history-minutes <minutes>",
      `how long to keep the history of keys (default: ${DEFAULT_KEEP_HISTORY_MS / 60_000})`,
      parseCount,
    );
  for (const option of internalOptions()) node.addOption(option.hideHelp());
  withEtcdOptions(node)
    .addOption(logLevelOption())
    .addHelpText("after", EXIT_CODES)
    .hook("preAction", checkUsage)
    .action(runNode);
  // Parse SYNOD_SECURE ourselves, because commander would turn --secure on for any value, even "false".
  return node.on("optionEnv:secure", () => {
    const value = process.env["SYNOD_SECURE"] ?? "";
    if (!/^(true|1|false|0)$/i.test(value)) node.error("error: SYNOD_SECURE must be true, 1, false or 0");
    node.setOptionValueWithSource("secure", /^(true|1)$/i.test(value), "env");
  });
}

/** Options that only the controller and local clusters pass. */
function internalOptions(): readonly Option[] {
  return [
    new Option("--peers-file <file>", 'JSON file {"name": "host:port", …}, read again for each connection'),
    new Option("--wait-for-directory <duration>", "wait while another process uses the directory").argParser(
      parseSeconds,
    ),
    new Option("--stop-with-parent", "stop when standard input closes"),
  ];
}

function withEtcdOptions(node: Command): Command {
  return node
    .option("--etcd-listen <list>", "where to serve etcd's API: host:port, http(s):// or unix(s)://", parseEtcdListen)
    .option("--etcd-advertise <urls>", "URLs for clients (default: the member's host with that port)", parseEtcdUrls)
    .option("--etcd-cert-file <file>", "certificate for that port (default: tls.pem in the key directory)")
    .option("--etcd-key-file <file>", "private key of that certificate")
    .option("--etcd-trusted-ca-file <file>", "require client certificates from a CA in this file")
    .option(
      "--etcd-max-txn-ops <count>",
      `most operations in a transaction (default: ${LIMITS.branchSteps.value})`,
      parseCount,
    )
    .option(
      "--etcd-max-request-bytes <bytes>",
      `largest request (default: ${LIMITS.etcdRequestBytes.value})`,
      parseCount,
    )
    .option("--etcd-root-password-file <file>", "require logins on that port, with this password for root")
    .option(
      "--etcd-progress-ms <ms>",
      `interval of progress notifications to idle watches (default: ${DEFAULT_PROGRESS_MS})`,
      parseCount,
    );
}

function checkUsage(command: Command): void {
  const flags = command.opts<NodeFlags>();
  let addresses: readonly ListenAddress[];
  try {
    addresses = [readPlace(flags).address, ...listenersOf(flags).map(({ address }) => address)];
  } catch (error) {
    command.error(`error: ${(error as Error).message}`);
  }
  if (flags.keyDir !== undefined || flags.withoutKey === true) return;
  if (flags.peers !== undefined) command.error(`error: --peers ${NEEDS_KEY}`);
  const exposed = addresses.find((address) => "host" in address && !isLoopback(address.host));
  if (exposed !== undefined) command.error(`error: listening on ${nameOf(exposed)} ${NEEDS_KEY}`);
}

async function runNode({ stopWithParent, heartbeatMs, electionTimeoutMs, ...options }: NodeFlags): Promise<void> {
  const { startNode } = await import("../etcd/process/start-node.ts");
  const timings = {
    ...(heartbeatMs === undefined ? {} : { heartbeatMs }),
    ...(electionTimeoutMs === undefined ? {} : { electionTimeoutMs }),
  };
  const hook = process.env["SYNOD_TEST_HOOK"];
  const forTest = hook ? await (await import("./test-hook.ts")).runTestHook(hook, options) : {};
  await runNodeProcess((signal) => startNode({ ...options, timings, ...forTest, signal }), {
    name: options.name,
    stopWithParent: stopWithParent === true,
  });
}
