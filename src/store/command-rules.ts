import type { CommandRules } from "../engine/state-machine.ts";
import { COMMANDS, isSafeToRetry, needsLogTime, stateVersionOf, traitsOf } from "./command-table.ts";
import { growsState } from "./commands-that-grow.ts";
import { joinRenewals } from "./leases/joined-renewals.ts";
import { forVersion } from "./owners/author.ts";
import { commandStart } from "./etcd-users/etcd-principal.ts";

/** Describes the store's commands to the engine. */
export const STORE_COMMANDS: CommandRules = {
  grows: growsState,
  isSafeToRetry,
  needsLogTime,
  versionOf: stateVersionOf,
  downgrade: forVersion,
  // Renewals have priority, so that a flood of other writes cannot make a lease expire.
  isUrgent: (command) => traitsOf(command) === COMMANDS.renewLease,
  isLeaderOnly: (command) => traitsOf(command)?.sender === "leader",
  senderBytes: commandStart,
  join: joinRenewals,
};
