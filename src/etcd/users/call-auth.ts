import type { Call } from "../../net/grpc/call.ts";
import { type KeyRange, oneKey } from "../../store/key-range.ts";
import type { Query, QueryResult } from "../../store/queries.ts";
import type { StoreState } from "../../store/store-state.ts";
import { ANONYMOUS, type EtcdPrincipal, MAX_NAME_BYTES } from "../../store/etcd-users/etcd-principal.ts";
import { TokenTable } from "../../store/etcd-users/token-table.ts";
import { type UserPermissions, UserTable } from "../../store/etcd-users/user-table.ts";
import { commonNameOf } from "../port/common-name.ts";
import { AuthError, type Reason } from "./auth-error.ts";
import type { Tokens } from "./tokens.ts";

export type AuthState = Pick<StoreState, "users" | "tokens">;

/** The empty users and tokens of a member that has no state yet, and so no data to protect. */
export const NO_USERS: AuthState = { users: new UserTable(), tokens: new TokenTable() };

interface Member {
  readonly auth: AuthState;
  readonly tokens: Tokens;
  readonly rootPassword: { readonly isPending: boolean } | null;
  readonly host: { isTooRemote(call: Call): boolean };
}

/** The user behind one call. Every check uses this member's current state, which can change during a stream. */
export class CallAuth {
  readonly #member: Member;
  readonly #call: Call;
  /** The call's login token. Empty if it has none. */
  readonly token: string;
  /** The principal of the call's token, cached so that a stream stays open after its token expires. */
  #login: EtcdPrincipal | null = null;

  constructor(member: Member, call: Call) {
    this.#member = member;
    this.#call = call;
    this.token = (call.metadata("token") ?? call.metadata("authorization") ?? "").replace(/^Bearer /, "");
  }

  /** The user who makes this call. A login token, even an invalid one, takes precedence over a client certificate. */
  get principal(): EtcdPrincipal {
    return (this.token === "" ? this.#fromCertificate() : this.#fromToken()) ?? ANONYMOUS;
  }

  get hasInvalidToken(): boolean {
    return this.token !== "" && this.#fromToken() === null;
  }

  /** Whether the caller is refused because it is on another machine, and nothing identifies it. */
  get isTooRemote(): boolean {
    return !this.#member.auth.users.enabled && this.#member.host.isTooRemote(this.#call);
  }

  /** The user's permissions, or the reason why the user has none. */
  get permissions(): UserPermissions | Reason {
    if (this.#member.rootPassword?.isPending === true) return "noRootPassword";
    if (this.isTooRemote) return "tooRemote";
    const { users } = this.#member.auth;
    const permissions = users.permissionsOf(users.enabled ? this.principal : ANONYMOUS);
    return typeof permissions === "string" && this.token !== "" ? "invalidToken" : permissions;
  }

  /** Returns the reason to deny a read of `range`, or null if the user may read every possible key in it. */
  checkRange(range: KeyRange): Reason | null {
    const { permissions } = this;
    if (typeof permissions === "string") return permissions;
    return permissions.root || permissions.read.covers(range) ? null : "permissionDenied";
  }

  /** Like `checkRange`, but throws an `AuthError`. */
  requireRange(range: KeyRange): void {
    const reason = this.checkRange(range);
    if (reason !== null) throw new AuthError(reason);
  }

  /** Checks a query before it runs. Returns a reason only if the user certainly may not see the result. */
  checkQuery(query: Query): Reason | null {
    return query.type === "range" ? this.checkRange(query) : null;
  }

  /** Returns the reason to withhold a query's result from the user, or null if the user may see it. */
  checkResult(query: Query, result: QueryResult): Reason | null {
    if (query.type === "range") return this.checkRange(query);
    const { permissions } = this;
    if (typeof permissions === "string") return permissions;
    if (permissions.root || result.type !== "lease") return null;
    return result.keys.every((key) => permissions.read.covers(oneKey(key))) ? null : "permissionDenied";
  }

  #fromToken(): EtcdPrincipal | null {
    return (this.#login ??= this.#member.tokens.principalOf(this.token, this.#member.auth));
  }

  #fromCertificate(): EtcdPrincipal | null {
    const { isUsed, revision } = this.#member.auth.users;
    // Ignore the certificate's common name until the cluster has users. It would only make each log entry longer.
    const user = isUsed ? commonNameOf(this.#call.socket) : null;
    return user === null || Buffer.byteLength(user) > MAX_NAME_BYTES ? null : { user, revision };
  }
}
