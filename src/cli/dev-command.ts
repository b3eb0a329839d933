import { Command, InvalidArgumentError } from "commander";
import { programName } from "../local/dev/dev-view.ts";
import { shellLine } from "../console/commands.ts";
import { DEFAULT_NODES, DEFAULT_DEV_DIRECTORY, ETCD_PORT, MEMBER_PORT } from "../base/defaults.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { MAX_MEMBERS } from "../base/limits.ts";
import type { Leader, LocalNode } from "../local/local-node.ts";
import { logLevelOption } from "./shared-options.ts";
import { ACTIONS_BY_STATE, callManager, NODE_ACTIONS, type NodeAction } from "../local/dev/manager-client.ts";
import { agrees } from "./question.ts";
import { formatTable } from "./table.ts";
import { parseFirstPort, parseNodeCount } from "./value-parsers.ts";
import { withProgress } from "./progress.ts";

/** The timeout for adding or removing a node. It is longer than the local cluster's manager takes for that. */
const CHANGE_MS = 240_000;

const LEADER = "leader";
const NAME_OR_LEADER = `name of the node, such as n1, or "${LEADER}"`;

interface UpFlags {
  readonly nodes?: number;
  readonly port: number;
  readonly data: string;
  readonly fresh?: true;
  readonly secure?: true;
  readonly talk?: true;
  readonly logLevel: string;
}

const DESCRIPTIONS: Readonly<Record<NodeAction, string>> = {
  stop: "stop a node gracefully (SIGTERM)",
  kill: "kill a node (SIGKILL)",
  pause: "freeze a node, leaving its connections open (SIGSTOP)",
  resume: "resume a paused node (SIGCONT)",
  start: "start a node that is not running",
};

export function devCommand(): Command {
  const dev = new Command("dev").description("run a local cluster, with one process for each node");
  dev.addCommand(upCommand(), { isDefault: true });
  dev.addCommand(withData(new Command("list")).description("list the nodes").action(list));
  dev.addCommand(
    withData(new Command("add"))
      .description("start a new node and add it to the cluster")
      .argument("[name]", "resume the interrupted add of this node")
      .action(add),
  );
  dev.addCommand(
    withData(new Command("remove"))
      .description("remove a node from the cluster, stop it and delete its data")
      .argument("<name>", NAME_OR_LEADER)
      .option("--force", "proceed even if the remaining nodes would have no live majority")
      .action(remove),
  );
  for (const action of NODE_ACTIONS) {
    const command = withData(new Command(action)).description(DESCRIPTIONS[action]);
    if (action === "start" || action === "resume")
      command
        .argument("[name]", "name of the node, such as n1 (default: all such nodes)", refuseLeader)
        .action((name: string | undefined, { data }: { data: string }) => bringBack(action, name, data));
    else
      command
        .argument("<name>", NAME_OR_LEADER)
        .action((name: string, { data }: { data: string }) => takeDown(action, name, data));
    dev.addCommand(command);
  }
  return dev;
}

function upCommand(): Command {
  return withData(new Command("up"))
    .description("start the cluster and watch it until Ctrl-C (the default command)")
    .option(
      "--nodes <count>",
      `number of nodes, 1 to ${MAX_MEMBERS} (default: as in the last run, or ${DEFAULT_NODES})`,
      parseNodeCount,
    )
    .option(
      "--port <number>",
      "use this port and the next ones if they are free; 0 for any",
      parseFirstPort,
      MEMBER_PORT,
    )
    .option("--fresh", "delete the data of the last run first")
    .option("--secure", "require TLS and a token from clients, and create a CA and a token for that")
    .option("--talk", "print the address of the one-hour talk about Paxos")
    .addOption(logLevelOption("level of the node logs in the directory"))
    .allowExcessArguments()
    .action((flags: UpFlags, command: Command) => {
      const [word] = command.args;
      if (word !== undefined)
        command.error(`error: unknown command '${word}' (expected up, list, add, remove, ${NODE_ACTIONS.join(", ")})`);
      return up(flags);
    });
}

function withData(command: Command): Command {
  return command.option("--data <dir>", "directory of the cluster", DEFAULT_DEV_DIRECTORY);
}

