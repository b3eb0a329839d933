import { hostname } from "node:os";
import { pino, type Logger } from "pino";
import type { StateMachine } from "../../engine/state-machine.ts";
import type { ReplicatedState } from "../../engine/state/replicated-state.ts";
import { Gate } from "../gate/gate.ts";
import { HostNames } from "../http/host-names.ts";
import { selfSigned } from "../../security/certificates/self-signed.ts";
import { type Api, createApi } from "../http/server.ts";
import { nameOf, type ListenAddress } from "../../net/listen.ts";
import { readSearchDomains } from "../../net/resolver-files.ts";
import { assert } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { allMembers } from "../../paxos/configuration.ts";
import { type Fence, fenceOf, saveFence } from "../../engine/storage/directory/fence-file.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { PinnedDirectory } from "../../engine/storage/disk/pinned-directory.ts";
import { commitReset } from "../../engine/storage/directory/directory-swap.ts";
import type { BootstrapRecord } from "../../engine/storage/interface.ts";
import { PEER_PATH } from "../../engine/transport/address.ts";
import type { LinkStatus } from "../../engine/transport/link-status.ts";
import { NameLookup } from "../../net/name-lookup.ts";
import type { Transport } from "../../engine/transport/transport.ts";
import type { Member } from "../../engine/member/member.ts";
import { collectUnderPressure } from "./gc-under-pressure.ts";
import { fetchMembers } from "../../engine/membership/reset.ts";
import type { MemberService, ServiceParts } from "../service/member-service.ts";
import { PeerAddresses } from "./peer-addresses.ts";
import { MismatchWindow } from "./cluster-id-mismatch.ts";
import { Relocation } from "./relocation.ts";
import { codecUpTo, type PeerCodec } from "../../engine/member/peers/peer-codec.ts";
import { CpuThrottling, SAMPLE_MS } from "../metrics/cpu-throttling.ts";
import { LimitReports } from "../metrics/limit-reports.ts";
import type { MemberStart } from "../../engine/bootstrap/member-start.ts";
import { createStart, type JoinParts } from "./join-peers.ts";
import { join, SECURED_FILE } from "../../engine/storage/directory/directory-layout.ts";
import { SavedDocument } from "../../engine/storage/directory/saved-document.ts";
import { readSecured } from "../../security/access/access-file.ts";
import { followAccess, followKeys } from "./reload-certificates-and-keys.ts";
import { monitorDirectory, monitorList } from "./monitors.ts";
import { LogOutput } from "./log-output.ts";
import { MemoryAccounting } from "../../net/memory-accounting/accounting.ts";
import { connectionLimit, openFilesLimit } from "./open-files.ts";
import { type Directory, openDirectory, requireOwnDirectory } from "./open-directory.ts";
import { createListener, createTransport, fetchForPeers } from "./peer-transport.ts";
import { memberObserver, syncObserver } from "./observers.ts";
import { WAITS } from "../../engine/member/request-timeouts.ts";
import type { RestartCause } from "./run.ts";
import { shutDown } from "./graceful-shutdown.ts";
import { shutdownMs } from "../../engine/member/graceful-shutdown.ts";
import { readSettings } from "./settings.ts";
import { tryPorts } from "./try-ports.ts";
import { VERSION } from "./version.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { drawNonceSeed } from "./nonce-seed.ts";
import { loadNote, type RestoreNote } from "../../engine/storage/directory/restore-note.ts";
import type { HelloFrame } from "../../engine/transport/hello.ts";
import type { MemberOptions } from "./node-options.ts";
import type { AttachedPlugin, DirectoryParts, Plugin, PluginHost } from "./plugin.ts";
import { onAbort } from "../../base/time/abort-signals.ts";
import type { Cancel } from "../../base/time/clock.ts";
import { bootMember, type BootParts, DiskRelay } from "../../engine/member/boot.ts";

/**
 * The connection limit of a member that shares an application's thread. It is enough for peers, probes and
 * administrators, and leaves the other file descriptors to the application.
 */
const MAX_GUEST_CONNECTIONS = 256;

