import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Status } from "../../../src/api/types.ts";
import type { LocalNode } from "../../../src/local/local-node.ts";
import { NodeProcesses, type NodeProcessesOptions } from "../../../src/local/node-processes.ts";
import { HOST } from "../../../src/local/ports.ts";
import { freePorts } from "../free-ports.ts";
import { peakMib, Program } from "../program.ts";
import { MAIN } from "../paths.ts";
import { statusOf, STEP_TIMEOUT_MS, type TestCluster, until, untilServing } from "./cluster.ts";

export const SYNOD = [process.execPath, MAIN];

/** Runs `synod` with these arguments until it ends. Returns its exit code and its output. */
export async function synod(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  cwd?: string,
): Promise<{ readonly code: number | string; readonly output: string }> {
  const program = new Program([...SYNOD, ...args], env, cwd);
  program.child.stdin?.end();
  const code = await program.ended;
  return { code, output: program.output };
}

/** Runs a member as a program, for tests of its output and its exit code. */
export function memberProgram(
  name: string,
  data: string,
  flags: readonly string[] = [],
  env: Record<string, string> = {},
): Program {
  const args = ["--name", name, "--data", data, "--listen", "127.0.0.1:0", "--stop-with-parent"];
  return new Program([...SYNOD, "node", ...args, ...flags], env);
}

interface StartOptions {
  /** Default: a new free port for each start. */
  readonly ports?: readonly number[];
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

type GroupOptions = Omit<NodeProcessesOptions, "directory">;

/** Members in a temporary directory, as people start them on their own machines: no manager knows their addresses. */
export class SeparateMembers extends NodeProcesses {
  /** Call `remove` when you are done. */
  static async create(options: GroupOptions = {}): Promise<SeparateMembers> {
    const directory = await mkdtemp(join(tmpdir(), "synod-separate-"));
    return new SeparateMembers({
      directory,
      entry: [...SYNOD, "node"],
      readyTimeoutMs: 4 * STEP_TIMEOUT_MS,
      ...options,
    });
  }

  /** Runs `body` with members in a new directory, and ends them afterwards. */
  static async use(body: (members: SeparateMembers) => Promise<void>, options?: GroupOptions): Promise<void> {
    const members = await SeparateMembers.create(options);
    try {
      await body(members);
    } finally {
      await members.remove();
    }
  }

  /** Ends all members and deletes their directory. */
  async remove(): Promise<void> {
    await this.shutdown(0);
    await rm(this.directory, { recursive: true, force: true });
  }

  /** The current URL of each running member, in the order of their first start. */
  get urls(): string[] {
    return this.reachable().map(({ url }) => url);
  }

  /** Everything that a member has printed since its last start. */
  logOf(name: string): string {
    return readFileSync(this.logPath(name), "utf8");
  }

  pidOf(name: string): number {
    return this.node(name).pid ?? NaN;
  }

  /** The most memory that a running member has used so far, in MiB. NaN if it has crashed. */
  peakMibOf(name: string): number {
    return peakMib(this.pidOf(name));
  }

  /** Starts members. Resolves with the URLs of all running members once these listen. */
  async start(names: readonly string[], { ports, flags = [], env = {} }: StartOptions = {}): Promise<string[]> {
    const free = ports ?? (await freePorts(names.length));
    const own = { nodeOptions: flags, env };
    await Promise.all(names.map((name, index) => this.launch(name, `${HOST}:${free[index]}`, own)));
    return this.urls;
  }

  /** Starts one member that keeps its port and its flags across restarts. */
  async add(name: string, flags: readonly string[] = [], env: StartOptions["env"] = {}): Promise<SeparateMember> {
    const ports = await freePorts(1);
    const address = `${HOST}:${ports[0]}`;
    const member: SeparateMember = {
      name,
      address,
      url: `http://${address}`,
      start: () => this.start([name], { ports, flags, env }),
      stop: () => this.stop(name),
      kill: () => this.kill(name),
      pause: () => this.child(name).pause(),
      resume: () => this.child(name).resume(),
      exited: () => this.child(name).exited,
      status: () => statusOf(member),
      untilServing: () => untilServing(member),
      untilRole: (wanted) =>
        until(`${name} has the role ${wanted}`, () =>
          member.status().then(({ role }) => (role === wanted ? null : role)),
        ),
    };
    await member.start();
    return member;
  }

  /** The same as `add`. The member also serves etcd's API, at the URL `etcd`. */
  async addWithEtcd(
    name: string,
    flags: readonly string[] = [],
    env: StartOptions["env"] = {},
  ): Promise<SeparateMember & { readonly etcd: string }> {
    const address = `${HOST}:${(await freePorts(1))[0]}`;
    return { ...(await this.add(name, ["--etcd-listen", address, ...flags], env)), etcd: `http://${address}` };
  }

  /** Fails if the member does not stop by itself. */
  override async stop(name: string): Promise<LocalNode> {
    await this.child(name).stop(STEP_TIMEOUT_MS);
    if ((await this.child(name).exited) === null) throw new Error(`${name} did not stop:\n${this.logOf(name)}`);
    return this.node(name);
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.reachable().map(({ name }) => this.stop(name)));
  }
}

export interface SeparateMember {
  readonly name: string;
  readonly address: string;
  readonly url: string;
  start(): Promise<unknown>;
  stop(): Promise<unknown>;
  kill(): Promise<unknown>;
  pause(): void;
  resume(): void;
  /** Resolves with the exit code. */
  exited(): Promise<number | null>;
  status(): Promise<Status>;
  untilServing(): Promise<void>;
  untilRole(role: string): Promise<void>;
}

/** Starts an empty member for each name, which `cluster` can add. Runs `body` with them, and ends them. */
export async function withNewMembers<const Names extends readonly string[]>(
  cluster: TestCluster,
  names: Names,
  body: (...newMembers: { [Name in keyof Names]: SeparateMember }) => Promise<void>,
): Promise<void> {
  // In the cluster's directory, their logs stay after a failure.
  const members = new SeparateMembers({
    directory: cluster.directory,
    entry: [...SYNOD, "node"],
    readyTimeoutMs: STEP_TIMEOUT_MS,
  });
  try {
    const flags = ["--peers-file", join(cluster.directory, "peers.json")];
    const newMembers = await Promise.all(names.map((name) => members.add(name, flags)));
    await body(...(newMembers as { [Name in keyof Names]: SeparateMember }));
  } finally {
    await members.shutdown(0);
  }
}
