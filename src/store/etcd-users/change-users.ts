import type { EtcdPrincipal } from "./etcd-principal.ts";
import type { Denial } from "./denial.ts";
import { byStart, exclusiveEnd } from "./key-spans.ts";
import type { TokenTable } from "./token-table.ts";
import type { Permission, UserChange } from "./user-change.ts";
import { type Role, ROOT, type User, type UserTable } from "./user-table.ts";

/** Why a change to users or roles was denied; null if it succeeded. */
type Outcome = Denial | null;

/** Applies a change if the principal may make it. The checks run in etcd's order, so clients get the same errors. */
export function changeUsers(
  table: UserTable,
  tokens: TokenTable,
  principal: EtcdPrincipal,
  change: UserChange,
): Outcome {
  const permissions = table.permissionsOf(principal);
  if (typeof permissions === "string") return permissions;
  if (!permissions.root && change.kind !== "logIn") return "permissionDenied";
  switch (change.kind) {
    case "logIn":
      if (!table.enabled) return "notEnabled";
      tokens.add({ ...principal, hash: change.tokenHash, expiresAtMs: change.expiresAtMs });
      return null;
    case "enable":
      return enable(table);
    case "requireRoot":
      return requireRoot(table, change.passwordHash);
    case "disable":
      return disable(table, tokens);
    case "addUser":
      return addUser(table, change.user, change.passwordHash);
    case "changePassword":
      return changePassword(table, change.user, change.passwordHash);
    case "deleteUser":
      return deleteUser(table, change.user);
    case "grantRole":
      return grantRole(table, change.user, change.role);
    case "revokeRole":
      return revokeRole(table, change.user, change.role);
    case "addRole":
      return addRole(table, change.role);
    case "deleteRole":
      return deleteRole(table, change.role);
    case "grantPermission":
      return grantPermission(table, change.role, change.permission);
    case "revokePermission":
      return revokePermission(table, change.role, change.permission);
  }
}

function save(table: UserTable, entry: User | Role): Outcome {
  if (!table.put(entry)) return "tableFull";
  table.commit();
  return null;
}

/** Enables authentication. As in etcd, that does not increment the auth revision, although disabling does. */
function enable(table: UserTable): Outcome {
  const root = table.user(ROOT);
  if (root === undefined) return "noRootUser";
  if (!root.roles.includes(ROOT)) return "noRootRole";
  table.setEnabled(true);
  return null;
}

function requireRoot(table: UserTable, passwordHash: string): Outcome {
  const roles = [...new Set(table.user(ROOT)?.roles).add(ROOT)].sort();
  if (!table.put({ name: ROOT, passwordHash, passwordRevision: table.revision + 1, roles })) return "tableFull";
  // Create the root role if it is missing. Permission checks do not need it, but `etcdctl user get --detail` does.
  if (table.role(ROOT) === undefined) table.put({ name: ROOT, permissions: [] });
  table.commit();
  return enable(table);
}

function disable(table: UserTable, tokens: TokenTable): Outcome {
  if (!table.enabled) return null;
  table.setEnabled(false);
  table.commit();
  tokens.clear();
  return null;
}

function addUser(table: UserTable, name: string, passwordHash: string): Outcome {
  if (name === "") return "noUser";
  if (table.user(name) !== undefined) return "userExists";
  return save(table, { name, passwordHash, passwordRevision: table.revision + 1, roles: [] });
}

function changePassword(table: UserTable, name: string, hash: string): Outcome {
  const user = table.user(name);
  if (user === undefined) return "userNotFound";
  // As in etcd, a user who was added without a password never gets one.
  const passwordHash = user.passwordHash === "" ? "" : hash;
  return save(table, { ...user, passwordHash, passwordRevision: table.revision + 1 });
}

function deleteUser(table: UserTable, name: string): Outcome {
  if (table.enabled && name === ROOT) return "invalidChange";
  const user = table.user(name);
  if (user === undefined) return "userNotFound";
  table.remove(user);
  table.commit();
  return null;
}

function grantRole(table: UserTable, name: string, role: string): Outcome {
  const user = table.user(name);
  if (user === undefined) return "userNotFound";
  if (role !== ROOT && table.role(role) === undefined) return "roleNotFound";
  return user.roles.includes(role) ? null : save(table, { ...user, roles: [...user.roles, role].sort() });
}

function revokeRole(table: UserTable, name: string, role: string): Outcome {
  if (table.enabled && name === ROOT && role === ROOT) return "invalidChange";
  const user = table.user(name);
  if (user === undefined) return "userNotFound";
  return user.roles.includes(role) ? save(table, withoutRole(user, role)) : "roleNotGranted";
}

function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((each) => each !== role) };
}

function addRole(table: UserTable, name: string): Outcome {
  if (name === "") return "emptyRole";
  return table.role(name) === undefined ? save(table, { name, permissions: [] }) : "roleExists";
}

function deleteRole(table: UserTable, name: string): Outcome {
  if (table.enabled && name === ROOT) return "invalidChange";
  const role = table.role(name);
  if (role === undefined) return "roleNotFound";
  table.remove(role);
  for (const user of table.allUsers()) if (user.roles.includes(name)) table.put(withoutRole(user, name));
  table.commit();
  return null;
}

function grantPermission(table: UserTable, name: string, permission: Permission): Outcome {
  const { start, end } = permission;
  if (start === "" || exclusiveEnd(start, end) <= start) return "invalidChange";
  const role = table.role(name);
  if (role === undefined) return "roleNotFound";
  const at = findRange(role, permission);
  const permissions = at < 0 ? [...role.permissions, permission].sort(byStart) : role.permissions.with(at, permission);
  return save(table, { name, permissions });
}

function revokePermission(table: UserTable, name: string, permission: Permission): Outcome {
  const role = table.role(name);
  if (role === undefined) return "roleNotFound";
  const at = findRange(role, permission);
  return at < 0 ? "permissionNotGranted" : save(table, { name, permissions: role.permissions.toSpliced(at, 1) });
}

function findRange({ permissions }: Role, { start, end }: Permission): number {
  return permissions.findIndex((each) => each.start === start && each.end === end);
}