export interface RunningMember<S> {
  readonly url: string;
  readonly service: S;
  /** Resolves once the member must stop and start again: its data is marked for deletion, or its disk has failed. */
  readonly restart: Promise<RestartCause>;
  /** Hands leadership over, answers open requests, and closes all sockets and files. */
  stop(): Promise<void>;
  /** How long `stop` may take at the measured speed of disks and links, in milliseconds. */
  stopTimeoutMs(): number;
}

/**
 * Starts one member: opens its directory, listens, and joins its cluster if it was bootstrapped. Throws `SynodError`. A
 * member with a fenced directory starts too: it refuses all requests, but its status gives the reason.
 *
 * `createService` makes a `MemberService`, or a subclass that adds the calls of `machine`.
 */
export async function startMember<S extends MemberService>(
  options: MemberOptions,
  machine: StateMachine<ReplicatedState>,
  createService: (parts: ServiceParts) => S,
  plugin?: Plugin<S>,
): Promise<RunningMember<S>> {
  const output = new LogOutput(options.logOutput);
  const log = pino({ name: "synod", level: options.logLevel ?? "info", base: { memberName: options.name } }, output);
  const { signal } = options;
  if (signal) onAbort(signal, () => typeof signal.reason === "string" && log.info(`received ${signal.reason}`));
  const settings = await readSettings(options);
  for (const source of [options, plugin, settings]) for (const warning of source?.warnings ?? []) log.warn(warning);
  await tryPorts([settings.address, ...settings.moreAddresses, ...(plugin?.addresses ?? [])], options.data);
  const limits = new LimitReports(log, () => systemClock.nowMs(), options.sharesThread);
  const pinned = new PinnedDirectory(new NodeFileSystem(() => limits.report("files")), options.data);
  const fileSystem = options.fileSystem ?? pinned;
  const names = new NameLookup();
  let directory: Directory | undefined;
  const isEmpty = (): boolean => directory !== undefined && !("fence" in directory) && directory.bootstrap === null;
  // All HTTP calls to other members must use this `fetch`, which protects them in the same way as the links.
  const fetch = fetchForPeers(settings, plugin?.peerTls ?? null, names, isEmpty);
  const disk = new DiskRelay();
  const parts = { options, machine, plugin, settings, output, log, limits, pinned, fileSystem, names, fetch, disk };
  return limits.within(async () => {
    try {
      await requireOwnDirectory(pinned, options);
      await plugin?.beforeDirectoryOpens(parts);
      directory = await openDirectory(options, machine, fileSystem, disk, log);
      await plugin?.afterDirectoryOpens(parts, isEmpty());
      await settings.security.remember(
        await SavedDocument.load(fileSystem, join(options.data, SECURED_FILE), readSecured),
      );
      const note = "fence" in directory ? null : await loadNote(fileSystem, options.data, directory);
      const mismatchWindow = new MismatchWindow(fileSystem, options.data);
      if (!("fence" in directory)) await mismatchWindow.load();
      return await new MemberProcess({ ...parts, directory, note, mismatchWindow }, createService).start();
    } catch (error) {
      await Promise.resolve(directory?.close()).finally(() => pinned.close());
      throw error;
    }
  });
}

interface ProcessParts<S> extends DirectoryParts {
  readonly options: MemberOptions;
  readonly machine: StateMachine<ReplicatedState>;
  readonly plugin: Plugin<S> | undefined;
  readonly output: LogOutput;
  readonly limits: LimitReports;
  readonly names: NameLookup;
  readonly pinned: PinnedDirectory;
  readonly directory: Directory;
  readonly note: RestoreNote | null;
  readonly mismatchWindow: MismatchWindow;
  readonly disk: DiskRelay;
}

/**
 * The parts of one member's process. `start` shows the order in which they start, and `shutDown` in which they stop.
 */
class MemberProcess<S extends MemberService> {
  readonly #parts: ProcessParts<S>;
  readonly #log: Logger;
  readonly #codec: PeerCodec;
  readonly #searchDomains = readSearchDomains();
  readonly #addresses: PeerAddresses;
  readonly #cpu = new CpuThrottling();
  readonly #restart = Promise.withResolvers<RestartCause>();
  readonly #service: S;
  readonly #access: Gate;
  readonly #accounting: MemoryAccounting;
  readonly #api: Api;
  readonly #plugin: AttachedPlugin | undefined;
  readonly #joining = new AbortController();
  readonly #start: MemberStart;
  /** The transport to the peers. Until the member is bootstrapped, it is null or only listens for former peers. */
  #transport: Transport | null = null;
  readonly #monitors: Cancel[] = [];
  #stopCollecting: () => void = () => {};
  #stopping: Promise<void> | null = null;

