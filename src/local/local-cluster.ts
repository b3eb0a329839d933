import { MAX_MEMBERS } from "../base/limits.ts";
import { followKeyDir } from "../security/cluster-key/key-directory.ts";
import type { KeyRing } from "../security/cluster-key/key-ring.ts";
import { asSentence, SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { requireKnownFormat } from "../engine/storage/directory/identity-file.ts";
import { ensureKey } from "../security/key-setup.ts";
import { credentialsIn, openKeyDir, secureDevKeyDir } from "./dev-credentials.ts";
import { DevDirectory, type DevNode, type DevSettings } from "./dev-directory.ts";
import type { LocalNode } from "./local-node.ts";
import { killOrphans } from "./orphaned-processes.ts";
import { joinCluster, leaveCluster, type MembershipTask } from "./join-and-leave.ts";
import { NodeProcesses, type NodeProcessesOptions } from "./node-processes.ts";
import { claimPorts, findPorts, HOST } from "./ports.ts";
import { bestEffort } from "./best-effort.ts";
import { writeJson } from "./json-file.ts";
import { NodeFileSystem } from "../engine/storage/disk/file-system.ts";
import { keptForkError, readFence } from "../engine/storage/directory/fence-file.ts";

export interface LocalClusterOptions extends NodeProcessesOptions {
  /** The number of nodes, 1 to 9. Default: the size of the existing cluster in the directory, or 5. */
  readonly nodes?: number | undefined;
  /** Deletes the data of an earlier cluster in the directory first, and no other files. */
  readonly fresh?: boolean;
  /** Runs the members without a key. Then anybody who reaches their ports can change the cluster. */
  readonly keyless?: boolean;
  /** Requires TLS and credentials from clients; see `credentials`. The cluster must have a key. */
  readonly secure?: boolean;
  /** Lets every node serve etcd's API on a second port. */
  readonly etcd?: boolean;
  /** The port of n1, if it is free. n2 gets the next one, and so on. Default: any ports, which the nodes then keep. */
  readonly firstPort?: number | undefined;
  /** The port of n1 for etcd's API, if it is free. It needs `firstPort`. */
  readonly etcdPort?: number | undefined;
  readonly logLevel?: string;
}

/**
 * The cluster of `synod dev`, whose data stays in a directory between runs. Locks that directory, gives the nodes their
 * names, ports and cluster key, and adds and removes members.
 */
export class LocalCluster extends NodeProcesses {
  readonly #options: LocalClusterOptions;
  readonly #directory: DevDirectory;
  readonly #files = new NodeFileSystem();
  #settings: DevSettings | null = null;
  #keys: KeyRing | null = null;
  #managerLink: string | null = null;
  #consoleLink = "";
  #unlock: (() => Promise<void>) | null = null;
  #portClaim: { close(): void } | null = null;
  #shutdown: Promise<void> | null = null;
  /** The node being added or removed. The cluster allows one such change at a time. */
  #changing: { readonly name: string; readonly done: Promise<unknown> } | null = null;

  constructor(options: LocalClusterOptions) {
    super(options);
    this.#options = options;
    this.#directory = new DevDirectory(options.directory);
    // Keep cluster.json up to date. Only its owner may read it, because the manager's link contains a token.
    this.on("change", () =>
      bestEffort(() => writeJson(this.#directory.clusterFile, { manager: this.#managerLink, nodes: this.list() })),
    );
  }

  /** The credentials directory for clients, if the cluster is secure. */
  get credentials(): string | undefined {
    return this.#options.secure === true ? credentialsIn(this.#directory.keyDir) : undefined;
  }

  get keys(): KeyRing | null {
    return this.#keys;
  }

  /** The link to the web console. Empty until the HTTP server of `synod dev` listens. */
  get consoleLink(): string {
    return this.#consoleLink;
  }

  /**
   * Opens the directory if necessary, starts every node and bootstraps a new cluster. Resolves when all nodes are
   * listening, possibly before a leader is elected. Shuts everything down if it fails.
   *
   * Throws the same errors as `open`, and `SYNOD_ERR_NODE_STATE` if a node of a new cluster does not start. In an
   * existing cluster some nodes may fail to start: they are reported, and their state is `crashed`.
   */
  async startAll(): Promise<void> {
    try {
      if (this.#unlock === null) await this.open();
      await this.#startEvery();
      if (this.#requireSettings().bootstrapped) return;
      await this.bootstrap(this.#keys);
      this.#save({ ...this.#requireSettings(), bootstrapped: true });
    } catch (error) {
      await this.shutdown();
      throw error;
    }
  }

  /**
   * Locks the directory, kills processes that a killed manager left behind, and assigns an address to every node.
   * Starts no node. Throws `SYNOD_ERR_DIRECTORY_LOCKED` if another manager uses the directory, `SYNOD_ERR_VERSION` if
   * this release cannot read its data, and the errors of `DevDirectory.settings`.
   */
  async open(): Promise<void> {
    this.requireNotEnding();
    this.#unlock = await this.#lock();
    try {
      for (const pid of await killOrphans(this.#directory))
        this.#report(`killed process ${pid}, left over from an earlier run`);
      if (this.#options.fresh === true) this.#directory.clear();
      const settings = this.#directory.settings(this.#options.nodes);
      for (const { name } of settings.nodes) await requireKnownFormat(this.#files, this.#directory.dataOf(name));
      if (this.#options.keyless !== true) {
        const { keyDir } = this.#directory;
        await ensureKey(keyDir);
        if (this.#options.secure === true) await secureDevKeyDir(keyDir, HOST);
        else {
          openKeyDir(keyDir);
          for (const { name } of settings.nodes) this.#directory.reopen(name);
        }
        this.#keys = await followKeyDir(keyDir);
      }
      if (this.#options.firstPort !== undefined) this.#portClaim = await claimPorts(HOST, this.#options.firstPort);
      const nodes = await this.#withFreePorts(settings.nodes.map((node) => this.#withUsualPorts(node)));
      this.requireNotEnding();
      this.#save({ ...settings, nodes });
    } catch (error) {
      await this.#release();
      throw error;
    }
  }

  /** Describes a node. The URL comes from its assigned port, so it is known even before the node runs. */
  override node(name: string): LocalNode {
    const { pid, state } = this.child(name);
    const { port, etcdPort } = this.#settingOf(name);
    const etcd = etcdPort === undefined ? {} : { etcd: `http://${HOST}:${etcdPort}` };
    return { name, pid, url: `http://${HOST}:${port ?? 0}`, ...etcd, state };
  }

  /** Starts a node that is not running. Resolves when it is listening. Its port may differ from the last run. */
  async start(name: string): Promise<LocalNode> {
    const node = this.child(name);
    this.requireNotEnding();
    if (node.alive)
      throw new SynodError("SYNOD_ERR_NODE_STATE", `Node ${name} is already running. Its state is ${node.state}.`);
    await this.#assignPort(name);
    const { port, etcdPort } = this.#settingOf(name);
    const { logLevel = "info", proxy } = this.#options;
    const nodeOptions = [
      "--log-level",
      logLevel,
      ...(proxy === undefined ? ["--peers-file", this.#directory.peersFile] : []),
      ...(this.#keys === null ? [] : ["--key-dir", this.#directory.keyDir]),
      ...(etcdPort === undefined ? [] : ["--etcd-listen", `${HOST}:${etcdPort}`]),
    ];
    return this.launch(name, `${HOST}:${port}`, { nodeOptions });
  }

  /**
   * Starts a new node with an empty directory and makes it a voter. Throws:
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
    if (nodes.length >= MAX_MEMBERS)
      throw new SynodError(
        "SYNOD_ERR_TOO_MANY_MEMBERS",
        `A local cluster has at most ${MAX_MEMBERS} nodes. Remove one first.`,
      );
    const name = `n${nextNumber}`;
    this.#directory.requireFree(name);
    return this.#change(name, async () => {
      this.#addNode(name);
      try {
        await this.start(name);
      } catch (error) {
        this.#deleteNode(name);
        throw error;
      }
      // Report a failed join with a code that is not retryable, because repeating `add` would start yet another node.
      return this.#join(name, "SYNOD_ERR_OUTCOME_UNKNOWN");
    });
  }

  /**
   * Completes an interrupted `add`. Throws `SYNOD_ERR_NODE_STATE` if the node is not running,
   * `SYNOD_ERR_CHANGE_UNKNOWN` if it has not joined in time, and cluster errors such as `SYNOD_ERR_NO_LIVE_QUORUM`.
   */
  async join(name: string): Promise<LocalNode> {
    this.#requireBootstrapped();
    if (!this.child(name).alive)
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
    const node = this.child(name);
    return this.#change(name, async () => {
      if ((await readFence(new NodeFileSystem(), this.dataDir(name)))?.kind === "forked") throw keptForkError();
      await leaveCluster({ ...this.#taskFor(name), force });
      if (node.alive) await this.stop(name);
      this.#deleteNode(name);
      return this.list();
    });
  }

  async #join(name: string, unknown: ErrorCode): Promise<LocalNode> {
    try {
      await joinCluster(this.#taskFor(name));
    } catch (error) {
      if (!(error instanceof SynodError)) throw error;
      // Replace a retryable code, which would claim that nothing has changed: the node may already be a learner.
      const code = error.kind.retryable ? unknown : error.code;
      const next = `To complete it: \`synod dev add ${name}\`. To undo it: \`synod dev remove ${name}\`.`;
      throw new SynodError(
        code,
        `${name} is running but has not joined the cluster. ${asSentence(error.message)} ${next}`,
      );
    }
    return this.node(name);
  }

  #taskFor(name: string): MembershipTask {
    return { keys: this.#keys, node: this.node(name), reachable: () => this.reachable(), signal: this.ending };
  }

  async #change<T>(name: string, change: () => Promise<T>): Promise<T> {
    this.requireNotEnding();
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

  /**
   * Adds a node to the saved settings. Call it before the process starts, so that a killed `synod dev` forgets none.
   */
  #addNode(name: string): void {
    const { nodes, nextNumber, bootstrapped } = this.#requireSettings();
    this.#save({
      nodes: [...nodes, this.#withUsualPorts({ name, port: null })],
      nextNumber: nextNumber + 1,
      bootstrapped,
    });
  }

  #deleteNode(name: string): void {
    const settings = this.#requireSettings();
    this.#save({ ...settings, nodes: settings.nodes.filter((node) => node.name !== name) });
    this.#directory.removeData(name);
  }

  /** The link to the manager's page, with the token that its requests need. Null before the manager listens. */
  get managerLink(): string | null {
    return this.#managerLink;
  }

  /** Publishes the manager's link in cluster.json. */
  setManagerLink(link: string, consoleLink: string): void {
    this.#consoleLink = consoleLink;
    this.#managerLink = link;
    this.emit("change");
  }

  /** Terminates every process within 2 s, whatever its state, and unlocks the directory. Safe to call repeatedly. */
  override shutdown(graceMs?: number): Promise<void> {
    return (this.#shutdown ??= super.shutdown(graceMs).then(() => this.#close()));
  }

  async #close(): Promise<void> {
    // With the nodes stopped, any change in progress will soon fail. Wait for it, because it must not write to the
    // directory after the lock is released.
    await this.#changing?.done;
    this.#managerLink = null;
    if (this.#settings !== null) this.emit("change");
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
      return await this.#files.lock(this.#directory.lockFile);
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_DIRECTORY_LOCKED") throw error;
      const message = `A local cluster is already running in ${this.#directory.path}. List its nodes with \`synod dev list\`.`;
      throw new SynodError("SYNOD_ERR_DIRECTORY_LOCKED", message);
    }
  }

  async #startEvery(): Promise<void> {
    const names = [...this.children.keys()];
    const results = await Promise.allSettled(names.map((name) => this.start(name)));
    const failed = results.filter((result) => result.status === "rejected");
    if (failed.length === 0) return;
    const isNew = this.#settings?.bootstrapped !== true;
    if (isNew || failed.length === names.length) throw failed[0]?.reason;
    for (const { reason } of failed) this.#report(reason instanceof Error ? reason.message : String(reason));
  }

  /** Keeps the node's port if it is free. Otherwise assigns a new one, which other nodes find in the peers file. */
  async #assignPort(name: string): Promise<void> {
    const before = this.#settingOf(name);
    const [assigned = before] = await this.#withFreePorts([before]);
    if (assigned.port === before.port && assigned.etcdPort === before.etcdPort) return;
    const settings = this.#requireSettings();
    this.#save({ ...settings, nodes: settings.nodes.map((node) => (node.name === name ? assigned : node)) });
  }

  /**
   * Gives n1 `firstPort`, n2 the next port, and so on. If another local cluster has claimed those ports, a node that
   * used one gives it up.
   */
  #withUsualPorts(node: DevNode): DevNode {
    const { firstPort, etcdPort } = this.#options;
    if (firstPort === undefined) return node;
    const port = firstPort + Number(node.name.slice(1)) - 1;
    if (this.#portClaim === null) return node.port === port ? { name: node.name, port: null } : node;
    return { ...node, port, ...(port === firstPort && etcdPort !== undefined ? { etcdPort } : {}) };
  }

  async #withFreePorts(nodes: readonly DevNode[]): Promise<DevNode[]> {
    const etcdPorts = this.#options.etcd === true ? nodes.map(({ etcdPort }) => etcdPort ?? null) : [];
    const ports = await findPorts(HOST, [...nodes.map(({ port }) => port), ...etcdPorts]);
    return nodes.map(({ name }, index) => {
      const etcdPort = ports[nodes.length + index];
      return { name, port: ports[index] ?? null, ...(etcdPort === undefined ? {} : { etcdPort }) };
    });
  }

  /** Adopts a new list of nodes: in dev.json, in the peers file and in memory. */
  #save(settings: DevSettings): void {
    this.#settings = settings;
    this.#directory.save(settings);
    const peers = settings.nodes.filter(({ port }) => port !== null).map(({ name, port }) => [name, `${HOST}:${port}`]);
    writeJson(this.#directory.peersFile, Object.fromEntries(peers));
    const names = settings.nodes.map(({ name }) => name);
    for (const name of this.children.keys()) if (!names.includes(name)) this.children.delete(name);
    for (const name of names) if (!this.children.has(name)) this.addChild(name);
    this.emit("change");
  }

  #settingOf(name: string): DevNode {
    return this.#requireSettings().nodes.find((node) => node.name === name) ?? { name, port: null };
  }

  #requireBootstrapped(): void {
    this.requireNotEnding();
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
