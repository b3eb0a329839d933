import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Service } from "../../api/service.ts";
import { parseHostPort } from "../../net/host-port.ts";
import { type EtcdHost, EtcdMember } from "../etcd-member.ts";
import { requestLimits, type RequestOptions } from "../request-limits.ts";
import { commonNameOf } from "../port/common-name.ts";
import { EtcdPort } from "../port/etcd-port.ts";
import type { GatewayOptions } from "../port/json-gateway.ts";
import { type Listener, listenersOf, splitList } from "../port/listeners.ts";
import { nameOf } from "../../net/listen.ts";
import { tlsPolicy } from "../../security/certificates/tls-policy.ts";
import { DEFAULT_PROGRESS_MS } from "../defaults.ts";
import { EtcdTls, type EtcdTlsOptions } from "./etcd-tls.ts";
import { ONLY_LOCAL } from "../../server/gate/anonymous.ts";
import type { StoreService } from "../../server/service/store-service.ts";
import type { PluginHost } from "../../server/process/plugin.ts";
import { remoteAddressOf } from "../../net/tcp-socket.ts";

export interface EtcdOptions extends RequestOptions, GatewayOptions, EtcdTlsOptions {
  /** The URLs for clients, separated by commas. Default: the listeners, with the host of the member's address. */
  readonly etcdAdvertise?: string;
  /** Lowers the limit for open streams on one connection. */
  readonly etcdMaxStreams?: number;
  /** How often idle watches get a progress notification, in milliseconds. */
  readonly etcdProgressMs?: number;
  /** A write that takes keys and history beyond this size raises the alarm `NOSPACE`. */
  readonly etcdQuotaBytes?: number;
  /** The shortest TTL of a lease, in seconds. */
  readonly etcdMinLeaseTtl?: number;
}

export interface EtcdParts
  extends
    PluginHost<StoreService>,
    Pick<EtcdHost, "attributes" | "memberRules" | "joining" | "logins" | "appliedPassword"> {}

/** Connects the etcd port to the member of this process. Only members that serve the port load this module. */
export class EtcdEndpoint {
  readonly #options: EtcdOptions;
  readonly #parts: EtcdParts;
  readonly #member: EtcdMember;
  readonly #port: EtcdPort;
  readonly #tls: EtcdTls;
  /** The open listeners that serve gRPC. */
  readonly #listening: Listener[] = [];

  constructor(options: EtcdOptions, parts: EtcdParts) {
    this.#options = options;
    this.#parts = parts;
    this.#tls = new EtcdTls(parts.gate.files);
    this.#member = new EtcdMember(this.#host());
    this.#port = new EtcdPort(this.#member, {
      accounting: parts.accounting,
      maxConnections: parts.maxConnections,
      onLimit: () => parts.limits.report("connections"),
      tls: (listener) => this.#tls.of(listener),
      gateway: options,
      maxStreams: options.etcdMaxStreams,
      policy: tlsPolicy(options),
      allowed: { hostnames: splitList(options.etcdAllowedHostnames) },
      usesCommonNames: options.etcdClientCertAuth !== false,
      onRefusal: (socket, reason) => parts.gate.refusedConnection(remoteAddressOf(socket), reason),
      serviceFor: (socket) => this.#serviceFor(socket),
    });
  }

  /** `data` is the member's directory. Throws `SYNOD_ERR_BAD_REQUEST` if a file or an address cannot be used. */
  async listen(data: string): Promise<void> {
    const { fileSystem, log } = this.#parts;
    await this.#tls.load({ ...this.#options, data, fileSystem }, ({ message }) => log.warn(message));
    for (const listener of listenersOf(this.#options)) {
      const address = await this.#port.listen(listener);
      if (listener.serves === "all" || listener.serves === "grpc") this.#listening.push({ ...listener, address });
    }
  }

  /** The URLs for clients. Empty until the member knows its own address. */
  get urls(): string[] {
    if (this.#options.etcdAdvertise !== undefined) return splitList(this.#options.etcdAdvertise);
    const host = parseHostPort(this.#parts.ownAddress() ?? "")?.host;
    if (host === undefined) return [];
    const urls = this.#listening.map((listener) => {
      const { address } = listener;
      const secure = this.#tls.of(listener) === null ? "" : "s";
      return `${"path" in address ? "unix" : "http"}${secure}://${nameOf({ ...address, host })}`;
    });
    return [...new Set(urls)];
  }

  /** Whether the port still waits for its root password. */
  get isLocked(): boolean {
    return this.#member.rootPassword?.isPending === true;
  }

  /** One sentence for each setting that the port cannot use. */
  get problems(): readonly string[] {
    const problem = this.#member.rootPassword?.problem ?? null;
    return problem === null ? [] : [problem];
  }

  /** Call this when the member has replayed its WAL. */
  started(): void {
    this.#member.rootPassword?.started();
  }

  drain(): void {
    this.#port.drain();
  }

  close(): Promise<void> {
    this.#tls.close();
    return this.#port.close();
  }

  #serviceFor(socket: Socket): Service {
    const { gate, logins } = this.#parts;
    const name = commonNameOf(socket);
    if (name === null && logins.rootPassword !== null) return gate.forEtcdUser().service;
    return (name === null ? gate.forAnonymous(socket) : gate.forCommonName(name)).service;
  }

  #host(): EtcdHost {
    const { service, gate, log } = this.#parts;
    const { memory, timings } = this.#parts.settings;
    const { etcdProgressMs: progressMs = DEFAULT_PROGRESS_MS } = this.#options;
    return {
      service,
      revision: () => service.member?.state.revision ?? 0,
      replaying: () => service.replaying,
      compactRevision: () => service.member?.state.compactRevision ?? 0,
      alarms: () => service.member?.state.alarms ?? [],
      storedBytes: () => {
        const { current = 0, uncompacted = 0 } = service.member?.state.bytes ?? {};
        return current + uncompacted;
      },
      quotaBytes: this.#options.etcdQuotaBytes,
      memory: () => service.member?.memory.counted ?? { usedBytes: 0, quotaBytes: memory.quotaBytes },
      clientUrls: () => this.urls,
      attributes: this.#parts.attributes,
      memberRules: this.#parts.memberRules,
      joining: () => this.#parts.joining(),
      onFault: (error, method) => log.error({ err: error, method }, "an etcd request failed unexpectedly"),
      logins: this.#parts.logins,
      appliedPassword: this.#parts.appliedPassword,
      isTooRemote: (call) => gate.isTooRemote(call) && !(call.socket as TLSSocket).authorized,
      refusedRemote: ({ socket }) => gate.refusedConnection(remoteAddressOf(socket), ONLY_LOCAL),
      warn: (message) => log.warn(message),
      progressMs,
      minLeaseTtl: this.#options.etcdMinLeaseTtl,
      limits: requestLimits(this.#options),
      electionMs: () => service.member?.electionMs ?? 2 * timings.electionTimeoutMs,
    };
  }
}
