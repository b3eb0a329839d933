import type { UserChange } from "../../store/etcd-users/user-change.ts";
import { type Method, unary } from "../method.ts";
import type { NameRequest, RoleRequest, PasswordRequest } from "../proto/auth.ts";
import type { CallContext } from "../call-context.ts";
import { addUser, applyChange, changePassword, grantPermission, revokePermission, checkName } from "./changes.ts";
import { authStatus, getRole, getUser, listRoles, listUsers } from "./lookups.ts";
import { AuthError } from "./auth-error.ts";

/** etcd's Auth service. `admit.ts` says who may call each method. */
export const AUTH_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Auth/Authenticate", "auth/authenticate", "AuthenticateRequest", "AuthenticateResponse"], logIn),
  unary(["etcdserverpb.Auth/AuthStatus", "auth/status", "Empty", "AuthStatusResponse"], authStatus),
  unary(["etcdserverpb.Auth/UserList", "auth/user/list", "Empty", "UsersResponse"], listUsers),
  unary(["etcdserverpb.Auth/UserGet", "auth/user/get", "NameRequest", "RolesResponse"], getUser),
  unary(["etcdserverpb.Auth/RoleList", "auth/role/list", "Empty", "RolesResponse"], listRoles),
  unary(["etcdserverpb.Auth/RoleGet", "auth/role/get", "RoleRequest", "PermissionsResponse"], getRole),
  change("AuthEnable", "enable", "Empty", () => ({ kind: "enable" })),
  change("AuthDisable", "disable", "Empty", () => ({ kind: "disable" })),
  change("UserAdd", "user/add", "UserAddRequest", addUser),
  change("UserChangePassword", "user/changepw", "PasswordRequest", changePassword),
  change("UserDelete", "user/delete", "NameRequest", ({ name }: NameRequest) => ({ kind: "deleteUser", user: name })),
  change("UserGrantRole", "user/grant", "GrantRoleRequest", ({ user, role }: RoleRequest & { user: string }) => ({
    kind: "grantRole",
    user,
    role,
  })),
  change("UserRevokeRole", "user/revoke", "RevokeRoleRequest", ({ name, role }: NameRequest & RoleRequest) => ({
    kind: "revokeRole",
    user: name,
    role,
  })),
  change("RoleAdd", "role/add", "NameRequest", ({ name }: NameRequest) => ({ kind: "addRole", role: name })),
  change("RoleDelete", "role/delete", "RoleRequest", ({ role }: RoleRequest) => ({ kind: "deleteRole", role })),
  change("RoleGrantPermission", "role/grant", "GrantPermissionRequest", grantPermission),
  change("RoleRevokePermission", "role/revoke", "RevokePermissionRequest", revokePermission),
];

function change<Request>(
  name: string,
  path: string,
  requestType: string,
  toChange: (request: Request, context: CallContext) => UserChange | Promise<UserChange>,
): Method {
  const signature = [`etcdserverpb.Auth/${name}`, `auth/${path}`, requestType, "HeaderResponse"] as const;
  return unary<Request>(signature, async (request, context) => applyChange(context, await toChange(request, context)));
}

/** Exchanges a password for a token. If the password changes during the check, the token never works. */
async function logIn({ name, password }: PasswordRequest, context: CallContext): Promise<object> {
  const { member } = context;
  checkName(name);
  await member.catchUp();
  const { users } = member.auth;
  if (!users.enabled) throw new AuthError("notEnabled");
  const principal = { user: name, revision: users.revision };
  const stored = users.user(name)?.passwordHash ?? "";
  if (!(await member.passwords.matches(password, stored, context))) throw new AuthError("wrongPassword");
  // Charge the connection to its user now, to free the small budget for unauthenticated clients for other logins.
  context.call.account.admit(`user:${name}`);
  const token = await member.tokens.issue(principal, context);
  return { header: member.header(), token };
}
