import { hostname } from "node:os";
import { pino, type Logger } from "pino";
import { onLimitReached } from "../../base/errors/limit-reached.ts";
import { Gate } from "../gate/gate.ts";
import type { Key } from "../../security/cluster-key/key.ts";
import { HostNames } from "../http/host-names.ts";
import { selfSigned } from "../../security/certificates/self-signed.ts";
import { type Api, createApi } from "../http/server.ts";
import { listenError } from "../../base/system/host-port.ts";
import type { ListenAddress } from "../../base/system/listen.ts";
import { readSearchDomains } from "../../base/system/resolver-files.ts";
import { assert } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { allMembers } from "../../paxos/configuration.ts";
import type { Limits, Timings } from "../../paxos/interface.ts";
import { type Fence, fenceOf, saveFence } from "../../engine/storage/folder/fence-file.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { commitReset } from "../../engine/storage/folder/folder-swap.ts";
import type { BootstrapRecord, FileSystem } from "../../engine/storage/interface.ts";
import type { StorageOptions } from "../../engine/storage/open.ts";
import { PEER_PATH } from "../../engine/transport/address.ts";
import type { LinkStatus } from "../../engine/transport/link-status.ts";
import { NameLookup } from "../../base/system/name-lookup.ts";
import type { Transport } from "../../engine/transport/transport.ts";
import { restoreState } from "../../engine/member/apply/restore-state.ts";
import type { Retention } from "../../engine/member/memory/memory-plan.ts";
import { Member } from "../../engine/member/member.ts";
import { announceReady } from "../../etcd/process/announce-ready.ts";
import { collectUnderPressure } from "./collect-under-pressure.ts";
import { fetchMembers } from "../../engine/membership/reset.ts";
import { Roster } from "../../etcd/members/roster.ts";
import type { MemberRules } from "../../etcd/members/checks.ts";
import { RosterKeeper } from "../../etcd/process/roster-keeper.ts";
import { MemberService } from "../service/member-service.ts";
import { PeerAddresses } from "./peer-addresses.ts";
import type { Fetch } from "../../api/calls/http-call.ts";
import type { PeerTlsOptions } from "../../etcd/peer-port/peer-tls.ts";
import { followPeerPort, peerPortOptions } from "../../etcd/process/peer-port.ts";
import { Relocation } from "./relocation.ts";
import { codecUpTo, type PeerCodec } from "../../engine/member/peers/peer-codec.ts";
import { CpuThrottling, SAMPLE_MS } from "../metrics/cpu-throttling.ts";
import { LimitReports } from "../metrics/limit-reports.ts";
import type { LoginOptions } from "../../etcd/users/login-options.ts";
import type { EtcdEndpoint, EtcdOptions } from "../../etcd/process/etcd-endpoint.ts";
import { keepEtcdOut, refuseEtcdData, refuseFolderAboveData } from "../../etcd/process/etcd-data.ts";
import { monitorFolder } from "./folder-monitor.ts";
import { followAccess } from "./follow-access.ts";
import { followKeys } from "./follow-keys.ts";
import type { Joiner } from "../../engine/founding/joiner.ts";
import { ownEntry } from "../../engine/founding/peer-list.ts";
import { discoverPeers, type Discovery } from "../../etcd/process/discover-peers.ts";
import { recoverOnce, type Recovery, rememberFlag } from "../../etcd/process/recover-once.ts";
import { createGatherer, createJoiner } from "./join-peers.ts";
import { monitorList } from "./peer-list-monitor.ts";
import { LogOutput, type LogOutputOptions } from "./log-output.ts";
import { Ledger } from "../../net/ledger/ledger.ts";
import { connectionLimit, openFilesLimit } from "./open-files.ts";
import { DeferredListener, type Folder, openFolder } from "./open-folder.ts";
import { createListener, createTransport, fetchForPeers } from "./peer-transport.ts";
import { memberObserver, storageListener } from "./observers.ts";
import { WAITS } from "../../engine/member/waits.ts";
import { readSettings, type Settings } from "./settings.ts";
import { tryPorts } from "./try-ports.ts";
import { VERSION } from "./version.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { drawNonceSeed } from "./nonce-seed.ts";
import { Lane } from "../../net/scheduler/lane.ts";
import { loadNote, type RestoreNote } from "../../engine/storage/folder/restore-note.ts";
import type { Gatherer } from "../../engine/founding/gatherer.ts";
import type { HelloFrame } from "../../engine/transport/hello.ts";

