import { addressFlow } from "../../base/fair-shares.ts";
import type { AdmittedClient, Need } from "./access-control.ts";
import type { Service } from "../../api/service.ts";
import type { OwnPermissions, ClientLoad, OpenWatches } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { TaskQueue } from "../../net/scheduler/task-queue.ts";
import { type EtcdLogins, loginRequired } from "./anonymous.ts";
import { AnonymousService } from "./anonymous-service.ts";
import type { AuditEntry, AuditLog } from "./audit-log.ts";
import { type Authority, AuthorizedService } from "./authorized-service.ts";
import type { Denial } from "./authorize.ts";
import type { LoadTable } from "./load-table.ts";
import type { WatchTable } from "./watch-table.ts";
import type { Policy } from "./policy.ts";
import { nameOf, type Principal } from "../../security/access/principal.ts";
import { Permissions } from "./permissions.ts";

/** The state that all clients of one member share. */
export interface ClientHost {
  readonly service: Service;
  readonly audit: AuditLog;
  policy: Policy;
  /** Null in a member without etcd's API, such as an embedded one. */
  logins: EtcdLogins | null;
  /** The clients that have a WebSocket, a watch or a stream open. */
  readonly connected: Set<AuthorizedClient>;
  readonly watches: WatchTable;
  readonly load: LoadTable;
}

const MAX_LOGGED_KEY_BYTES = 128;
/** Ends a revoked client's watches in time slices, as it can have tens of thousands (rule 26, bounded work). */
const REVOCATIONS = new TaskQueue("revocations");

/** A principal, its current permissions, and the open connections that must close when it loses a permission. */
export class AuthorizedClient implements AdmittedClient, Authority {
  readonly principal: Principal;
  readonly service: Service;
  readonly principalName: string | null;
  readonly scope: string | null;
  readonly flow: string;
  revocations = 0;
  readonly #host: ClientHost;
  readonly #address: string | undefined;
  #ends: Set<() => void> | undefined;
  #policy: Policy;
  #permissions: Permissions;
  /** The permissions at the last `review`. */
  #reviewed: Permissions;

  constructor(host: ClientHost, principal: Principal, address: string | undefined) {
    this.principal = principal;
    this.principalName = principal.kind === "anonymous" ? null : nameOf(principal);
    this.scope = "name" in principal ? nameOf(principal) : null;
    this.#host = host;
    this.#address = address;
    this.flow = this.principalName ?? addressFlow(address);
    this.#policy = host.policy;
    this.#permissions = host.policy.permissionsOf(principal);
    this.#reviewed = this.#permissions;
    const service = "onOwnPort" in principal ? new AnonymousService(host.service, this) : host.service;
    this.service = new AuthorizedService(service, this);
  }

  get permissions(): Permissions {
    if (this.#policy !== this.#host.policy) {
      this.#policy = this.#host.policy;
      this.#permissions = this.#policy.permissionsOf(this.principal);
    }
    return this.logins?.areRequired === true ? Permissions.NONE : this.#permissions;
  }

  get logins(): EtcdLogins | null {
    const { policy, logins } = this.#host;
    return policy.clients === "Open" && "onOwnPort" in this.principal ? logins : null;
  }

  require(need: Need, action: string): void {
    const { permissions } = this;
    if (need === "client") {
      if (permissions.isEmpty) throw this.deny({ action });
    } else if (need === "archiver" && permissions.backup) {
      this.#host.audit.recurring(this.#entry(action));
    } else if (need === "clusterKey" ? permissions.administer : permissions.backup) {
      this.record(action);
    } else if (need !== "clusterKey" && this.scope !== null) {
      throw this.deny({ action });
    } else {
      this.#host.audit.refused("forbidden", this.#entry(action));
      throw new SynodError("SYNOD_ERR_UNTRUSTED");
    }
  }

  get author(): string {
    return nameOf(this.principal);
  }

  get counters(): ReturnType<LoadTable["of"]> {
    return this.#host.load.of(this.flow);
  }

  load(): readonly ClientLoad[] {
    if (!this.permissions.read.isAll) throw this.deny({ action: "see the load of other clients" });
    return this.#host.load.all();
  }

  openWatches(): OpenWatches {
    return this.watches.list(this.permissions.read.isAll ? undefined : this.flow);
  }

  ownPermissions(): OwnPermissions {
    return {
      principal: this.principalName,
      read: this.permissions.read.prefixes,
      write: this.permissions.write.prefixes,
      quotas: this.#policy.quotasOf(this.permissions.read.isAll ? null : this.principal),
    };
  }

  get watches(): WatchTable {
    return this.#host.watches;
  }

  record(action: string): void {
    this.#host.audit.privileged(this.#entry(action));
  }

  deny({ action, key }: Denial): SynodError {
    const shown = key === undefined ? null : Buffer.from(key.subarray(0, MAX_LOGGED_KEY_BYTES)).toString();
    const entry = this.#entry(shown === null ? action : `${action} ${JSON.stringify(shown)}`);
    const needsLogin = this.logins?.areRequired === true;
    this.#host.audit.refused(needsLogin ? "unauthenticated" : "forbidden", entry);
    if (needsLogin) return loginRequired();
    return new SynodError(
      "SYNOD_ERR_FORBIDDEN",
      `${entry.who} may not ${entry.what}. Nothing was changed. Check the cluster's access rules.`,
    );
  }

  onRevoked(end: () => void): () => void {
    const ends = (this.#ends ??= new Set());
    if (ends.size === 0) this.#reviewed = this.permissions;
    ends.add(end);
    this.#host.connected.add(this);
    return () => {
      ends.delete(end);
      if (ends.size === 0 && ends === this.#ends) this.#host.connected.delete(this);
    };
  }

  /**
   * Closes the client's open connections if it has lost a permission, or its token or key is no longer valid.
   */
  review(nowMs: number): void {
    const { principal } = this;
    const isExpired = "expiresMs" in principal && principal.expiresMs <= nowMs;
    this.#policy = this.#host.policy;
    this.#permissions = isExpired ? Permissions.NONE : this.#policy.permissionsOf(principal);
    const isIntact = !this.permissions.isEmpty && this.#permissions.keeps(this.#reviewed);
    this.#reviewed = this.#permissions;
    if (!isIntact) this.revoke();
  }

  /** Closes the client's open connections. */
  revoke(): void {
    this.#host.connected.delete(this);
    this.revocations += 1;
    const ends = this.#ends ?? [];
    this.#ends = undefined;
    // Close all that the client has open. `ends` can shrink meanwhile, because closing a WebSocket closes its watches.
    REVOCATIONS.each(ends, (end) => end());
  }

  #entry(what: string): AuditEntry {
    return { who: nameOf(this.principal), address: this.#address, what };
  }
}
