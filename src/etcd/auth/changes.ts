import { setTimeout as pause } from "node:timers/promises";
import { Code } from "../../grpc/call.ts";
import { byteStringOf } from "../../state/key.ts";
import { ANONYMOUS, MAX_NAME_BYTES } from "../../state/users/caller.ts";
import { changeUsers } from "../../state/users/change-users.ts";
import { TokenTable } from "../../state/users/token-table.ts";
import { ACCESS_TYPES, type Permission, type UserChange } from "../../state/users/user-change.ts";
import { UserTable } from "../../state/users/user-table.ts";
import { EtcdError, hasCode } from "../errors.ts";
import type {
  GrantPermissionRequest,
  PasswordRequest,
  PermissionRange,
  RoleRequest,
  UserAddRequest,
} from "../proto/auth.ts";
import type { Store } from "../store.ts";
import { AuthError } from "./auth-error.ts";

/** How long a change waits for the state version to be raised, in milliseconds. etcdctl gives up after 5 seconds. */
const RAISE_WAIT_MS = 4_000;
const RAISE_POLL_MS = 50;

/** Applies a change to users or roles, and returns the response. The member must have caught up. */
export async function applyChange(store: Store, change: UserChange): Promise<object> {
  const { member } = store;
  if ("user" in change) checkName(change.user);
  if ("role" in change) checkName(change.role);
  if (member.auth.users.isUsed || changesEmptyTable(change)) await writeChange(store, change);
  // The client's next request to this member must see the change, even a serializable read.
  await member.catchUp().catch(() => {});
  return { header: member.header() };
}

/** A dry run. Raising the state version prevents a rollback, so a failed or no-op change must not trigger it. */
function changesEmptyTable(change: UserChange): boolean {
  const table = new UserTable();
  const reason = changeUsers(table, new TokenTable(), ANONYMOUS, change);
  if (reason !== null) throw new AuthError(reason);
  return table.isUsed;
}

/** The first change makes the leader raise the state version. The leader rejects the change until that is done. */
async function writeChange(store: Store, change: UserChange): Promise<unknown> {
  const deadlineMs = performance.now() + RAISE_WAIT_MS;
  for (;;) {
    try {
      return await store.write({ type: "changeUsers", change });
    } catch (error) {
      if (!hasCode(error, "SYNOD_ERR_UPDATING")) throw error;
      // etcd's "not capable" error would not say which members the cluster is waiting for.
      if (performance.now() > deadlineMs)
        throw new EtcdError(Code.failedPrecondition, `${error.code}: ${error.message}`);
    }
    await pause(RAISE_POLL_MS);
    store.signal.throwIfAborted();
  }
}

export function checkName(name: string): void {
  if (Buffer.byteLength(name) > MAX_NAME_BYTES)
    throw new EtcdError(Code.invalidArgument, `A user or role name can have at most ${MAX_NAME_BYTES} bytes.`);
}

export async function addUser({ name, password, options }: UserAddRequest, store: Store): Promise<UserChange> {
  checkName(name);
  const passwordHash = options?.no_password === true ? "" : await store.member.passwords.hash(password, store.signal);
  return { kind: "addUser", user: name, passwordHash };
}

export async function changePassword({ name, password }: PasswordRequest, store: Store): Promise<UserChange> {
  checkName(name);
  // A client that sends a bcrypt hash leaves this field empty. That must not set an empty password.
  if (password === "") throw new EtcdError(Code.invalidArgument, "The new password is empty. Send it unhashed.");
  return {
    kind: "changePassword",
    user: name,
    passwordHash: await store.member.passwords.hash(password, store.signal),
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
