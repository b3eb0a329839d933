import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { AdmittedClient, AccessControl } from "./access-control.ts";
import type { Service } from "../../api/service.ts";
import { proveKeys, provenKey } from "../../security/cluster-key/call-proof.ts";
import { channelId } from "../../security/cluster-key/channel-id.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import type { CertifiedKey } from "../../security/certificates/pem.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { AuthorizedClient, type ClientHost } from "./authorized-client.ts";
import { type EtcdLogins, ONLY_LOCAL } from "./anonymous.ts";
import { isLocalCaller } from "../../net/local-caller.ts";
import { AuditLog, type AuditOutput } from "./audit-log.ts";
import { LoadTable } from "./load-table.ts";
import { WatchTable } from "./watch-table.ts";
import { Policy } from "./policy.ts";
import { nameOf, type Principal } from "../../security/access/principal.ts";
import type { SecurityFiles } from "../../security/access/tls-and-access-files.ts";
import type { SecurityStatus } from "../../security/access/security-status.ts";
import { remoteAddressOf } from "../../net/tcp-socket.ts";

export interface GateOptions extends AuditOutput {
  readonly service: Service;
  /** Null if the cluster has no key. */
  readonly keys: KeyRing | null;
  readonly files: SecurityFiles;
  /** Without `access.json`, serve anonymous clients on other machines too. */
  readonly servesRemote?: boolean | undefined;
  /** The wall clock, in milliseconds since 1970. */
  readonly nowMs: () => number;
}

const ANONYMOUS: Principal = { kind: "anonymous" };
const ANONYMOUS_ON_OWN_PORT: Principal = { kind: "anonymous", onOwnPort: true };
const MAX_SHARED = 4096;

/**
 * The single entry point to a member. It identifies the client and returns a `Service` with that client's permissions.
 * It refuses with `SYNOD_ERR_TLS_REQUIRED`, `SYNOD_ERR_UNAUTHENTICATED` or `SYNOD_ERR_FORBIDDEN`.
 */
export class Gate implements AccessControl {
  readonly files: SecurityFiles;
  readonly #keys: KeyRing | null;
  readonly #nowMs: () => number;
  readonly #servesRemote: boolean;
  readonly #host: ClientHost;
  /** Maps each connection whose client proved that it holds a cluster key to that key's fingerprint. */
  readonly #proven = new WeakMap<Socket, string>();
  readonly #shared = new Map<string, AdmittedClient>();