  constructor(parts: ProcessParts<S>, createService: (parts: ServiceParts) => S) {
    this.#parts = parts;
    this.#log = parts.log;
    this.#codec = codecUpTo(parts.machine, parts.options.holdStateVersion, parts.directory.stateVersion);
    const relocation = new Relocation(this.#searchDomains);
    this.#addresses = new PeerAddresses(parts.options.peersFile, (address) =>
      relocation.correct(address, this.#ownAddress()),
    );
    this.#accounting = new MemoryAccounting(parts.settings.memory.clientsBytes, () => parts.limits.report("memory"));
    this.#service = createService(this.#serviceParts());
    parts.limits.attach(this.#service.memberMetrics);
    this.#access = new Gate({
      service: this.#service,
      keys: parts.settings.keys,
      files: parts.settings.security,
      servesRemote: parts.options.withoutKey,
      nowMs: Date.now,
      log: this.#log,
      metrics: this.#service.memberMetrics.access,
    });
    this.#plugin = parts.plugin?.attach(this.#pluginHost());
    this.#api = this.#createApi();
    this.#start = createStart(this.#joinParts());
    void parts.pinned.lost.then(({ message }) => this.#start.fence({ kind: "disk", reason: message }));
  }

  async start(): Promise<RunningMember<S>> {
    const { directory, settings, options } = this.#parts;
    // The memory checks begin before the WAL is replayed, because the replay makes garbage too.
    if (options.sharesThread !== true) this.#stopCollecting = collectUnderPressure(settings.memory.processBytes);
    let url: string;
    try {
      url = await this.#listen(settings.address);
      for (const address of settings.moreAddresses) await this.#listen(address);
      this.#listenForFormerPeers();
      await this.#plugin?.listen();
      await this.#beginUnlessFenced();
    } catch (error) {
      // Refuse bootstrap requests first. A port may be open already, so one could create the member during this
      // cleanup.
      await this.#service.endBootstraps();
      await this.#service.member?.stop();
      this.#stopCollecting();
      await this.#plugin?.close();
      await this.#transport?.close();
      await this.#api.close();
      this.#service.close();
      throw error;
    }
    this.#log.info(
      { url, memberId: directory.identity.id, cluster: directory.bootstrap?.cluster ?? null },
      "listening",
    );
    this.#startMonitors();
    void this.#start.run();
    this.#plugin?.started();
    return {
      url,
      service: this.#service,
      restart: this.#restart.promise,
      stop: () => (this.#stopping ??= this.#stop()),
      stopTimeoutMs: () => (this.#service.member === null ? WAITS.stop.leastMs : shutdownMs(this.#service.member)),
    };
  }

  #startMonitors(): void {
    const { settings, pinned, mismatchWindow, options, limits, log } = this.#parts;
    limits.start();
    this.#monitors.push(
      followKeys(settings.keys, options.keyDir, log, () => this.#transport?.peersUseCurrentKeys ?? true),
      followAccess(this.#access, log, this.#service),
      systemClock.every(SAMPLE_MS, () => void this.#cpu.sample()),
      monitorDirectory(pinned),
    );
    if (mismatchWindow.isRenewed) this.#monitors.push(mismatchWindow.monitor(systemClock, this.#service));
    if (settings.peers !== null) this.#monitors.push(monitorList(this.#service, log, options.onVoteLost));
  }

  /** Opens a port of the member's API, and returns its URL. */
  async #listen(address: ListenAddress): Promise<string> {
    const secure = this.#parts.plugin?.peerTls ? "s" : "";
    return `${"path" in address ? "unix" : "http"}${secure}://${nameOf(await this.#api.listen(address))}`;
  }

  #listenForFormerPeers(): void {
    const { directory, settings, mismatchWindow } = this.#parts;
    if (
      settings.peers === null ||
      (directory.bootstrap !== null && !mismatchWindow.isRenewed) ||
      this.#transport !== null
    )
      return;
    this.#transport = createListener(directory.identity, settings.keys, (frame) => this.#onCall(frame));
    this.#transport.start();
    void this.#start.listen();
  }

  #onCall({ hello, dialled, route }: HelloFrame): void {
    if (dialled === null) return;
    this.#start.called({ cluster: hello.cluster, name: hello.memberName, dialled, ...route });
  }

