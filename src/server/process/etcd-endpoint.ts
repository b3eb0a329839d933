import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Logger } from "pino";
import type { Gate } from "../gate/gate.ts";
import type { Service } from "../../api/service.ts";
import { parseHostPort, parseListen } from "../../base/system/host-port.ts";
import type { Status } from "../../api/types.ts";
import type { EtcdHost } from "../etcd/etcd-member.ts";
import { commonNameOf } from "../etcd/port/common-name.ts";
import { EtcdPort, type EtcdPortOptions } from "../etcd/port/etcd-port.ts";
import { type PortTls, readTlsFiles } from "../etcd/port/tls-files.ts";
import { allMembers, type MemberInfo } from "../../paxos/configuration.ts";
import type { MemoryPlan } from "../../member/memory/memory-plan.ts";
import type { MemberService } from "../service/member-service.ts";
import { PeerUrls } from "./peer-urls.ts";
import { reloadFiles } from "../../base/system/file-reloader.ts";

/** The interval that kubeadm configures. etcd's own default is ten minutes. */
const DEFAULT_PROGRESS_MS = 5_000;

export interface EtcdOptions {
  /** host:port on which to serve etcd's API. Without it, the member does not serve that API. */
  readonly etcdListen?: string;
  /** The URL at which clients reach that port. Default: the host of the member's address, with that port. */
  readonly etcdAdvertise?: string;
  readonly etcdCertFile?: string;
  readonly etcdKeyFile?: string;
  /** Clients need a certificate from a CA in this file. */
  readonly etcdTrustedCaFile?: string;
  /** How often idle watches get a progress notification, in milliseconds. */
  readonly etcdProgressMs?: number;
}

export interface EtcdParts extends Pick<EtcdPortOptions, "ledger" | "maxConnections" | "onLimit"> {
  readonly service: MemberService;
  readonly gate: Gate;
  readonly memory: MemoryPlan;
  readonly electionTimeoutMs: number;
  readonly log: Logger;
  ownAddress(): string | null;
  /** Null if the peer does not respond. */
  askStatus(peer: MemberInfo): Promise<Status | null>;
}

/** Connects the etcd port to the member of this process. Only members that serve the port load this module. */
export class EtcdEndpoint {
  readonly #options: EtcdOptions;
  readonly #parts: EtcdParts;
  readonly #port: EtcdPort;
  readonly #peerUrls: PeerUrls;
  /** The last valid contents of the port's own TLS files. */
  #ownTls: PortTls | null = null;
  #stopReloading = (): void => {};
  #portNumber: number | null = null;

  constructor(options: EtcdOptions, parts: EtcdParts) {
    this.#options = options;
    this.#parts = parts;
    this.#port = new EtcdPort(this.#host(), {
      ...parts,
      tls: () => this.#tls(),
      serviceFor: (socket) => this.#serviceFor(socket),
    });
    const { service } = parts;
    this.#peerUrls = new PeerUrls({
      peers: () => allMembers(service.configuration).filter(({ id }) => id !== service.identity().id),
      askStatus: (peer) => parts.askStatus(peer),
    });
  }

  /** Throws `SYNOD_ERR_BAD_REQUEST` if the files or the address cannot be used. */
  async listen(address: string): Promise<void> {
    const { etcdCertFile: cert, etcdKeyFile: key, etcdTrustedCaFile: ca } = this.#options;
    if (cert !== undefined && key !== undefined) {
      const load = async (): Promise<PortTls> => (this.#ownTls = await readTlsFiles({ cert, key, ca }, this.#ownTls));
      await load();
      this.#stopReloading = reloadFiles(load, ({ message }) => this.#parts.log.warn(message));
    }
    this.#portNumber = await this.#port.listen(parseListen(address));
  }

  /** Where clients reach the port. Null until the member knows its own address. */
  get url(): string | null {
    if (this.#options.etcdAdvertise !== undefined) return this.#options.etcdAdvertise;
    const host = parseHostPort(this.#parts.ownAddress() ?? "")?.host;
    if (host === undefined || this.#portNumber === null) return null;
    return `${this.#tls() === null ? "http" : "https"}://${host.includes(":") ? `[${host}]` : host}:${this.#portNumber}`;
  }

  drain(): void {
    this.#port.drain();
  }

  close(): Promise<void> {
    this.#stopReloading();
    this.#peerUrls.close();
    return this.#port.close();
  }

  #tls(): PortTls | "closed" | null {
    const own = this.#ownTls;
    if (own?.ca !== undefined) return own;
    // A certificate of the port's own must not turn off the client certificates that the key folder asks for.
    const { tls: shared, ca, lacksTls } = this.#parts.gate.files;
    if (lacksTls) return "closed";
    const tls = own ?? shared;
    return tls === null ? null : { ...tls, ca: ca ?? undefined };
  }

  #serviceFor(socket: Socket): Service {
    const { gate } = this.#parts;
    const name = commonNameOf(socket);
    return (name === null ? gate.forAnonymous({ encrypted: socket instanceof TLSSocket }) : gate.forCommonName(name))
      .service;
  }

  #host(): EtcdHost {
    const { service, memory, electionTimeoutMs, log } = this.#parts;
    const { etcdProgressMs: progressMs = DEFAULT_PROGRESS_MS } = this.#options;
    return {
      service,
      revision: () => service.member?.state.revision ?? 0,
      replaying: () => service.replaying,
      compactRevision: () => service.member?.state.compactRevision ?? 0,
      auth: () => service.member?.state,
      memory: () => service.member?.memory.own ?? { usedBytes: 0, quotaBytes: memory.quotaBytes },
      clientUrl: async (member) => (member.id === service.identity().id ? this.url : this.#peerUrls.get(member.id)),
      onFault: (error, method) => log.error({ err: error, method }, "an etcd request failed unexpectedly"),
      progressMs,
      electionMs: () => service.member?.electionMs ?? 2 * electionTimeoutMs,
    };
  }
}
