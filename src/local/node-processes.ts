import { EventEmitter } from "node:events";
import { join, resolve } from "node:path";
import { SynodError } from "../base/errors/synod-error.ts";
import type { KeyRing } from "../security/cluster-key/key-ring.ts";
import { awaitLeader } from "./await-leader.ts";
import { ChildNode } from "./child-node.ts";
import type { Leader, LocalNode } from "./local-node.ts";
import { OWN_PROGRAM } from "./own-program.ts";
import { PeerProxies, type StartProxy } from "./peer-proxies.ts";
import { HOST } from "./ports.ts";
import { bootstrapCluster } from "./bootstrap-cluster.ts";

/** Time limit for a node to stop gracefully before it is killed, in milliseconds. */
const STOP_MS = 10_000;
/** The graceful stop limit during a shutdown of the whole cluster, which takes at most 2 s. */
const SHUTDOWN_MS = 1_500;
const READY_MS = 30_000;

export interface ProgramOptions {
  /** Program and first arguments to run a node. Default: `synod node` with this Node.js. */
  readonly entry?: readonly string[];
  /** Additional arguments. */
  readonly nodeOptions?: readonly string[];
  /** Environment variables, in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface NodeProcessesOptions extends ProgramOptions {
  /** The directory in which each node gets a data directory and a log file. */
  readonly directory: string;
  /** Makes each node reach each peer through a proxy of its own. Clients still reach the nodes directly. */
  readonly proxy?: StartProxy | undefined;
  /** Time limit for a node to start listening, and for the bootstrap, in milliseconds. */
  readonly readyTimeoutMs?: number;
  readonly report?: (line: string) => void;
}

/**
 * Node processes on this machine, by name. They end with this process. Emits `change` when the state or address of a
 * node changes.
 */
export class NodeProcesses extends EventEmitter<{ change: [] }> {
  readonly directory: string;
  readonly #options: NodeProcessesOptions;
  readonly #readyTimeoutMs: number;
  readonly #proxies: PeerProxies | undefined;
  readonly #ending = new AbortController();
  protected readonly ending: AbortSignal = this.#ending.signal;
  protected readonly children = new Map<string, ChildNode>();

  constructor(options: NodeProcessesOptions) {
    super();
    this.directory = resolve(options.directory);
    this.#options = options;
    this.#readyTimeoutMs = options.readyTimeoutMs ?? READY_MS;
    this.#proxies = options.proxy && new PeerProxies(this.directory, options.proxy, (name) => this.portOf(name));
  }

  dataDir(name: string): string {
    return join(this.directory, name);
  }

  logPath(name: string): string {
    return join(this.directory, `${name}.log`);
  }

  /** Describes a node. Throws `SYNOD_ERR_NO_SUCH_MEMBER` for an unknown name, as does every method that takes one. */
  node(name: string): LocalNode {
    const { pid, url, state } = this.child(name);
    return { name, pid, url, state };
  }

  /** All nodes, the oldest first. */
  list(): LocalNode[] {
    return [...this.children.keys()].map((name) => this.node(name));
  }

  /** The nodes that are running and listening. */
  reachable(): LocalNode[] {
    return this.list().filter(({ name, state }) => state === "running" && this.child(name).listening);
  }

  /** Starts a node, new or not, and resolves when it listens. `own` adds to the options of all nodes. */
  async launch(name: string, listen = `${HOST}:0`, own: ProgramOptions = {}): Promise<LocalNode> {
    const { entry = [process.execPath, OWN_PROGRAM, "node"] } = { ...this.#options, ...own };
    const place = ["--name", name, "--data", this.dataDir(name), "--listen", listen];
    if (this.#proxies !== undefined) place.push("--peers-file", await this.#proxies.add(name));
    const more = [this.#options, own].flatMap(({ nodeOptions = [] }) => nodeOptions);
    return this.run(name, [...entry, ...place, ...more], own.env);
  }

  /** The same as `launch`, with a whole command line. */
  async run(name: string, command: readonly string[], env: ProgramOptions["env"] = {}): Promise<LocalNode> {
    this.requireNotEnding();
    if (!this.children.has(name)) this.addChild(name);
    await this.child(name).start({
      command: [...command, "--stop-with-parent"],
      env: { ...process.env, ...this.#options.env, ...env },
      readyTimeoutMs: this.#readyTimeoutMs,
    });
    return this.node(name);
  }

  /** Sends SIGTERM and resolves when the process has ended. */
  stop(name: string): Promise<LocalNode> {
    return this.#act(name, (child) => child.stop(STOP_MS));
  }

  /** Sends SIGKILL and resolves when the process has ended. */
  kill(name: string): Promise<LocalNode> {
    return this.#act(name, (child) => child.kill());
  }

  /** Sends SIGSTOP: the process freezes with its connections open. */
  pause(name: string): Promise<LocalNode> {
    return this.#act(name, (child) => child.pause());
  }

  /** Sends SIGCONT. */
  resume(name: string): Promise<LocalNode> {
    return this.#act(name, (child) => child.resume());
  }

  /** Makes one new cluster of the nodes at `urls`. It may have no leader yet. */
  async bootstrap(keys: KeyRing | null = null, urls = this.list().map(({ url }) => url)): Promise<void> {
    await bootstrapCluster(urls, { keys, signal: this.ending, timeoutMs: this.#readyTimeoutMs });
  }

  /** Resolves once a node claims to lead. Rejects with `SYNOD_ERR_NO_LEADER` after `timeoutMs`. */
  waitForLeader(timeoutMs: number): Promise<Leader> {
    return awaitLeader(() => this.reachable(), timeoutMs);
  }

  /** Ends every process, whatever its state, and refuses to start another. */
  async shutdown(graceMs = SHUTDOWN_MS): Promise<void> {
    this.#ending.abort();
    await Promise.all([...this.children.values()].filter(({ alive }) => alive).map((child) => child.stop(graceMs)));
  }

  protected addChild(name: string): void {
    this.children.set(name, new ChildNode(name, this.logPath(name), () => this.emit("change")));
  }

  protected child(name: string): ChildNode {
    const child = this.children.get(name);
    if (child !== undefined) return child;
    const names = [...this.children.keys()].join(", ");
    throw new SynodError("SYNOD_ERR_NO_SUCH_MEMBER", `There is no node "${name}". The nodes are ${names}.`);
  }

  /** The port that a node listens on; null while it does not listen. */
  protected portOf(name: string): number | null {
    const child = this.children.get(name);
    return child?.listening === true ? Number(new URL(child.url).port) : null;
  }

  protected requireNotEnding(): void {
    if (this.ending.aborted) throw new SynodError("SYNOD_ERR_STOPPING", "The local cluster is shutting down.");
  }

  async #act(name: string, action: (child: ChildNode) => unknown): Promise<LocalNode> {
    await action(this.child(name));
    return this.node(name);
  }
}
