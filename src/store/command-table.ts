import { STATE_VERSIONS } from "../base/codec/formats.ts";
import { ENGINE_COMMANDS } from "../engine/state/commands.ts";
import { AUTHOR_CODE, AUTHORS_SINCE } from "./owners/author.ts";
import type { Result } from "./results.ts";
import { commandStart } from "./etcd-users/etcd-principal.ts";

/** The properties of a command type that other parts of synod need to know. */
interface CommandTraits {
  /** First byte of the encoded command. */
  readonly code: number;
  /** The first state version that knows it. A new command needs a new version (rule 25a, rolling updates). */
  readonly since: number;
  /** The type of the command's result, unless the state machine refuses it. No two commands share a result type. */
  readonly result: Exclude<Result["type"], "refused" | "denied">;
  /**
   * Whether the command can make the state larger. For transactions, `commands-that-grow.ts` also inspects the
   * operations.
   */
  readonly growsState: boolean;
  /**
   * Whether the command may be sent again when its outcome is unknown (rule 22, exactly once). `withToken`: only if it
   * carries a retry token, that is, its second byte is not `RETRY_NONE`. `always`: a second execution harms nobody and
   * its result is true, whatever other clients did in between.
   */
  readonly repeatable: "withToken" | "always" | "never";
  /** Who may send the command. synod's own API accepts only `client` commands. */
  readonly sender: "client" | "leader" | "member" | "etcdPort";
  /** The `kind` label of the `synod_commands_total` metric. Null if the metric leaves it out. */
  readonly metric: string | null;
}

/** Every command of the replicated state. To add one, add a row here and follow the recipe in CONTRIBUTING.md. */
export const COMMANDS = {
  put: {
    code: 1,
    since: 1,
    result: "written",
    growsState: true,
    repeatable: "withToken",
    sender: "client",
    metric: "put",
  },
  delete: {
    code: 2,
    since: 1,
    result: "deleted",
    growsState: false,
    repeatable: "withToken",
    sender: "client",
    metric: "delete",
  },
  openSession: { ...ENGINE_COMMANDS.openSession, since: 1, result: "sessionOpened", metric: "session" },
  closeSession: { ...ENGINE_COMMANDS.closeSession, since: 1, result: "sessionClosed", metric: "session" },
  advanceTime: { ...ENGINE_COMMANDS.advanceTime, since: 1, result: "timeAdvanced", metric: "time" },
  timestamp: { ...ENGINE_COMMANDS.timestamp, since: 1, result: "timestamped", metric: null },
  transaction: {
    code: 6,
    since: 1,
    result: "transaction",
    growsState: true,
    repeatable: "withToken",
    sender: "client",
    metric: "transaction",
  },
  grantLease: {
    code: 7,
    since: 1,
    result: "leaseGranted",
    growsState: true,
    repeatable: "withToken",
    sender: "client",
    metric: "lease",
  },
  renewLease: {
    code: 8,
    since: 1,
    result: "leaseRenewed",
    growsState: false,
    repeatable: "always",
    sender: "client",
    metric: "renewal",
  },
  revokeLease: {
    code: 9,
    since: 1,
    result: "leaseRevoked",
    growsState: false,
    repeatable: "withToken",
    sender: "client",
    metric: "lease",
  },
  compact: {
    code: 10,
    since: 1,
    result: "compacted",
    growsState: false,
    repeatable: "withToken",
    sender: "client",
    metric: "compaction",
  },
  upgradeStateVersion: {
    ...ENGINE_COMMANDS.upgradeStateVersion,
    since: 1,
    result: "stateVersionUpgraded",
    metric: "version",
  },
  renewLeases: {
    code: 12,
    since: 1,
    result: "leasesRenewed",
    growsState: false,
    repeatable: "always",
    sender: "leader",
    metric: "renewal",
  },
  changeUsers: {
    code: 13,
    since: 1,
    result: "usersChanged",
    growsState: true,
    repeatable: "never",
    sender: "etcdPort",
    metric: "users",
  },
  setAlarm: {
    code: 20,
    since: 1,
    result: "alarmSet",
    // Alarms do not count as growth: they are tiny, and a cluster that is out of space must be able to disarm one.
    growsState: false,
    repeatable: "never",
    sender: "etcdPort",
    metric: "alarm",
  },
  setForkAlarm: { ...ENGINE_COMMANDS.setForkAlarm, since: 1, result: "forkAlarmSet", metric: "alarm" },
  // Codes 14, 15 and 17 mark a command's prefixes: see `ETCD_PRINCIPAL_CODE`, `OWNER_CODE` and `AUTHOR_CODE`.
  swapAttributes: {
    code: 16,
    since: 1,
    result: "attributesOffered",
    // Allowed even when space has run out, because the table of member attributes is bounded, and a member with a full
    // disk must stay replaceable (rule 15, full disk).
    growsState: false,
    repeatable: "always",
    sender: "etcdPort",
    metric: "attributes",
  },
  setArchiveWatermark: {
    code: 21,
    since: 1,
    result: "archiveMarked",
    growsState: false,
    repeatable: "always",
    sender: "member",
    metric: "archive",
  },
} as const satisfies Record<string, CommandTraits>;

export type CommandType = keyof typeof COMMANDS;
export type CommandCode = (typeof COMMANDS)[CommandType]["code"];

export const RETRY_NONE = 0;
export const RETRY_KEY = 1;
export const RETRY_SESSION = 2;

/** The traits indexed by command code, so that a lookup is a single array access. */
export const BY_CODE: (CommandTraits | undefined)[] = [];
for (const traits of Object.values(COMMANDS)) BY_CODE[traits.code] = traits;

/** The traits of an encoded command; undefined if there is no such command. */
export function traitsOf(command: Uint8Array): CommandTraits | undefined {
  return BY_CODE[command[commandStart(command)] as number];
}

/** The first state version that knows this encoded command, and all of its prefixes. */
export function stateVersionOf(command: Uint8Array): number {
  return Math.max(traitsOf(command)?.since ?? STATE_VERSIONS.first, command[0] === AUTHOR_CODE ? AUTHORS_SINCE : 0);
}

/** Whether this encoded command may be sent again when its outcome is unknown (rule 22, exactly once). */
export function isSafeToRetry(command: Uint8Array): boolean {
  const repeatable = traitsOf(command)?.repeatable;
  return repeatable === "always" || (repeatable === "withToken" && command[commandStart(command) + 1] !== RETRY_NONE);
}

/** Whether this encoded command carries an idempotency key. */
export function hasIdempotencyKey(command: Uint8Array): boolean {
  return traitsOf(command)?.repeatable === "withToken" && command[commandStart(command) + 1] === RETRY_KEY;
}

/**
 * Whether the effect of this encoded command depends on log time. An entry with such a command first sets log time, so
 * that a lease never ends early (rule 25, leases). Any transaction may hold a put with a TTL, and setting the time
 * costs less than decoding it to find out.
 */
export function needsLogTime(command: Uint8Array): boolean {
  const code = command[commandStart(command)];
  return code === COMMANDS.grantLease.code || code === COMMANDS.renewLease.code || code === COMMANDS.transaction.code;
}

/** Whether this encoded command renews one lease: a code and an id of eight bytes. A peer can forward any length. */
export function isRenewal(command: Uint8Array): boolean {
  return command[0] === COMMANDS.renewLease.code && command.length === 1 + 8;
}

/** Whether a client may send this encoded command. */
export function isClientCommand(command: Uint8Array): boolean {
  return commandStart(command) === 0 && traitsOf(command)?.sender === "client";
}