  #joinParts(): JoinParts {
    const options = { data: this.#parts.options.data, ...this.#parts.plugin?.bootstrap };
    return {
      ...this.#parts,
      options,
      service: this.#service,
      signal: this.#joining.signal,
      reportFence: (fence) => this.#reportFence(fence),
    };
  }

  /** This member's address in the configuration; null if it is not a member. */
  #ownAddress(): string | null {
    const { id } = this.#parts.directory.identity;
    return allMembers(this.#service.configuration).find((member) => member.id === id)?.address ?? null;
  }

  #stop(): Promise<void> {
    const stopBackground = (): void => {
      this.#joining.abort();
      for (const stop of this.#monitors) stop();
    };
    const running = { service: this.#service, api: this.#api, plugin: this.#plugin, transport: () => this.#transport };
    return shutDown({ ...this.#parts, ...running, stopBackground, stopCollecting: this.#stopCollecting });
  }

  #serviceParts(): ServiceParts {
    const { directory, settings, fileSystem, options, fetch, limits } = this.#parts;
    return {
      machine: this.#parts.machine,
      storage: directory,
      files: { fileSystem, directory: options.data },
      version: VERSION,
      newestStateVersion: this.#codec.newest,
      keys: settings.keys,
      security: () => this.#access.status(this.#plugin?.problems),
      accessRules: () => settings.security.rulesForBackups,
      cpu: this.#cpu,
      accounting: this.#accounting,
      fetch,
      limits,
      pluginStatus: () => this.#plugin?.status,
      joining: () => this.#start.status(),
      begin: (bootstrap) => this.#beginMember(bootstrap),
      askMembers: async (peer) => fetchMembers(fetch, await this.#addresses.find(peer)),
      movePeer: (peer, address) => {
        if (this.#addresses.move(peer, address)) this.#transport?.redial(peer.id);
      },
      reset: () => this.#deleteData(),
    };
  }

  #hostNames(): HostNames {
    return new HostNames({
      allowed: [hostname(), ...(this.#parts.options.allowHost ?? [])],
      searchDomains: this.#searchDomains,
      members: () => allMembers(this.#service.configuration),
    });
  }

  /** The connection limit of one port. With a plugin's port, such as etcd's, each gets half of the file descriptors. */
  #maxConnections(): number {
    const { options, plugin } = this.#parts;
    const files = openFilesLimit();
    const limit = connectionLimit(plugin?.addresses.length ? Math.floor(files / 2) : files);
    return options.sharesThread === true ? Math.min(limit, MAX_GUEST_CONNECTIONS) : limit;
  }

  #pluginHost(): PluginHost<S> {
    return {
      ...this.#parts,
      service: this.#service,
      gate: this.#access,
      accounting: this.#accounting,
      maxConnections: this.#maxConnections(),
      signal: this.#joining.signal,
      ownAddress: () => this.#ownAddress(),
      lookedForCluster: () => this.#start.lookForCluster(),
      expectsCluster: () => this.#start.expectsCluster,
    };
  }

  #createApi(): Api {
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
      // Allow any `Host` before the bootstrap: there is no data to protect, and the member does not know its names yet.
      allowsHost: (header) => this.#service.identity().cluster === null || names.allows(header),
      accounting: this.#accounting,
      maxConnections: this.#maxConnections(),
      onLimit: () => this.#parts.limits.report("connections"),
      onFault: (error, request) => this.#log.error({ err: error, ...request }, "a request failed unexpectedly"),
      ...this.#plugin?.portOptions,
    });
  }

  /**
   * Corruption of a snapshot may only be found when the snapshot is restored. That fences the member, just like
   * corruption found when the directory is opened.
   */
  async #beginUnlessFenced(): Promise<void> {
    const { directory } = this.#parts;
    if ("fence" in directory) return this.#reportFence(directory.fence);
    try {
      await this.#start.begin();
    } catch (error) {
      const fence = fenceOf(error);
      if (fence === null) throw error;
      this.#reportFence(fence);
    }
  }