/** How long a stopping process waits until its last log lines are written. */
const LOG_FLUSH_MS = 500;
const WATCHES_LANE = new Lane("watches");

export interface NodeOptions extends LoginOptions, EtcdOptions, MemberRules {
  /** The member runs as `synod etcd`, and follows etcd where `synod node` differs on purpose. */
  readonly asEtcd?: boolean;
  /** The member's name, unique in its cluster. */
  readonly name: string;
  /** The data folder, created if missing. */
  readonly data: string;
  /** host:port to listen on; port 0 picks a free one. The default follows from this member's entry in `peers`. */
  readonly listen?: string;
  /** More addresses that serve the same as `listen`. */
  readonly alsoListen?: readonly string[];
  /** With `asEtcd`: the host:port of each member is the name of a socket file. */
  readonly unixPeers?: boolean;
  /** With `asEtcd`: certificates protect the traffic between members. */
  readonly peerTls?: PeerTlsOptions;
  /** All members, as in `a=host:port,b=host:port`. They found their cluster, and return after the loss of a disk. */
  readonly peers?: string;
  /** With `asEtcd`: the other addresses in the list of a member that has data. A second cluster may run there. */
  readonly ignoredPeers?: readonly string[];
  /** With `peers`: finds the list that replaces them, if the member has no cluster. The start waits for that. */
  readonly discovery?: Discovery | undefined;
  /** With `asEtcd`: turns the folder into a new cluster of one, unless the last start had this option too. */
  readonly forceNewCluster?: Recovery | undefined;
  /** With `peers`: never found a cluster. */
  readonly existing?: boolean;
  /** With `asEtcd`: the URLs that this member publishes for its peers at its first start. */
  readonly peerUrls?: readonly string[];
  /** With `peers`: found a cluster only with members that have the same token. */
  readonly clusterToken?: string;
  /** A JSON file that maps member names to host:port, read again on every dial. */
  readonly peersFile?: string;
  /** A folder with the cluster's keys, laid out like a mounted Secret. Without it, peers and callers need no key. */
  readonly keyFolder?: string;
  /** The cluster's keys for a member without a key folder, the newest first. */
  readonly keys?: readonly Key[];
  /** While the key folder has no valid `access.json`, admit only callers with the cluster key. */
  readonly secure?: boolean;
  /** Host names that clients may use for this member, besides the built-in ones. `*` allows every name. */
  readonly allowHost?: readonly string[];
  /** Sentences about these options, for the log. */
  readonly warnings?: readonly string[];
  readonly logLevel?: string;
  readonly logOutput?: LogOutputOptions;
  /** Called when the member is fenced, or when a member with `peers` finds itself removed. It may repeat. */
  readonly onVoteLost?: (why: SynodError) => void;
  /** How long to wait for the data folder while another process holds it, in seconds. Default 0. */
  readonly waitForFolder?: number;
  /** Cancels a start that is waiting for the data folder, or for discovery. */
  readonly signal?: AbortSignal;
  readonly timings?: Partial<Timings>;
  readonly limits?: Partial<Limits>;
  /** Keeps the cluster's state at this version, so that its members can roll back to an earlier release. */
  readonly holdStateVersion?: number;
  /**
   * The memory that the process may use, in MiB. Default: the container's limit, or else all of the machine's memory.
   */
  readonly memoryMib?: number;
  /** How long the history of keys is kept, in minutes. Default: 10. */
  readonly historyMinutes?: number;
  /** Replaces `historyMinutes`. */
  readonly retention?: Retention;
  readonly snapshotBytes?: number;
  readonly storage?: StorageOptions;
  /** Replaces the machine's disk in tests. */
  readonly fileSystem?: FileSystem;
}

export interface RunningNode {
  readonly url: string;
  readonly service: MemberService;
  /** Resolves once the member's data is marked for deletion. The process must then exit and start again. */
  readonly reset: Promise<void>;
  /** With `asEtcd`: resolves once the member's removal is done. The process should then exit. */
  readonly removed: Promise<void>;
  /** Hands leadership over, answers open requests, and closes all sockets and files. */
  stop(): Promise<void>;
  /** How long `stop` may take at the measured speed of disks and links, in milliseconds. */
  stopTimeoutMs(): number;
}

