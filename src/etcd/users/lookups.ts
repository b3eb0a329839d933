import { ALL_KEYS } from "../../store/key-range.ts";
import { bytesOf } from "../../store/key.ts";
import { ACCESS_TYPES, type Permission } from "../../store/etcd-users/user-change.ts";
import { ROOT, type User, type Users } from "../../store/etcd-users/user-table.ts";
import type { NameRequest, RoleRequest } from "../proto/auth.ts";
import type { CallContext } from "../call-context.ts";
import { AuthError } from "./auth-error.ts";

/** How etcd shows the root role. */
const ROOT_PERMISSIONS: readonly Permission[] = [{ access: "readWrite", start: "", end: "\0" }];

export async function authStatus(_request: unknown, { member }: CallContext): Promise<object> {
  await member.catchUp();
  const { enabled, revision } = member.auth.users;
  return { header: member.header(), enabled, authRevision: revision };
}

export async function listUsers(_request: unknown, context: CallContext): Promise<object> {
  const users = (await readUsers(context)).allUsers().map(({ name }) => name);
  return { header: context.member.header(), users };
}

export async function listRoles(_request: unknown, context: CallContext): Promise<object> {
  const roles = (await readUsers(context)).allRoles().map(({ name }) => name);
  return { header: context.member.header(), roles };
}

export async function getUser({ name }: NameRequest, context: CallContext): Promise<object> {
  const user = (await readUsers(context, (self) => self.name === name)).user(name);
  if (user === undefined) throw new AuthError("userNotFound");
  return { header: context.member.header(), roles: user.roles };
}

export async function getRole({ role: name }: RoleRequest, context: CallContext): Promise<object> {
  const role = (await readUsers(context, (self) => self.roles.includes(name))).role(name);
  if (role === undefined) throw new AuthError("roleNotFound");
  const perm = (name === ROOT ? ROOT_PERMISSIONS : role.permissions).map(({ access, start, end }) => ({
    permType: ACCESS_TYPES.indexOf(access),
    key: bytesOf(start),
    range_end: bytesOf(end),
  }));
  return { header: context.member.header(), perm };
}

/**
 * The current users and roles. Throws unless the caller has the root role, or `isOwn` says that it asks only about
 * itself or its own roles.
 */
async function readUsers(context: CallContext, isOwn: (self: User) => boolean = () => false): Promise<Users> {
  await context.member.catchUp();
  const { users } = context.member.auth;
  const { permissions, principal } = context.callAuth;
  if (typeof permissions === "string") throw new AuthError(permissions);
  const self = users.user(principal.user);
  if (self !== undefined && isOwn(self)) return users;
  if (!permissions.root) throw new AuthError("permissionDenied");
  // Permissions reveal key names, so the access rules must let this connection read all keys.
  await context.read({ type: "range", ...ALL_KEYS, revision: 0, limit: 1, only: "keys" }, "local");
  return users;
}