async function up(flags: UpFlags): Promise<void> {
  // Ignore SYNOD_CREDENTIALS: they belong to another cluster, and would keep `synod dev` from reaching its own nodes.
  delete process.env["SYNOD_CREDENTIALS"];
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => stop.abort());
  // Also stop when the terminal or pipe is closed.
  process.stdout.on("error", () => stop.abort());
  const { runDevSession } = await import("../local/dev/dev-session.ts");
  const options = {
    nodes: flags.nodes,
    directory: flags.data,
    fresh: flags.fresh === true,
    firstPort: flags.port === 0 ? undefined : flags.port,
    etcdPort: flags.port === MEMBER_PORT ? ETCD_PORT : undefined,
    etcd: true,
    secure: flags.secure === true,
    talk: flags.talk === true,
    logLevel: flags.logLevel,
    terminal: process.stdout,
    stop: stop.signal,
    flags: dataFlag(flags.data),
  };
  try {
    await runDevSession(options);
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_VERSION") throw error;
    const problem = `Another release of synod wrote the cluster in ${flags.data}, and this one cannot read it.`;
    if (!(await agrees(`${problem} Delete its data and start anew?`, stop.signal)))
      throw new SynodError(error.code, `${problem} Nothing was changed. Add --fresh to delete it and start anew.`);
    await runDevSession({ ...options, fresh: true });
  }
}

function dataFlag(data: string): string {
  return data === DEFAULT_DEV_DIRECTORY ? "" : ` --data ${shellLine([data])}`;
}

function devLine(words: string, data: string): string {
  return `${programName()} dev ${words}${dataFlag(data)}`;
}

function refuseLeader(name: string): string {
  if (name !== LEADER) return name;
  throw new InvalidArgumentError("A node that is down does not lead. To bring back all nodes, leave out the name.");
}

async function nodesOf(data: string): Promise<LocalNode[]> {
  return (JSON.parse(await callManager(data, "GET", "/nodes")) as { nodes: LocalNode[] }).nodes;
}

async function list({ data }: { data: string }): Promise<void> {
  printNodes(await nodesOf(data));
}

/** Turns "leader" into the name of a node. During an election, it waits for the winner. */
async function nameOf(target: string, data: string): Promise<string> {
  if (target !== LEADER) return target;
  try {
    return (JSON.parse(await callManager(data, "GET", "/leader")) as Leader).name;
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_NO_LEADER") throw error;
    const undo = (await nodesOf(data)).some(({ state }) => state === "paused") ? "resume" : "start";
    throw new SynodError(error.code, `${error.message} Nothing was changed. Try \`${devLine(undo, data)}\`.`);
  }
}

async function act(action: NodeAction, name: string, data: string): Promise<LocalNode> {
  return JSON.parse(await callManager(data, "POST", `/nodes/${encodeURIComponent(name)}/${action}`)) as LocalNode;
}

async function takeDown(action: NodeAction, target: string, data: string): Promise<void> {
  const node = await act(action, await nameOf(target, data), data);
  process.stdout.write(`${target === LEADER ? "The leader " : ""}${describeDown(node, data)}`);
}

function describeDown({ name, state }: LocalNode, data: string): string {
  const undo = devLine(`${state === "paused" ? "resume" : "start"} ${name}`, data);
  return `${name} is ${state}. To bring it back: ${undo}\n`;
}

async function bringBack(action: NodeAction, target: string | undefined, data: string): Promise<void> {
  const down = target === undefined ? (await nodesOf(data)).filter(({ state }) => state !== "running") : [];
  const fitting = down.filter(({ state }) => ACTIONS_BY_STATE[state].includes(action));
  const names = target === undefined ? fitting.map(({ name }) => name) : [target];
  if (names.length === 0) process.stdout.write(`There is no node to ${action}.\n`);
  for (const node of down) if (!fitting.includes(node)) process.stdout.write(describeDown(node, data));
  // Try every node before reporting a failure, so that one that cannot start does not keep the others down.
  const results = await Promise.allSettled(names.map((name) => act(action, name, data)));
  for (const result of results)
    if (result.status === "fulfilled") process.stdout.write(`${result.value.name} is ${result.value.state}.\n`);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function add(name: string | undefined, { data }: { data: string }): Promise<void> {
  const path = name === undefined ? "/nodes" : `/nodes/${encodeURIComponent(name)}/join`;
  const answer = await withProgress("adding a node", () => callManager(data, "POST", path, CHANGE_MS));
  printNodes([JSON.parse(answer) as LocalNode]);
}

async function remove(target: string, { data, force }: { data: string; force?: true }): Promise<void> {
  const name = await nameOf(target, data);
  const path = `/nodes/${encodeURIComponent(name)}${force === true ? "?force=true" : ""}`;
  const answer = await withProgress(`removing ${name}`, () => callManager(data, "DELETE", path, CHANGE_MS));
  process.stdout.write(`Removed ${name}. These nodes remain:\n`);
  printNodes((JSON.parse(answer) as { nodes: LocalNode[] }).nodes);
}

function printNodes(nodes: readonly LocalNode[]): void {
  const rows = nodes.map(({ name, state, pid, url }) => [name, state, pid === null ? "-" : String(pid), url]);
  process.stdout.write(formatTable(["NODE", "STATE", "PID", "URL"], rows));
}