/**
 * Starts one member: opens its folder, listens, and joins its cluster if it was bootstrapped. Throws `SynodError`. A
 * member with a fenced folder starts too: it refuses all requests, but its status gives the reason.
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  refuseEtcdData(options);
  refuseFolderAboveData(options.data, "--data");
  const output = new LogOutput(options.logOutput);
  const log = pino({ name: "synod", level: options.logLevel ?? "info", base: { memberName: options.name } }, output);
  const settings = await readSettings(options);
  for (const warning of [...(options.warnings ?? []), ...settings.warnings]) log.warn(warning);
  await tryPorts([settings.address, ...settings.moreAddresses], options);
  const disk = new DeferredListener();
  const limits = new LimitReports(log, () => systemClock.nowMs());
  const fileSystem = options.fileSystem ?? new NodeFileSystem(() => limits.report("files"));
  const isForced = options.forceNewCluster !== undefined;
  if (isForced) {
    const self = ownEntry(settings.peers ?? [], options.name);
    const fetch = fetchForPeers(settings, new NameLookup());
    await recoverOnce(options.forceNewCluster, { fileSystem, folder: options.data, self, fetch, log });
  }
  const folder = await openFolder(options, fileSystem, disk, log);
  try {
    if (options.asEtcd === true) {
      await keepEtcdOut(options.data, log);
      await rememberFlag(fileSystem, options.data, isForced);
    }
    const note = "fence" in folder ? null : await loadNote(fileSystem, options.data, folder);
    return await new Node({ options, settings, output, log, limits, fileSystem, folder, note, disk }).start();
  } catch (error) {
    await folder.close();
    throw error;
  }
}

interface NodeParts {
  readonly options: NodeOptions;
  readonly settings: Settings;
  readonly output: LogOutput;
  readonly log: Logger;
  readonly limits: LimitReports;
  readonly fileSystem: FileSystem;
  readonly folder: Folder;
  readonly note: RestoreNote | null;
  readonly disk: DeferredListener;
}

/** The parts of one member's process. `start` and `#stop` show the order in which they start and stop. */
class Node {
  readonly #parts: NodeParts;
  readonly #log: Logger;
  readonly #codec: PeerCodec;
  readonly #names = new NameLookup();
  readonly #searchDomains = readSearchDomains();
  readonly #addresses: PeerAddresses;
  readonly #cpu = new CpuThrottling();
  readonly #reset = Promise.withResolvers<void>();
  readonly #service: MemberService;
  readonly #access: Gate;
  readonly #ledger: Ledger;
  readonly #api: Api;
  readonly #roster: Roster;
  readonly #rosterKeeper: RosterKeeper;
  readonly #joining = new AbortController();
  readonly #gatherer: Gatherer | null;
  /** Until the member is bootstrapped, it is null or only listens. */
  #transport: Transport | null = null;
  #joiner: Joiner | null;
  #etcd: EtcdEndpoint | null = null;
  #stopLimits: () => void = () => {};
  #stopKeys: () => void = () => {};
  #stopAccess: () => void = () => {};
  #stopSampling: () => void = () => {};
  #stopFolderMonitor: () => void = () => {};
  #stopListMonitor: () => void = () => {};
  #stopCollecting: () => void = () => {};
  #stopping: Promise<void> | null = null;