  /** Restores the state, creates the member, and connects it to its disk and its peers. */
  async #beginMember(bootstrap: BootstrapRecord): Promise<{ member: Member; links(): LinkStatus[] }> {
    const { directory: storage, disk, settings, options } = this.#parts;
    assert(!("fence" in storage), "a member never runs on a fenced directory");
    const parts: BootParts<Member> = {
      storage,
      bootstrap,
      machine: this.#parts.machine,
      signal: options.signal,
      relay: disk,
      syncObserver: syncObserver(this.#service, this.#log),
      disk: this.#service.disk,
      links: {
        send: (to, message, priority, decoded) => {
          if (decoded.type === "paxos") this.#service.memberMetrics.messageSent(decoded.message.type);
          return this.#transport?.send(to, message, priority) ?? false;
        },
        flush: () => this.#transport?.flush(),
        queuedBytes: (peer) => this.#transport?.queuedBytes(peer) ?? 0,
        setPeers: (peers) => this.#transport?.setPeers(peers),
        drop: (peer, reason) => this.#transport?.drop(peer, reason),
        probe: (peer) => this.#transport?.probe(peer),
      },
      clock: systemClock,
      nonceSeed: drawNonceSeed(),
      codec: this.#codec,
      observer: {
        ...memberObserver(this.#service, this.#log),
        diverged: (error, staysOut) => {
          this.#log.error(`${error.code}: ${error.message}`);
          options.onDiverged?.(error, staysOut);
        },
        fenced: (fence, mayPass) => {
          this.#reportFence(fence, mayPass);
          if (fence.kind !== "disk") void this.#transport?.close();
        },
      },
      timings: settings.timings,
      ...(options.limits === undefined ? {} : { limits: options.limits }),
      memory: settings.memory,
      ...(options.snapshotBytes === undefined ? {} : { snapshotBytes: options.snapshotBytes }),
    };
    const member = await bootMember(parts, (all) => this.#service.createMember(all));
    const transport = createTransport({
      storage,
      bootstrap,
      member,
      machine: this.#parts.machine.name,
      codec: this.#codec,
      log: this.#log,
      gate: this.#access,
      keys: settings.keys,
      tls: this.#parts.plugin?.peerTls ?? null,
      unixPeers: settings.unixPeers,
      names: this.#parts.names,
      addresses: this.#addresses,
      ownAddress: () => this.#ownAddress(),
      onCall: (frame) => this.#onCall(frame),
    });
    void this.#transport?.close();
    this.#transport = transport;
    transport.start();
    return { member, links: () => transport.links() };
  }

  /** Reports that the member no longer votes, and saves a permanent fence in the data directory. */
  #reportFence(fence: Fence, mayPass = false): void {
    const { fileSystem, options } = this.#parts;
    this.#log.error({ fence: fence.kind }, `SYNOD_ERR_FENCED: this member no longer votes: ${fence.reason}`);
    this.#service.noteFence(fence);
    if (mayPass) return void this.#restartInPlace();
    options.onVoteLost?.(new SynodError("SYNOD_ERR_FENCED", `This member no longer votes: ${fence.reason}`));
    if (fence.kind === "disk") return;
    saveFence(fileSystem, options.data, fence).catch((error: unknown) =>
      this.#log.error({ err: error }, "the fence could not be saved in the data directory"),
    );
  }

  /**
   * Asks for a restart after a disk failure, unless the data directory is gone. The failed disk may have been
   * unmounted, and a restart on the empty mount point could bootstrap an empty cluster.
   */
  async #restartInPlace(): Promise<void> {
    const lost = await this.#parts.pinned.check().catch(() => null);
    if (this.#stopping !== null) return;
    if (lost !== null) return this.#reportFence({ kind: "disk", reason: lost.message });
    this.#log.warn("this member stops, because only a new start can tell whether its disk works again");
    this.#restart.resolve("disk");
  }

  async #deleteData(): Promise<void> {
    const { fileSystem, directory, options } = this.#parts;
    await commitReset(fileSystem, options.data);
    this.#log.warn(
      { memberId: directory.identity.id },
      "reset: at the next start the data is deleted and the member gets a new id",
    );
    this.#restart.resolve("reset");
  }
}
