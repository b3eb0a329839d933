import type { Command } from "../../store/commands.ts";
import { type KeyRange, keysWithPrefix, oneKey } from "../../store/key-range.ts";
import type { Query } from "../../store/queries.ts";
import type { Operation, Transaction } from "../../store/transactions/transaction.ts";
import type { Permissions } from "./permissions.ts";

/** A denied action. `action` completes "X may not …". `key` is a key that the client sent. */
export interface Denial {
  readonly action: string;
  readonly key?: Uint8Array;
}

/**
 * Checks a command from a client without write access to all keys. Null means allowed. Commands that are not listed
 * here are denied. The state machine checks that the client owns the leases and the session that it uses.
 */
export function authorizeCommand(permissions: Permissions, command: Command): Denial | null {
  switch (command.type) {
    case "put":
    case "delete":
      return authorizeRange(permissions, "write", oneKey(command.key));
    case "transaction":
      // Only writers may run transactions: even a read-only one goes into the log, and its result may stay in the
      // state.
      return authorizeTransaction(permissions, command.transaction) ?? forWriters(permissions, "run transactions");
    case "openSession":
    case "closeSession":
      return forWriters(permissions, "use sessions");
    case "grantLease":
    case "renewLease":
    case "revokeLease":
      return forWriters(permissions, "use leases");
    case "changeUsers":
      // Allow only logins. Any other change of users could lock clients out of keys that this client may not write.
      return command.change.kind === "logIn" ? null : { action: "change etcd's users" };
    default:
      return { action: `send the command ${command.type}` };
  }
}

/** Checks a query from a client without write access to all keys. A lease's keys are checked later, in the result. */
export function authorizeQuery(permissions: Permissions, query: Query): Denial | null {
  const { type } = query;
  if (query.type === "range" || query.type === "history") return authorizeRange(permissions, "read", query);
  if (query.type === "deletion") return authorizeRange(permissions, "read", oneKey(query.key));
  if (query.type === "locks" || query.type === "size")
    return authorizeRange(permissions, "read", keysWithPrefix(query.prefix));
  if (query.type === "ttls")
    return query.keys.reduce<Denial | null>(
      (denial, key) => denial ?? authorizeRange(permissions, "read", oneKey(key)),
      null,
    );
  if (type === "lease") return permissions.read.isEmpty ? { action: "read leases" } : null;
  if (type === "leases") return permissions.read.isAll ? null : { action: "list all leases" };
  return { action: `send the query ${type}` };
}

export function authorizeRange(permissions: Permissions, permission: "read" | "write", range: KeyRange): Denial | null {
  if (permissions[permission].covers(range)) return null;
  return { action: range.end.length === 0 ? permission : `${permission} the whole range from`, key: range.start };
}

function forWriters(permissions: Permissions, action: string): Denial | null {
  return permissions.write.isEmpty ? { action } : null;
}

/** Checks both branches, so that the verdict does not depend on the state. */
function authorizeTransaction(permissions: Permissions, transaction: Transaction): Denial | null {
  let denial: Denial | null = null;
  for (const compare of transaction.compares) denial ??= authorizeRange(permissions, "read", compare);
  for (const step of [...transaction.success, ...transaction.failure]) denial ??= authorizeStep(permissions, step);
  return denial;
}

/** Checks one step of a transaction. Returning previous values needs no check, because `write` includes `read`. */
function authorizeStep(permissions: Permissions, step: Operation): Denial | null {
  switch (step.type) {
    case "put":
      return authorizeRange(permissions, "write", oneKey(step.key));
    case "delete":
      return authorizeRange(permissions, "write", step);
    case "range":
      return authorizeRange(permissions, "read", step);
    case "transaction":
      return authorizeTransaction(permissions, step);
  }
}
