import { type CallListener, Code } from "../../net/grpc/call.ts";
import { EtcdError } from "../errors.ts";
import { fail, type Method } from "../method.ts";
import type { CallContext } from "../call-context.ts";
import { AuthError, type Reason } from "./auth-error.ts";

/**
 * The principals that may call a method. `named` admits all users, and also client certificates whose common name is
 * not a user, such as those of health checks.
 */
type Audience = "anyone" | "named" | "users" | "root";

/**
 * The allowed principals of each method or service while authentication is enabled. Unlisted methods need the root
 * role. The `CallContext` and the state machine check access to individual keys.
 */
const AUDIENCES: readonly (readonly [prefix: string, Audience])[] = [
  ["/etcdserverpb.KV/", "users"],
  ["/etcdserverpb.Lease/", "users"],
  // Clients expect an auth error in the response to each watch request, not on the stream.
  ["/etcdserverpb.Watch/", "anyone"],
  ["/v3lockpb.Lock/", "users"],
  ["/v3electionpb.Election/", "users"],
  ["/etcdserverpb.Maintenance/Status", "named"],
  ["/etcdserverpb.Maintenance/Alarm", "named"],
  ["/etcdserverpb.Auth/UserGet", "users"],
  ["/etcdserverpb.Auth/RoleGet", "users"],
  ["/etcdserverpb.Auth/Authenticate", "anyone"],
  ["/etcdserverpb.Auth/AuthStatus", "anyone"],
  ["/etcdserverpb.Cluster/MemberList", "named"],
  ["/grpc.health.v1.Health/", "anyone"],
];

/** Methods about a single member. They must work without a quorum, because that is when people rescue their data. */
const LOCAL_METHODS = /^\/etcdserverpb\.Maintenance\/(Snapshot|HashKV|Hash|Defragment)$/;

/**
 * Restricts a method to its audience. A follower may not have applied a login or grant that the client already knows
 * about, so it rejects a call only after it has caught up. It also catches up before it lets anyone act as root.
 */
export function restricted(method: Method): Method {
  const audience = AUDIENCES.find(([prefix]) => method.path.startsWith(prefix))?.[1] ?? "root";
  const isLocal = LOCAL_METHODS.test(method.path);
  const isWatch = method.path === "/etcdserverpb.Watch/Watch";
  const serveNow = (context: CallContext): CallListener => {
    if (context.member.host.joining())
      throw new EtcdError(Code.unavailable, "This member has not joined its cluster yet.");
    const reason = check(context, audience);
    if (reason === "tooRemote") context.member.host.refusedRemote(context.call);
    if (reason !== null) throw new AuthError(reason);
    admitConnection(context);
    return audience === "root" ? whileRoot(context, method.serve(context)) : method.serve(context);
  };
  const serve = (context: CallContext): CallListener => {
    const { member, callAuth } = context;
    if (isLocal) return new WaitingCall(context, serveNow, member.catchUpIfPossible());
    const { enabled } = member.auth.users;
    if (audience === "root" || ((enabled || callAuth.isTooRemote) && check(context, audience) !== null))
      return new WaitingCall(context, serveNow, member.catchUp());
    // A watch does no read that would bring permissions up to date, so catch up when its stream opens.
    const inDoubt = callAuth.hasInvalidToken || (enabled && method.streams);
    // A watch also waits while the member starts or has no leader. It proceeds even if catching up times out or finds
    // no leader, because the Go client abandons a watch that gets "no leader".
    if (isWatch && (inDoubt || !member.hasCaughtUp || !member.hasLeader))
      return new WaitingCall(context, serveNow, member.catchUpIfPossible());
    return inDoubt && member.hasLeader ? new WaitingCall(context, serveNow, member.catchUp()) : serveNow(context);
  };
  if (method.path.startsWith("/grpc.health.v1.Health/")) return { ...method, serve };
  return { ...method, serve: after(replay, after(rootPassword, after(signature, serve))) };
}

/** Checks for the root role again at each request, because a client may have lost the role since it opened the call. */
function whileRoot(context: CallContext, listener: CallListener): CallListener {
  return {
    message(bytes) {
      const reason = check(context, "root");
      if (reason === null) listener.message(bytes);
      else fail(context, new AuthError(reason));
    },
    halfClosed: () => listener.halfClosed(),
    drained: () => listener.drained(),
    closed: () => listener.closed(),
  };
}

/** Serves a call once `wait` has resolved, or at once if there is nothing to wait for. */
function after(wait: (context: CallContext) => Promise<void> | undefined, serve: Method["serve"]): Method["serve"] {
  return (context) => {
    const ready = wait(context);
    return ready === undefined ? serve(context) : new WaitingCall(context, serve, ready);
  };
}

/** Waits for the WAL replay, since each call needs the revision and the users (rule 11a, no read before the replay). */
function replay({ member }: CallContext): Promise<void> | undefined {
  return member.host.replaying() ? member.replayed() : undefined;
}

function rootPassword({ member: { rootPassword: root } }: CallContext): Promise<void> | undefined {
  if (root === null || !root.isPending) return undefined;
  return root.apply().then(() => {
    if (root.isPending) throw new AuthError("noRootPassword");
  });
}

function signature(context: CallContext): Promise<void> | undefined {
  const { member, callAuth } = context;
  return callAuth.hasInvalidToken ? member.tokens.verify?.(callAuth.token, context) : undefined;
}

/** While authentication is enabled, a connection is unauthenticated until one of its calls has a valid user. */
function admitConnection({ call, member, callAuth }: CallContext): void {
  if (!call.account.isUnauthenticated || typeof callAuth.permissions === "string") return;
  if (!call.account.admit(member.auth.users.enabled ? `user:${callAuth.principal.user}` : null))
    throw new EtcdError(
      Code.unavailable,
      "The member has no memory for more connections. Reuse one client, close unused ones, or give the members more memory.",
    );
}

function check({ callAuth }: CallContext, audience: Audience): Reason | null {
  if (audience === "anyone") return null;
  const { permissions } = callAuth;
  if (audience === "named" && permissions === "permissionDenied") return null;
  if (typeof permissions === "string") return permissions;
  return audience === "root" && !permissions.root ? "permissionDenied" : null;
}

/** Pauses a call until the member is ready for it. Its requests wait in the transport, which limits them. */
class WaitingCall implements CallListener {
  #listener: CallListener | null = null;
  #closed = false;
  readonly #context: CallContext;

  constructor(context: CallContext, serve: (context: CallContext) => CallListener, caughtUp: Promise<void>) {
    this.#context = context;
    context.call.pause();
    caughtUp.then(() => this.#start(context, serve)).catch((error: unknown) => fail(context, error));
  }

  #start(context: CallContext, serve: (context: CallContext) => CallListener): void {
    if (this.#closed) return;
    this.#listener = serve(context);
    if (!(this.#listener instanceof WaitingCall)) context.call.resume();
  }

  message(bytes: Buffer): void {
    this.#listener?.message(bytes);
  }

  halfClosed(): void {
    this.#listener?.halfClosed();
  }

  drained(): void {
    this.#listener?.drained();
  }

  closed(): void {
    this.#closed = true;
    if (this.#listener === null) this.#context.close();
    else this.#listener.closed();
  }
}
