import type { ApiOptions } from "../../server/http/server.ts";
import { MemberAttributes } from "../members/attributes.ts";
import { AttributesReconciler } from "./attributes-reconciler.ts";
import { followPeerPort, peerPortOptions } from "./peer-port.ts";
import type { EtcdEndpoint } from "./etcd-endpoint.ts";
import { keepEtcdOut, refuseEtcdData, refuseDirectoryAboveData } from "./etcd-data.ts";
import type { JoinWording } from "../../engine/bootstrap/joiner.ts";
import { ownEntry } from "../../engine/bootstrap/peer-list.ts";
import { recoverOnce, rememberFlag } from "./recover-once.ts";
import type { StoreService } from "../../server/service/store-service.ts";
import type { MemberOptions } from "../../server/process/node-options.ts";
import type { AttachedPlugin, Plugin, PluginHost } from "../../server/process/plugin.ts";
import { RequiredLogins } from "../users/required-logins.ts";
import { type AppliedPassword, loadAppliedPassword } from "../users/root-password.ts";
import { listenersOf } from "../port/listeners.ts";
import { type EtcdPluginOptions, type EtcdSettings, readEtcdSettings } from "./settings.ts";
import { saveSocketDirectory } from "./socket-directory.ts";
import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";

const JOIN_WORDING: JoinWording = {
  join: "To join a cluster, it needs `etcdctl member add` with its peer URL, and --initial-cluster-state=existing. If it has lost its data, run `etcdctl member remove` first.",
  rejoin: "To rejoin instead, run `etcdctl member remove` and `etcdctl member add` for this member.",
  token: "--initial-cluster-token",
};

type Options = MemberOptions & EtcdPluginOptions;

export interface EtcdPlugin extends Plugin<StoreService> {
  /** With `asEtcd`: resolves once the member's removal is done. The process should then exit. */
  readonly removed: Promise<void>;
}

/**
 * Creates the plugin that adds etcd's API to a member. `startNode` adds it even without an etcd port, because any
 * leader must maintain the member attributes, such as client URLs. The code of the etcd port is loaded only if the
 * member serves that port. Throws `SYNOD_ERR_BAD_REQUEST` or `SYNOD_ERR_ETCD_DATA`.
 */
export async function etcdPlugin(options: Options): Promise<EtcdPlugin> {
  const { asEtcd = false, unixPeers = false, name, data, forceNewCluster, clusterToken, ignoredPeers } = options;
  refuseEtcdData(options);
  refuseDirectoryAboveData(data, "--data");
  const etcdSettings = await readEtcdSettings(options);
  const { peerTls, logins, warnings } = etcdSettings;
  let appliedPassword: AppliedPassword;
  const removed = Promise.withResolvers<void>();
  return {
    removed: removed.promise,
    warnings,
    addresses: listenersOf(options).map(({ address }) => address),
    bootstrap: { onlyBootstraps: asEtcd, clusterToken, ignoredPeers, wording: JOIN_WORDING },
    peerTls,
    async beforeDirectoryOpens({ settings, ...parts }) {
      if (forceNewCluster === undefined) return;
      await recoverOnce(forceNewCluster, { ...parts, directory: data, self: ownEntry(settings.peers ?? [], name) });
    },
    async afterDirectoryOpens({ fileSystem, log }, isEmpty) {
      appliedPassword = await loadAppliedPassword(fileSystem, data, isEmpty && logins.rootPassword !== null);
      if (unixPeers) await saveSocketDirectory(fileSystem, data);
      if (!asEtcd) return;
      // Only warn if the file cannot be written, because a member must start on a full disk too.
      await keepEtcdOut(fileSystem, data).catch((error: unknown) =>
        log.warn({ err: error }, "cannot write the file that keeps etcd out of this directory"),
      );
      await rememberFlag(fileSystem, data, forceNewCluster !== undefined);
    },
    attach: (host) => new AttachedEtcd(options, etcdSettings, { ...host, appliedPassword }, removed.resolve),
  };
}

type Host = PluginHost<StoreService> & { readonly appliedPassword: AppliedPassword };

class AttachedEtcd implements AttachedPlugin {
  readonly portOptions: Partial<ApiOptions>;
  readonly #options: Options;
  readonly #settings: EtcdSettings;
  readonly #host: Host;
  readonly #attributes: MemberAttributes;
  readonly #reconciler: AttributesReconciler;
  #endpoint: EtcdEndpoint | null = null;

  constructor(options: Options, settings: EtcdSettings, host: Host, onRemoved: () => void) {
    const { asEtcd = false, peerUrls = [] } = options;
    this.#options = options;
    this.#settings = settings;
    this.#host = host;
    host.gate.followLogins(new RequiredLogins(host.service, settings.logins.rootPassword !== null));
    this.portOptions = asEtcd ? peerPortOptions(settings.peerTls, host.names, host.gate) : {};
    this.#attributes = new MemberAttributes(host.service, peerUrls);
    const clientUrls = (): string[] => this.#endpoint?.urls ?? [];
    this.#reconciler = new AttributesReconciler({
      ...host,
      attributes: this.#attributes,
      asEtcd,
      peerUrls,
      clientUrls,
      onRemoved,
    });
  }

  get status(): AttachedPlugin["status"] {
    const etcd = this.#endpoint?.urls.join();
    return etcd ? { etcd } : {};
  }

  get problems(): readonly string[] {
    return this.#endpoint?.problems ?? [];
  }

  async listen(): Promise<void> {
    const host = this.#host;
    const { asEtcd = false, etcdListen, data } = this.#options;
    if (etcdListen === undefined) return;
    const { EtcdEndpoint } = await import("./etcd-endpoint.ts");
    // Keep the etcd port closed until the member has looked for its cluster, because etcd's clients wait for a closed
    // port to open, but do not retry a refused write.
    await host.lookedForCluster();
    this.#endpoint = new EtcdEndpoint(this.#options, {
      ...host,
      logins: this.#settings.logins,
      attributes: this.#attributes,
      memberRules: asEtcd ? this.#options : null,
      joining: () => host.expectsCluster() && this.#reconciler.isJoining,
    });
    await this.#endpoint.listen(data);
  }

  started(): void {
    const { service, log, signal } = this.#host;
    this.#reconciler.start();
    this.#endpoint?.started();
    if (this.#options.asEtcd !== true) return;
    const checksClients = (): boolean =>
      this.#options.etcdTrustedCaFile !== undefined || service.member?.state.users.enabled === true;
    signal.addEventListener("abort", followPeerPort(this.#settings.peerTls, checksClients, log));
    void this.#reconciler.published.then(() => announceReady(service, this.#endpoint, log, signal));
  }

  drain(): void {
    this.#endpoint?.drain();
  }

  async close(): Promise<void> {
    await this.#endpoint?.close();
  }
}

/** How often `announceReady` polls. A poll is cheap, because it reads only this member's own state. */
const CHECK_MS = 20;

/** Logs etcd's "ready to serve client requests" once the member can serve. Scripts and test containers wait for it. */
async function announceReady(
  service: StoreService,
  port: { readonly isLocked: boolean } | null,
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  // Announce a learner too, although it is never ready, because scripts wait for that log line to promote it.
  const serves = (): boolean =>
    port?.isLocked !== true && (service.health().ready || service.status().role === "learner");
  while (!signal.aborted && !serves()) await pause(CHECK_MS);
  if (!signal.aborted) log.info("ready to serve client requests");
}