  constructor(parts: NodeParts) {
    this.#parts = parts;
    this.#log = parts.log;
    this.#codec = codecUpTo(parts.options.holdStateVersion, parts.folder.stateVersion);
    const relocation = new Relocation(this.#searchDomains);
    this.#addresses = new PeerAddresses(parts.options.peersFile, (address) =>
      relocation.correct(address, this.#ownAddress()),
    );
    this.#ledger = new Ledger(parts.settings.memory.clientsBytes, () => parts.limits.report("memory"));
    this.#service = this.#createService();
    parts.limits.attach(this.#service.memberMetrics);
    this.#access = new Gate({
      service: this.#service,
      keys: parts.settings.keys,
      files: parts.settings.security,
      nowMs: Date.now,
      log: this.#log,
      metrics: this.#service.memberMetrics.access,
    });
    this.#api = this.#createApi();
    const fetch = this.#peerFetch();
    const joinParts = { ...parts, service: this.#service, fetch, signal: this.#joining.signal };
    this.#joiner = createJoiner(joinParts);
    this.#gatherer = createGatherer(joinParts);
    const { asEtcd = false, peerUrls = [] } = parts.options;
    this.#roster = new Roster(this.#service, peerUrls);
    this.#rosterKeeper = new RosterKeeper({
      service: this.#service,
      roster: this.#roster,
      fetch,
      log: this.#log,
      signal: this.#joining.signal,
      asEtcd,
      peerUrls,
      clientUrls: () => this.#etcd?.urls ?? [],
    });
  }

  async start(): Promise<RunningNode> {
    const { folder, settings, fileSystem, options, disk } = this.#parts;
    const url = await this.#listen(settings.address);
    try {
      for (const address of settings.moreAddresses) await this.#listen(address);
      this.#listenForFormerPeers();
      await this.#serveEtcd();
      await this.#beginUnlessFenced();
      await this.#discover();
    } catch (error) {
      await this.#etcd?.close();
      await this.#transport?.close();
      await this.#api.close();
      throw error;
    }
    this.#log.info({ url, memberId: folder.identity.id, cluster: folder.bootstrap?.cluster ?? null }, "listening");
    this.#stopLimits = onLimitReached((limit) => this.#parts.limits.report(limit));
    this.#stopKeys =
      options.asEtcd === true ? this.#followPeerPort() : followKeys(settings.keys, options.keyFolder, this.#log);
    this.#stopAccess = followAccess(this.#access, this.#log, this.#service);
    this.#stopCollecting = collectUnderPressure(settings.memory.processBytes);
    this.#stopSampling = systemClock.every(SAMPLE_MS, () => void this.#cpu.sample());
    this.#stopFolderMonitor = monitorFolder(fileSystem, options.data, systemClock, (error) => disk.onSyncFailed(error));
    if (settings.peers !== null) this.#stopListMonitor = monitorList(this.#service, this.#log, options.onVoteLost);
    void (this.#gatherer ?? this.#joiner)?.run();
    this.#rosterKeeper.start();
    if (options.asEtcd === true)
      void this.#rosterKeeper.published.then(() =>
        announceReady(this.#service, this.#etcd, this.#log, this.#joining.signal),
      );
    return {
      url,
      service: this.#service,
      reset: this.#reset.promise,
      removed: this.#rosterKeeper.removed,
      stop: () => (this.#stopping ??= this.#stop()),
      stopTimeoutMs: () => this.#service.member?.waitMs("stop") ?? WAITS.stop.leastMs,
    };
  }

  /** Returns the URL. */
  async #listen(address: ListenAddress): Promise<string> {
    const secure = this.#parts.settings.peerTls === null ? "" : "s";
    if ("path" in address) return this.#api.listenOnSocket(address.path).then(() => `unix${secure}://${address.path}`);
    const { host, port } = await this.#api
      .listen(address)
      .catch((error: Error) => Promise.reject(listenError(address, error)));
    return `http${secure}://${host.includes(":") ? `[${host}]` : host}:${port}`;
  }

  #listenForFormerPeers(): void {
    const { folder, settings } = this.#parts;
    if (this.#joiner === null || folder.bootstrap !== null || this.#transport !== null) return;
    this.#transport = createListener(folder.identity, settings.keys, (frame) => this.#onCall(frame));
    this.#transport.start();
    void this.#joiner.listen();
  }

  #onCall({ hello, dialled, route }: HelloFrame): void {
    if (dialled === null) return;
    const configuration = this.#service.replaying ? null : this.#service.configuration;
    this.#joiner?.called({ cluster: hello.cluster, name: hello.memberName, dialled, ...route }, configuration);
  }

  /** The member listens first. So its peers can ask for its name, and it never registers unless it can run. */
  async #discover(): Promise<void> {
    const { options, folder, log } = this.#parts;
    if (options.discovery === undefined || folder.bootstrap !== null || "fence" in folder) return;
    const fetch = this.#peerFetch();
    const peers = await discoverPeers(options.discovery, fetch, log, options.signal);
    const parts = { ...this.#parts, settings: { ...this.#parts.settings, peers } };
    const calls = this.#joiner?.calls ?? [];
    this.#joiner = createJoiner({ ...parts, service: this.#service, fetch, signal: this.#joining.signal });
    for (const call of calls) this.#joiner?.called(call, null);
  }

  #peerFetch(): Fetch {
    return fetchForPeers(this.#parts.settings, this.#names);
  }

  /** This member's address in the configuration; null if it is not a member. */
  #ownAddress(): string | null {
    const { id } = this.#parts.folder.identity;
    return allMembers(this.#service.configuration).find((member) => member.id === id)?.address ?? null;
  }

  async #stop(): Promise<void> {
    const { folder, output } = this.#parts;
    this.#log.info("stopping");
    this.#joining.abort();
    this.#stopKeys();
    this.#stopAccess();
    this.#stopSampling();
    this.#stopFolderMonitor();
    this.#stopListMonitor();
    await this.#service.endBootstraps();
    await this.#service.handOver();
    // The API now refuses new requests and waits for open ones. Those may need the next leader, so the links stay up
    // until they are answered.
    const answered = Promise.withResolvers<void>();
    const closed = this.#api.close(answered.promise);
    this.#etcd?.drain();
    await this.#service.member?.drained();
    await this.#service.member?.stop();
    await this.#etcd?.close();
    this.#stopCollecting();
    await this.#transport?.close();
    answered.resolve();
    await closed;
    await folder.close();
    this.#stopLimits();
    this.#service.memberMetrics.close();
    this.#log.info("stopped");
    if (!(await output.flush(LOG_FLUSH_MS)))
      throw new Error("The last log lines are lost: nothing reads the log output any more.");
  }

  #createService(): MemberService {
    const { folder, note, settings, fileSystem, options } = this.#parts;
    const fetch = this.#peerFetch();
    return new MemberService({
      storage: folder,
      files: { fileSystem, folder: options.data },
      version: VERSION,
      newestStateVersion: this.#codec.newest,
      keys: settings.keys,
      security: () => this.#access.status(this.#etcd?.problems),
      accessRules: () => this.#access.files.access?.rules,
      cpu: this.#cpu,
      ledger: this.#ledger,
      fetch,
      etcdUrl: () => this.#etcd?.urls.join() || null,
      joining: () =>
        this.#gatherer?.status() ?? {
          ...this.#joiner?.status(this.#service.member?.status().configuration),
          ...(note !== null && folder.bootstrap === null && { restoring: note.source }),
        },
      begin: (bootstrap) => this.#beginMember(bootstrap),
      askMembers: async (peer) => fetchMembers(fetch, await this.#addresses.find(peer)),
      movePeer: (peer, address) => {
        if (this.#addresses.move(peer, address)) this.#transport?.redial(peer.id);
      },
      reset: () => this.#deleteData(),
    });
  }

  #hostNames(): HostNames {
    return new HostNames({
      allowed: [hostname(), ...(this.#parts.options.allowHost ?? [])],
      searchDomains: this.#searchDomains,
      members: () => allMembers(this.#service.configuration),
    });
  }

  /** The two ports share the process's file descriptors. */
  #maxConnections(): number {
    const files = openFilesLimit();
    return connectionLimit(this.#parts.options.etcdListen === undefined ? files : Math.floor(files / 2));
  }

  async #serveEtcd(): Promise<void> {
    const { options, settings, limits } = this.#parts;
    if (options.etcdListen === undefined) return;
    const { EtcdEndpoint } = await import("../../etcd/process/etcd-endpoint.ts");
    // etcd's clients wait for a closed port, but they do not repeat a refused write.
    await this.#joiner?.listen();
    await this.#gatherer?.askOnce();
    this.#etcd = new EtcdEndpoint(options, {
      service: this.#service,
      gate: this.#access,
      logins: settings.logins,
      memory: settings.memory,
      ledger: this.#ledger,
      electionTimeoutMs: settings.timings.electionTimeoutMs,
      log: this.#log,
      ownAddress: () => this.#ownAddress(),
      roster: this.#roster,
      memberRules: options.asEtcd === true ? options : null,
      joining: () =>
        options.asEtcd === true &&
        (settings.existing || this.#joiner?.wasCalled === true) &&
        this.#rosterKeeper.isJoining,
      maxConnections: this.#maxConnections(),
      onLimit: () => limits.report("connections"),
    });
    await this.#etcd.listen(options.data);
  }

  #createApi(): Api {
    const { options, settings } = this.#parts;
    const names = this.#hostNames();
    return createApi(this.#service, {
      credentials: selfSigned(),
      peers: {
        path: PEER_PATH,
        accept: (request, socket, head, linked) => {
          if (this.#transport === null) socket.destroy();
          else this.#transport.handleUpgrade(request, socket, head, linked);
        },
      },
      gate: this.#access,
      // Without a cluster there is no data to protect, and the member does not know its host names yet.
      allowsHost: (header) => this.#service.identity().cluster === null || names.allows(header),
      ledger: this.#ledger,
      maxConnections: this.#maxConnections(),
      onLimit: () => this.#parts.limits.report("connections"),
      onFault: (error, request) => this.#log.error({ err: error, ...request }, "a request failed unexpectedly"),
      ...(options.asEtcd === true ? peerPortOptions(settings.peerTls, this.#names, this.#access) : {}),
    });
  }

  /**
   * Damage to a snapshot may only be found when the snapshot is restored. That fences the member, just like damage
   * found when the folder is opened.
   */
  async #beginUnlessFenced(): Promise<void> {
    const { folder } = this.#parts;
    if ("fence" in folder) return this.#reportFence(folder.fence);
    if (this.#gatherer?.holds === true) return;
    try {
      await this.#service.beginIfBootstrapped();
    } catch (error) {
      const fence = fenceOf(error);
      if (fence === null) throw error;
      this.#reportFence(fence);
    }
  }

  /** Restores the state, creates the member, and connects it to its disk and its peers. */
  async #beginMember(bootstrap: BootstrapRecord): Promise<{ member: Member; links(): LinkStatus[] }> {
    const { folder: storage, disk, settings, options } = this.#parts;
    assert(!("fence" in storage), "a member never runs on a fenced folder");
    const member = new Member({
      storage,
      bootstrap,
      state: await restoreState(storage),
      links: {
        send: (to, message, lane, decoded) => {
          if (decoded.type === "paxos") this.#service.memberMetrics.messageSent(decoded.message.type);
          return this.#transport?.send(to, message, lane) ?? false;
        },
        flush: () => this.#transport?.flush(),
        queuedBytes: (peer) => this.#transport?.queuedBytes(peer) ?? 0,
        setPeers: (peers) => this.#transport?.setPeers(peers),
        drop: (peer, reason) => this.#transport?.drop(peer, reason),
        probe: (peer) => this.#transport?.probe(peer),
      },
      clock: systemClock,
      deferWatches: (task) => WATCHES_LANE.defer(task),
      nonceSeed: drawNonceSeed(),
      codec: this.#codec,
      observer: {
        ...memberObserver(this.#service, this.#log),
        fenced: (fence) => {
          this.#reportFence(fence);
          if (fence.kind !== "disk") void this.#transport?.close();
        },
      },
      timings: settings.timings,
      ...(options.limits === undefined ? {} : { limits: options.limits }),
      thrifty: true,
      passesIdleTicks: true,
      memory: settings.memory,
      retention: options.retention ?? { ms: settings.keepHistoryMs },
      ...(options.snapshotBytes === undefined ? {} : { snapshotBytes: options.snapshotBytes }),
    });
    disk.attach(storageListener(member, this.#service, this.#log));
    const transport = createTransport({
      storage,
      bootstrap,
      member,
      codec: this.#codec,
      log: this.#log,
      gate: this.#access,
      keys: settings.keys,
      tls: settings.peerTls,
      unixPeers: settings.unixPeers,
      names: this.#names,
      addresses: this.#addresses,
      ownAddress: () => this.#ownAddress(),
      onCall: (frame) => this.#onCall(frame),
    });
    void this.#transport?.close();
    this.#transport = transport;
    transport.start();
    return { member, links: () => transport.links() };
  }

  /** Reports that the member no longer votes, and saves a permanent fence in the data folder. */
  #reportFence(fence: Fence): void {
    const { fileSystem, options } = this.#parts;
    this.#log.error({ fence: fence.kind }, `SYNOD_ERR_FENCED: this member no longer votes: ${fence.reason}`);
    this.#service.noteFence(fence);
    options.onVoteLost?.(new SynodError("SYNOD_ERR_FENCED", `This member no longer votes: ${fence.reason}`));
    if (fence.kind === "disk") return;
    saveFence(fileSystem, options.data, fence).catch((error: unknown) =>
      this.#log.error({ err: error }, "the fence could not be saved in the data folder"),
    );
  }

  async #deleteData(): Promise<void> {
    const { fileSystem, folder, options } = this.#parts;
    await commitReset(fileSystem, options.data);
    this.#log.warn(
      { memberId: folder.identity.id },
      "reset: at the next start the data is deleted and the member gets a new id",
    );
    this.#reset.resolve();
  }

  #followPeerPort(): () => void {
    const { options, settings } = this.#parts;
    const checksClients = (): boolean =>
      options.etcdTrustedCaFile !== undefined || this.#service.member?.state.users.enabled === true;
    return followPeerPort(settings.peerTls, checksClients, this.#log);
  }
}