  constructor({ service, keys, files, nowMs, servesRemote = false, ...output }: GateOptions) {
    this.files = files;
    this.#keys = keys;
    this.#nowMs = nowMs;
    this.#servesRemote = servesRemote;
    this.#host = {
      service,
      audit: new AuditLog(output),
      policy: this.#loadPolicy(),
      logins: null,
      connected: new Set(),
      watches: new WatchTable(),
      load: new LoadTable(),
    };
    files.onChange(() => {
      if (files.access === this.#host.policy.file) return;
      this.#host.policy = this.#loadPolicy();
      this.#shared.clear();
      // An `access.json` with `Accept` was deleted, so the member is open again. Make its clients reconnect, because
      // only a new request shows whether a client is on this machine.
      if (this.clients === "Open") for (const client of this.#host.connected) client.revoke();
      this.#review();
    });
  }

  followLogins(logins: EtcdLogins): void {
    this.#host.logins = logins;
  }

  get clients(): SecurityStatus["clients"] {
    return this.#host.policy.clients;
  }

  get certificate(): CertifiedKey | null {
    return this.files.tls;
  }

  status(otherProblems: readonly string[] = []): SecurityStatus {
    const files = this.files.status();
    const problems = [...files.problems, ...otherProblems];
    return { clients: this.clients, ...files, problems, lastPlainRequestMs: this.#host.audit.lastPlainMs };
  }

  /** Call this once a second. It ends the connections of clients that have lost their access. */
  tick(): void {
    this.#host.audit.tick();
    this.#review();
    for (const { principal } of this.#host.connected) if (principal.kind === "anonymous") this.#countPlain();
  }

  admit(request: IncomingMessage, runsCluster = false): AdmittedClient | Promise<AdmittedClient> {
    const { socket } = request;
    const { authorization } = request.headers;
    const address = remoteAddressOf(socket);
    const fingerprint = this.#proven.get(socket);
    if (fingerprint !== undefined) return this.#clientOf({ kind: "clusterKey", fingerprint }, address);
    const encrypted = socket instanceof TLSSocket;
    if (!encrypted || authorization === undefined || this.clients === "Open" || this.files.whyClosed !== null) {
      this.#admitAnonymous(encrypted, address);
      // Without a key, peers and administrators are anonymous too, so etcd's authentication must not lock them out.
      const client = this.#clientOf(runsCluster && this.#keys === null ? ANONYMOUS : ANONYMOUS_ON_OWN_PORT, address);
      if (this.isTooRemote(request)) this.#refuse(new SynodError("SYNOD_ERR_UNAUTHENTICATED", ONLY_LOCAL), address);
      return client;
    }
    const principal = this.#authenticate(request, address);
    if (principal instanceof Promise) return principal.then((verified) => this.#clientOf(verified, address));
    return this.#clientOf(principal, address);
  }

  /** Whether an anonymous request is refused only because it comes from another machine. */
  isTooRemote(request: Pick<IncomingMessage, "socket" | "headers">): boolean {
    return this.clients === "Open" && !this.#servesRemote && !isLocalCaller(request);
  }

  /** The client with a client certificate for this name. The API must have verified the certificate. */
  forCommonName(name: string): AdmittedClient {
    return this.#sharedClient({ kind: "commonName", name });
  }

  /** A client that no rule limits. Use it only on an etcd port that requires a login, and checks roles itself. */
  forEtcdUser(): AdmittedClient {
    return this.#sharedClient({ kind: "etcdUser" });
  }

  /** A client without a certificate on the etcd port. That port checks etcd's users, and `isTooRemote`, itself. */
  forAnonymous(socket: Socket): AdmittedClient {
    const address = remoteAddressOf(socket);
    this.#admitAnonymous(socket instanceof TLSSocket, address);
    return this.#sharedClient(ANONYMOUS, address);
  }

  /** The `AdmittedClient` for a principal or address. It is cached, because etcd's API needs it for every request. */
  #sharedClient(principal: Principal, address?: string): AdmittedClient {
    const name = address ?? nameOf(principal);
    const known = this.#shared.get(name);
    if (known !== undefined) return known;
    const client = this.#clientOf(principal, address);
    if (this.#shared.size >= MAX_SHARED) this.#shared.clear();
    this.#shared.set(name, client);
    return client;
  }

  #admitAnonymous(encrypted: boolean, address: string | undefined): void {
    if (this.clients !== "Require") return this.#countPlain();
    const code = encrypted ? "SYNOD_ERR_UNAUTHENTICATED" : "SYNOD_ERR_TLS_REQUIRED";
    this.#refuse(new SynodError(code, this.files.whyClosed ?? undefined), address);
  }

  proveKey(socket: Socket, proof: string): string {
    const channel = channelId(socket);
    if (this.#keys !== null && channel !== null) {
      const fingerprint = provenKey(this.#keys, "caller", channel, proof);
      if (fingerprint !== null) {
        this.#proven.set(socket, fingerprint);
        return proveKeys(this.#keys, "member", channel);
      }
    }
    const refusal = new SynodError("SYNOD_ERR_UNTRUSTED", "The proof matches no key of this member.");
    return this.#refuse(refusal, remoteAddressOf(socket));
  }

  /** Logs and counts a link from somebody who did not prove to be a member. */
  refusedLink(address: string | undefined, reason: string): void {
    this.#host.audit.refused("unauthenticated", { who: "anonymous", address, what: `link refused: ${reason}` });
  }

  /** Logs and counts a client that did not get as far as a request. */
  refusedConnection(address: string | undefined, reason: string): void {
    this.#host.audit.refused("unauthenticated", { who: "anonymous", address, what: `connection refused: ${reason}` });
  }

  hasKey(socket: Socket): boolean {
    return this.#proven.has(socket);
  }

  #authenticate(request: IncomingMessage, address: string | undefined): Principal | Promise<Principal> {
    const refuse = (error: unknown): never => this.#refuse(error, address);
    try {
      const principal = this.#host.policy.authenticator.authenticate(tokenOf(request), address ?? "");
      return principal instanceof Promise ? principal.catch(refuse) : principal;
    } catch (error) {
      return refuse(error);
    }
  }

  #clientOf(principal: Principal, address: string | undefined): AdmittedClient {
    const client = new AuthorizedClient(this.#host, principal, address);
    client.require("client", "use this cluster");
    return client;
  }

  #refuse(error: unknown, address: string | undefined): never {
    if (error instanceof SynodError) {
      const reason = error.code === "SYNOD_ERR_TLS_REQUIRED" ? "plain" : "unauthenticated";
      this.#host.audit.refused(reason, { who: "anonymous", address, what: error.message });
    }
    throw error;
  }

  #countPlain(): void {
    if (this.clients === "Accept") this.#host.audit.servedPlain(this.#nowMs());
  }

  #loadPolicy(): Policy {
    return new Policy(this.files.access, this.#keys, this.#nowMs);
  }

  #review(): void {
    const nowMs = this.#nowMs();
    for (const client of this.#host.connected) client.review(nowMs);
  }
}

/**
 * The bearer token of a request. A repeated `Authorization` header is refused, because Node keeps the first one and a
 * proxy may have checked the other.
 */
function tokenOf({ headersDistinct }: IncomingMessage): string {
  const [header = "", second] = headersDistinct["authorization"] ?? [];
  if (second === undefined && /^bearer /i.test(header)) return header.slice("bearer ".length);
  throw new SynodError("SYNOD_ERR_UNAUTHENTICATED", 'Send exactly one header "Authorization: Bearer TOKEN".');
}
