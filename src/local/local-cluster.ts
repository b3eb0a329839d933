import { EventEmitter } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { readKeyFolder } from "../security/cluster-key/key-folder.ts";
import { KeyRing } from "../security/cluster-key/key-ring.ts";
import { asSentence, SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { drawClusterId } from "../api/cluster-id.ts";
import { defaultFetch } from "../security/credentials/fetch-with.ts";
import { bootstrapCluster } from "../client/bootstrap/bootstrap-cluster.ts";
import { NodeFileSystem } from "../storage/disk/file-system.ts";
import { requireKnownFormat } from "../storage/folder/identity-file.ts";
import { ChildNode } from "./child-node.ts";
import { credentialsIn, openKeyFolder, secureKeyFolder } from "./dev-credentials.ts";
import { DevFolder, type DevNode, type DevSettings, MAX_NODES } from "./dev-folder.ts";
import type { Leader, LocalNode } from "./local-node.ts";
import { OWN_PROGRAM } from "./own-program.ts";
import { awaitLeader } from "./await-leader.ts";
import { endLeftovers } from "./leftovers.ts";
import { joinCluster, leaveCluster } from "./membership.ts";
import { claimPorts, findPorts } from "./ports.ts";
import { writeJson } from "./write-json.ts";

export interface LocalClusterOptions {
  /** The number of nodes, 1 to 9. Default: the size of the existing cluster in the folder, or 5. */
  readonly nodes?: number | undefined;
  readonly folder: string;
  /** Deletes the data of an earlier cluster in the folder first, and no other files. */
  readonly fresh?: boolean;
  /** Program and first arguments to run one node. Default: `synod node` with this Node.js. */
  readonly entry?: readonly string[];
  /** Additional arguments for every node. */
  readonly nodeOptions?: readonly string[];
  /** A file with the addresses at which the nodes reach each other, such as proxies. Default: their own addresses. */
  readonly peersFile?: string | undefined;
  /** Environment variables for every node, in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Runs the members without a key. Then anybody who reaches their ports can change the cluster. */
  readonly keyless?: boolean;
  /** Requires TLS and an identity from clients; see `credentials`. The cluster must have a key. */
  readonly secure?: boolean;
  /** Lets every node serve etcd's API on a second port. */
  readonly etcd?: boolean;
  /** The port of n1, if it is free. n2 gets the next one, and so on. Default: any ports, which the nodes then keep. */
  readonly firstPort?: number | undefined;
  /** The port of n1 for etcd's API, if it is free. It needs `firstPort`. */
  readonly etcdPort?: number | undefined;
  readonly host?: string;
  readonly logLevel?: string;
  /** Time limit for a node to start listening, in milliseconds. */
  readonly readyTimeoutMs?: number;
  readonly report?: (line: string) => void;
}

/** Time limit for a node to stop gracefully before it is killed, in milliseconds. */
const STOP_MS = 10_000;
/** The graceful stop limit during a shutdown of the whole cluster, which takes at most 2 s. */
const SHUTDOWN_MS = 1_500;
const BOOTSTRAP_MS = 30_000;
const READY_MS = 30_000;

/**
 * A cluster of node processes on this machine. Starts, stops, kills, pauses and resumes them, bootstraps the cluster,
 * and adds and removes members. Holds a lock on its folder. Emits `change` when the state or address of a node
 * changes.
 */
export class LocalCluster extends EventEmitter<{ change: [] }> {
  readonly #options: LocalClusterOptions;
  readonly #host: string;
  readonly #folder: DevFolder;
  readonly #files = new NodeFileSystem();
  readonly #nodes = new Map<string, ChildNode>();
  #settings: DevSettings | null = null;
  #keys: KeyRing | null = null;
  #managerLink: string | null = null;
  #consoleLink = "";
  #unlock: (() => Promise<void>) | null = null;
  #portClaim: { close(): void } | null = null;
  #shutdown: Promise<void> | null = null;
  /** The node being added or removed. The cluster allows one such change at a time. */
  #changing: { readonly name: string; readonly done: Promise<unknown> } | null = null;
  readonly #ending = new AbortController();

  constructor(options: LocalClusterOptions) {
    super();
    this.#options = options;
    this.#host = options.host ?? "127.0.0.1";
    this.#folder = new DevFolder(options.folder);
  }

  /** The credentials folder for clients, if the cluster is secure. */
  get credentials(): string | undefined {
    return this.#options.secure === true ? credentialsIn(this.#folder.keyFolder) : undefined;
  }

  /** Empty until the manager listens. */
  get consoleLink(): string {
    return this.#consoleLink;
  }

  get folder(): string {
    return this.#folder.path;
  }

  /**
   * Opens the folder if necessary, starts every node and bootstraps a new cluster. Resolves when all nodes are
   * listening, possibly before a leader is elected. Shuts everything down if it fails.
   *
   * Throws the same errors as `open`, and `SYNOD_ERR_NODE_STATE` if a node of a new cluster does not start. In an
   * existing cluster some nodes may fail to start: they are reported, and their state is `crashed`.
   */
  async startAll(): Promise<void> {
    try {
      if (this.#unlock === null) await this.open();
      await this.#startEvery();
      await this.#bootstrap();
    } catch (error) {
      await this.shutdown();
      throw error;
    }
  }

  /**
   * Locks the folder, kills processes that a killed manager left behind, and assigns an address to every node. Starts
   * no node. Throws `SYNOD_ERR_FOLDER_LOCKED` if another manager uses the folder, `SYNOD_ERR_VERSION` if this release
   * cannot read its data, and the errors of `DevFolder.settings`.
   */
  async open(): Promise<void> {
    this.#requireNotEnding();
    this.#unlock = await this.#lock();
    try {
      for (const pid of await endLeftovers(this.#folder))
        this.#report(`killed process ${pid}, left over from an earlier run`);
      if (this.#options.fresh === true) this.#folder.clear();
      const settings = this.#folder.settings(this.#options.nodes);
      for (const { name } of settings.nodes) await requireKnownFormat(this.#files, this.#folder.dataOf(name));
      if (this.#options.keyless !== true) {
        this.#folder.ensureKey();
        if (this.#options.secure === true) await secureKeyFolder(this.#folder.keyFolder, this.#host);
        else openKeyFolder(this.#folder.keyFolder);
        this.#keys = new KeyRing(await readKeyFolder(this.#folder.keyFolder));
      }
      if (this.#options.firstPort !== undefined)
        this.#portClaim = await claimPorts(this.#host, this.#options.firstPort);
      const nodes = await this.#withFreePorts(settings.nodes.map((node) => this.#withUsualPorts(node)));
      this.#requireNotEnding();
      this.#prepare({ ...settings, nodes });
    } catch (error) {
      await this.#release();
      throw error;
    }
  }

  /** All nodes, the oldest first. */
  list(): LocalNode[] {
    return [...this.#nodes.keys()].map((name) => this.#rowOf(name));
  }

  /** The nodes that are running and listening. */
  reachable(): LocalNode[] {
    return this.list().filter(({ name, state }) => state === "running" && this.#node(name).listening);
  }

  /** Starts a node that is not running. Resolves when it is listening. Its port may differ from the last run. */
  async start(name: string): Promise<LocalNode> {
    const node = this.#node(name);
    this.#requireNotEnding();
    if (node.alive)
      throw new SynodError("SYNOD_ERR_NODE_STATE", `Node ${name} is already running. Its state is ${node.state}.`);
    await this.#assignPort(name);
    this.#requireNotEnding();
    const { env, readyTimeoutMs = READY_MS } = this.#options;
    await node.start({
      command: this.#commandOf(name),
      env: { ...process.env, ...env },
      readyTimeoutMs,
    });
    return this.#rowOf(name);
  }

  /** Sends SIGTERM and resolves when the process has ended. */
  async stop(name: string): Promise<LocalNode> {
    await this.#node(name).stop(STOP_MS);
    return this.#rowOf(name);
  }

  /** Sends SIGKILL and resolves when the process has ended. */
  async kill(name: string): Promise<LocalNode> {
    await this.#node(name).kill();
    return this.#rowOf(name);
  }

  /** Sends SIGSTOP: the process freezes with its connections open. */
  async pause(name: string): Promise<LocalNode> {
    this.#node(name).pause();
    return this.#rowOf(name);
  }

  /** Sends SIGCONT. */
  async resume(name: string): Promise<LocalNode> {
    this.#node(name).resume();
    return this.#rowOf(name);
  }

  /**
   * Starts a new node with an empty folder and makes it a voter. Throws:
   *
   * - `SYNOD_ERR_NODE_STATE` if it does not start; the node is then discarded;
   * - `SYNOD_ERR_TOO_MANY_MEMBERS`;
   * - `SYNOD_ERR_CHANGE_PENDING` while another node is being added or removed;
   * - the errors of `join`.
   */
  async add(): Promise<LocalNode> {
    this.#requireBootstrapped();
    if (this.reachable().length === 0)
      throw new SynodError("SYNOD_ERR_NODE_STATE", "No node is running. Start one before you add another.");
    const { nodes, nextNumber } = this.#requireSettings();
    if (nodes.length >= MAX_NODES)
      throw new SynodError(
        "SYNOD_ERR_TOO_MANY_MEMBERS",
        `A local cluster has at most ${MAX_NODES} nodes. Remove one first.`,
      );
    const name = `n${nextNumber}`;
    this.#folder.requireFree(name);
    return this.#change(name, async () => {
      this.#addNode(name);
      try {
        await this.start(name);
      } catch (error) {
        this.#deleteNode(name);
        throw error;
      }
      // Repeating this call would add yet another node, so the error must not be retryable.
      return this.#join(name, "SYNOD_ERR_OUTCOME_UNKNOWN");
    });
  }

  /**
   * Completes an interrupted `add`. Throws `SYNOD_ERR_NODE_STATE` if the node is not running,
   * `SYNOD_ERR_CHANGE_UNKNOWN` if it has not joined in time, and cluster errors such as `SYNOD_ERR_NO_LIVE_QUORUM`.
   */
  async join(name: string): Promise<LocalNode> {
    this.#requireBootstrapped();
    if (!this.#node(name).alive)
      throw new SynodError(
        "SYNOD_ERR_NODE_STATE",
        `Node ${name} is not running. Start it with \`synod dev start ${name}\`.`,
      );
    return this.#change(name, () => this.#join(name, "SYNOD_ERR_CHANGE_UNKNOWN"));
  }

  /**
   * Removes a node from the cluster, then stops it and deletes its data. The order matters: the node is needed until
   * the change is done (rule 16a, change done). Resolves with the remaining nodes. Throws cluster errors such as
   * `SYNOD_ERR_LAST_VOTER`, and leaves the node as it was.
   */
  async remove(name: string, { force = false }: { readonly force?: boolean } = {}): Promise<LocalNode[]> {
    this.#requireBootstrapped();
    const node = this.#node(name);
    return this.#change(name, async () => {
      await leaveCluster({
        keys: this.#keys,
        node: this.#rowOf(name),
        force,
        reachable: () => this.reachable(),
        signal: this.#ending.signal,
      });
      if (node.alive) await node.stop(STOP_MS);
      this.#deleteNode(name);
      return this.list();
    });
  }

  async #join(name: string, unknown: ErrorCode): Promise<LocalNode> {
    try {
      await joinCluster({
        keys: this.#keys,
        node: this.#rowOf(name),
        reachable: () => this.reachable(),
        signal: this.#ending.signal,
      });
    } catch (error) {
      if (!(error instanceof SynodError)) throw error;
      // The node may already be a learner, so the error code must not claim that nothing was changed.
      const code = error.kind.retryable ? unknown : error.code;
      const next = `To complete it: \`synod dev add ${name}\`. To undo it: \`synod dev remove ${name}\`.`;
      throw new SynodError(
        code,
        `${name} is running but has not joined the cluster. ${asSentence(error.message)} ${next}`,
      );
    }
    return this.#rowOf(name);
  }

  async #change<T>(name: string, change: () => Promise<T>): Promise<T> {
    this.#requireNotEnding();
    if (this.#changing !== null)
      throw new SynodError(
        "SYNOD_ERR_CHANGE_PENDING",
        `${this.#changing.name} is being added or removed. Try again when that is done.`,
      );
    const changed = change();
    this.#changing = { name, done: changed.catch(() => {}) };
    try {
      return await changed;
    } finally {
      this.#changing = null;
    }
  }

  /** Called before the process starts, so that a killed manager never forgets a node. */
  #addNode(name: string): void {
    const { nodes, nextNumber, bootstrapped } = this.#requireSettings();
    this.#save({
      nodes: [...nodes, this.#withUsualPorts({ name, port: null })],
      nextNumber: nextNumber + 1,
      bootstrapped,
    });
    this.#nodes.set(name, this.#child(name));
    this.#changed();
  }

  #deleteNode(name: string): void {
    const settings = this.#requireSettings();
    this.#save({ ...settings, nodes: settings.nodes.filter((node) => node.name !== name) });
    this.#nodes.delete(name);
    this.#folder.removeData(name);
    this.#changed();
  }

  /** Resolves with the leader once there is one. Rejects with `SYNOD_ERR_NO_LEADER` after `timeoutMs`. */
  waitForLeader(timeoutMs: number): Promise<Leader> {
    return awaitLeader(this, timeoutMs);
  }

  /** The link to the manager's page, with the token that its requests need. Null before the manager listens. */
  get managerLink(): string | null {
    return this.#managerLink;
  }

  /** Publishes the manager's link in cluster.json. */
  setManagerLink(link: string, consoleLink: string): void {
    this.#consoleLink = consoleLink;
    this.#managerLink = link;
    this.#changed();
  }

  /** Terminates every process within 2 s, whatever its state, and unlocks the folder. Safe to call repeatedly. */
  shutdown(): Promise<void> {
    this.#ending.abort();
    this.#shutdown ??= this.#endAll();
    return this.#shutdown;
  }

  async #endAll(): Promise<void> {
    const alive = [...this.#nodes.values()].filter((node) => node.alive);
    await Promise.all(alive.map((node) => node.stop(SHUTDOWN_MS)));
    // With the nodes stopped, any change in progress will soon fail. Wait for it, because it must not write to the
    // folder after the lock is released.
    await this.#changing?.done;
    this.#managerLink = null;
    if (this.#settings !== null) this.#changed();
    await this.#release();
  }

  async #release(): Promise<void> {
    this.#portClaim?.close();
    this.#portClaim = null;
    await this.#unlock?.();
    this.#unlock = null;
  }

  async #lock(): Promise<() => Promise<void>> {
    try {
      return await this.#files.lock(this.#folder.lockFile);
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_FOLDER_LOCKED") throw error;
      const message = `A local cluster is already running in ${this.#folder.path}. List its nodes with \`synod dev list\`.`;
      throw new SynodError("SYNOD_ERR_FOLDER_LOCKED", message);
    }
  }

  async #startEvery(): Promise<void> {
    const names = [...this.#nodes.keys()];
    const results = await Promise.allSettled(names.map((name) => this.start(name)));
    const failed = results.filter((result) => result.status === "rejected");
    if (failed.length === 0) return;
    const isNew = this.#settings?.bootstrapped !== true;
    if (isNew || failed.length === names.length) throw failed[0]?.reason;
    for (const { reason } of failed) this.#report(reason instanceof Error ? reason.message : String(reason));
  }

  async #bootstrap(): Promise<void> {
    if (this.#requireSettings().bootstrapped) return;
    const { signal } = this.#ending;
    const fetch = defaultFetch(this.#keys);
    await bootstrapCluster({
      record: this.#folder.bootstrapFile,
      urls: this.list().map((node) => node.url),
      fetch: (url, init) =>
        fetch(url, { ...init, signal: init.signal ? AbortSignal.any([init.signal, signal]) : signal }),
      files: this.#files,
      drawClusterId,
      now: () => performance.now(),
      pause: (ms) => pause(ms, undefined, { signal }),
      timeoutMs: BOOTSTRAP_MS,
      report: (line) => this.#report(line),
    });
    this.#save({ ...this.#requireSettings(), bootstrapped: true });
  }

  #prepare(settings: DevSettings): void {
    this.#save(settings);
    for (const { name } of settings.nodes) this.#nodes.set(name, this.#child(name));
    this.#changed();
  }

  #child(name: string): ChildNode {
    return new ChildNode(name, this.#folder.logOf(name), () => this.#changed());
  }

  /** Keeps the node's port if it is free. Otherwise assigns a new one, which other nodes find in the peers file. */
  async #assignPort(name: string): Promise<void> {
    const before = this.#settingOf(name);
    const [assigned = before] = await this.#withFreePorts([before]);
    if (assigned.port === before.port && assigned.etcdPort === before.etcdPort) return;
    const settings = this.#requireSettings();
    this.#save({ ...settings, nodes: settings.nodes.map((node) => (node.name === name ? assigned : node)) });
    this.#changed();
  }

  /** Gives a node the ports that follow from its number. If another cluster has claimed those, it gives them up. */
  #withUsualPorts(node: DevNode): DevNode {
    const { firstPort, etcdPort } = this.#options;
    if (firstPort === undefined) return node;
    const port = firstPort + Number(node.name.slice(1)) - 1;
    if (this.#portClaim === null) return node.port === port ? { name: node.name, port: null } : node;
    return { ...node, port, ...(port === firstPort && etcdPort !== undefined ? { etcdPort } : {}) };
  }

  async #withFreePorts(nodes: readonly DevNode[]): Promise<DevNode[]> {
    const etcdPorts = this.#options.etcd === true ? nodes.map(({ etcdPort }) => etcdPort ?? null) : [];
    const ports = await findPorts(this.#host, [...nodes.map(({ port }) => port), ...etcdPorts]);
    return nodes.map(({ name }, index) => {
      const etcdPort = ports[nodes.length + index];
      return { name, port: ports[index] ?? null, ...(etcdPort === undefined ? {} : { etcdPort }) };
    });
  }

  #save(settings: DevSettings): void {
    this.#settings = settings;
    this.#folder.save(settings);
    const peers = settings.nodes
      .filter(({ port }) => port !== null)
      .map(({ name, port }) => [name, `${this.#host}:${port}`]);
    writeJson(this.#folder.peersFile, Object.fromEntries(peers));
  }

  #changed(): void {
    // Only the owner may read the token in the link.
    writeJson(this.#folder.clusterFile, { manager: this.#managerLink, nodes: this.list() });
    this.emit("change");
  }

  #commandOf(name: string): string[] {
    const { entry = DEFAULT_ENTRY, nodeOptions = [], logLevel = "info" } = this.#options;
    const { etcdPort } = this.#settingOf(name);
    return [
      ...entry,
      "--name",
      name,
      "--data",
      this.#folder.dataOf(name),
      "--listen",
      this.#addressOf(name),
      "--peers-file",
      this.#options.peersFile ?? this.#folder.peersFile,
      "--log-level",
      logLevel,
      "--stop-with-parent",
      ...(this.#keys === null ? [] : ["--key-folder", this.#folder.keyFolder]),
      ...(etcdPort === undefined ? [] : ["--etcd-listen", `${this.#host}:${etcdPort}`]),
      ...nodeOptions,
    ];
  }

  #rowOf(name: string): LocalNode {
    const { pid, state } = this.#node(name);
    const { etcdPort } = this.#settingOf(name);
    const url = this.#urlOf(name);
    return {
      name,
      pid,
      url,
      ...(etcdPort === undefined ? {} : { etcd: url.replace(/\d+$/, String(etcdPort)) }),
      state,
    };
  }

  #node(name: string): ChildNode {
    const node = this.#nodes.get(name);
    if (node !== undefined) return node;
    throw new SynodError(
      "SYNOD_ERR_NO_SUCH_NODE",
      `There is no node "${name}". The nodes are ${[...this.#nodes.keys()].join(", ")}.`,
    );
  }

  #settingOf(name: string): DevNode {
    return this.#requireSettings().nodes.find((node) => node.name === name) ?? { name, port: null };
  }

  #addressOf(name: string): string {
    return `${this.#host}:${this.#settingOf(name).port ?? 0}`;
  }

  #urlOf(name: string): string {
    return `http://${this.#addressOf(name)}`;
  }

  #requireNotEnding(): void {
    if (this.#ending.signal.aborted) throw new SynodError("SYNOD_ERR_STOPPING", "The local cluster is shutting down.");
  }

  #requireBootstrapped(): void {
    this.#requireNotEnding();
    if (!this.#requireSettings().bootstrapped)
      throw new SynodError("SYNOD_ERR_NODE_STATE", "The local cluster is not bootstrapped yet.");
  }

  #requireSettings(): DevSettings {
    if (this.#settings === null) throw new SynodError("SYNOD_ERR_NODE_STATE", "The local cluster is not open.");
    return this.#settings;
  }

  #report(line: string): void {
    this.#options.report?.(line);
  }
}

/** Runs `synod node` with the current Node.js. */
const DEFAULT_ENTRY = [process.execPath, OWN_PROGRAM, "node"];
