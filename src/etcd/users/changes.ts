import { atLimit } from "../../base/limit-reached.ts";
import { Code } from "../../net/grpc/call.ts";
import { byteStringOf } from "../../store/key.ts";
import { MAX_NAME_BYTES } from "../../store/etcd-users/etcd-principal.ts";
import { ACCESS_TYPES, type Permission, type UserChange } from "../../store/etcd-users/user-change.ts";
import { ROOT } from "../../store/etcd-users/user-table.ts";
import { EtcdError } from "../errors.ts";
import type {
  GrantPermissionRequest,
  PasswordRequest,
  PermissionRange,
  RoleRequest,
  UserAddRequest,
} from "../proto/auth.ts";
import type { CallContext } from "../call-context.ts";
import { AuthError } from "./auth-error.ts";

/** Applies a change to users or roles, and returns the response. The member must have caught up. */
export async function applyChange(context: CallContext, change: UserChange): Promise<object> {
  const { member } = context;
  if ("user" in change) checkName(change.user);
  if ("role" in change) checkName(change.role);
  const unsetsRoot = change.kind === "disable" || (change.kind === "changePassword" && change.user === ROOT);
  if (unsetsRoot && member.rootPassword !== null) throw new AuthError("fixedRoot");
  await context.write({ type: "changeUsers", change });
  // Wait until this member has applied the change, so that even the client's next serializable read sees it.
  await member.catchUp().catch(() => {});
  return { header: member.header() };
}

export function checkName(name: string): void {
  if (Buffer.byteLength(name) > MAX_NAME_BYTES)
    throw atLimit(
      "userNameBytes",
      new EtcdError(Code.invalidArgument, `A user or role name can have at most ${MAX_NAME_BYTES} bytes.`),
    );
}

export async function addUser({ name, password, options }: UserAddRequest, context: CallContext): Promise<UserChange> {
  checkName(name);
  const passwordHash = options?.no_password === true ? "" : await context.member.passwords.hash(password, context);
  return { kind: "addUser", user: name, passwordHash };
}

export async function changePassword({ name, password }: PasswordRequest, context: CallContext): Promise<UserChange> {
  checkName(name);
  // Refuse an empty password. A client that sends a bcrypt hash instead leaves `password` empty, and would otherwise
  // set an empty password by accident.
  if (password === "") throw new EtcdError(Code.invalidArgument, "The new password is empty. Send it unhashed.");
  return {
    kind: "changePassword",
    user: name,
    passwordHash: await context.member.passwords.hash(password, context),
  };
}

export function grantPermission({ name, perm }: GrantPermissionRequest): UserChange {
  if (perm === null) throw new AuthError("noPermission");
  const access = ACCESS_TYPES[perm.permType];
  if (access === undefined) throw new AuthError("invalidChange");
  return { kind: "grantPermission", role: name, permission: toPermission(access, perm) };
}

export function revokePermission(request: RoleRequest & PermissionRange): UserChange {
  return { kind: "revokePermission", role: request.role, permission: toPermission("readWrite", request) };
}

function toPermission(access: Permission["access"], range: PermissionRange): Permission {
  return { access, start: byteStringOf(range.key), end: byteStringOf(range.range_end) };
}
