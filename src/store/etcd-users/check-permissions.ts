import { COMMANDS } from "../command-table.ts";
import { type Command, decodeCommand, userChangeOf } from "../commands.ts";
import { type KeyRange, oneKey } from "../key-range.ts";
import type { LeasedKeys } from "../leases/leased-keys.ts";
import { type LeaseId, NO_LEASE } from "../records.ts";
import type { Result } from "../results.ts";
import type { StateTables } from "../all-tables.ts";
import type { Operation, Transaction } from "../transactions/transaction.ts";
import type { EtcdPrincipal } from "./etcd-principal.ts";
import { changeUsers } from "./change-users.ts";
import type { UserPermissions, Users } from "./user-table.ts";

/**
 * Applies a change to users, or checks the principal's permissions for any other command. Returns null if the state
 * machine should now run the command. Throws `DecodeError` before it changes anything.
 */
export function applyUserRules(tables: StateTables, principal: EtcdPrincipal, command: Uint8Array): Result | null {
  if (command[0] === COMMANDS.changeUsers.code) {
    const reason = changeUsers(tables.users, tables.tokens, principal, userChangeOf(command));
    return reason === null ? { type: "usersChanged" } : { type: "denied", reason };
  }
  const permissions = tables.users.permissionsOf(principal);
  if (typeof permissions === "string") return { type: "denied", reason: permissions };
  if (permissions.root || mayRun(permissions, decodeCommand(command), tables.leasedKeys)) return null;
  return { type: "denied", reason: "permissionDenied" };
}

/** Whether the principal is a user that may write no key. */
export function isReadOnly(users: Users, principal: EtcdPrincipal): boolean {
  const permissions = users.permissionsOf(principal);
  return typeof permissions !== "string" && !permissions.root && permissions.write.isEmpty;
}

/** Whether a user without the root role may run this command. */
function mayRun(permissions: UserPermissions, command: Command, leased: LeasedKeys): boolean {
  switch (command.type) {
    case "put":
    case "delete":
      return mayWrite(permissions, oneKey(command.key), command.prevRevision !== null);
    case "transaction": {
      // Each lease is checked only once, because thousands of puts can name it, and a check can take thousands of
      // lookups.
      const leases = new Set<LeaseId>();
      return (
        mayTransact(permissions, command.transaction, leases) &&
        [...leases].every((id) => mayUseLease(permissions, id, leased))
      );
    }
    case "renewLease":
    case "revokeLease":
      return mayUseLease(permissions, command.id, leased);
    case "grantLease":
      return true;
    case "changeUsers":
    case "compact":
    case "setAlarm":
    case "setForkAlarm":
    case "setArchiveWatermark":
    case "swapAttributes":
    case "openSession":
    case "closeSession":
    case "advanceTime":
    case "timestamp":
    case "renewLeases":
    case "upgradeStateVersion":
      return false;
  }
}

/**
 * Checks both branches at every depth, so a denial does not reveal how the compares came out. Adds the leases of the
 * puts to `leases`, which the caller must check.
 */
function mayTransact(
  permissions: UserPermissions,
  { compares, success, failure }: Transaction,
  leases: Set<LeaseId>,
): boolean {
  const isAllowed = (operation: Operation): boolean => mayOperate(permissions, operation, leases);
  return (
    compares.every((range) => permissions.read.covers(range)) && success.every(isAllowed) && failure.every(isAllowed)
  );
}

function mayOperate(permissions: UserPermissions, operation: Operation, leases: Set<LeaseId>): boolean {
  switch (operation.type) {
    case "range":
      return permissions.read.covers(operation);
    case "put":
      leases.add(operation.lease ?? NO_LEASE);
      return mayWrite(permissions, oneKey(operation.key), operation.returnPrevious);
    case "delete":
      return mayWrite(permissions, operation, operation.returnPrevious);
    case "transaction":
      return mayTransact(permissions, operation, leases);
  }
}

function mayWrite({ read, write }: UserPermissions, range: KeyRange, alsoReads: boolean): boolean {
  return write.covers(range) && (!alsoReads || read.covers(range));
}

/** Whether the user may write every key of the lease. That takes one lookup per permitted range, not one per key. */
function mayUseLease({ write }: UserPermissions, lease: LeaseId, leased: LeasedKeys): boolean {
  let key = lease === NO_LEASE ? null : leased.firstFrom(lease, "");
  while (key !== null) {
    const end = write.endOfSpanAt(key);
    if (end === null) return false;
    key = leased.firstFrom(lease, end);
  }
  return true;
}
