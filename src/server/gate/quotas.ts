import type { Service } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { limitError } from "../../base/limit-errors.ts";
import { showBytes } from "../../base/text/printable.ts";
import type { Command } from "../../store/commands.ts";
import { includesKey, keysWithPrefix } from "../../store/key-range.ts";
import { lockNameOf } from "../../store/locks/lock-keys.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import type { ByteQuota } from "../../store/owners/owner.ts";
import { NO_LEASE } from "../../store/records.ts";
import type { Operation } from "../../store/transactions/transaction.ts";

/**
 * The bytes by which keys on a granted lease, such as registrations, may go above `maxBytes`. Locks and scheduled jobs
 * get twice as much, so that data on a granted lease cannot use up their share.
 */
export const RESERVE_BYTES = 1024 * 1024;

interface Put {
  readonly key: Uint8Array;
  readonly lease?: bigint | null;
}

/** The puts of a command in any branch, except those that keep the key's value. */
export function putsOf(command: Command | Operation): Put[] {
  if (command.type === "put") return command.value === null ? [] : [command];
  if (command.type !== "transaction") return [];
  const { success, failure } = "transaction" in command ? command.transaction : command;
  return [...success, ...failure].flatMap(putsOf);
}

/**
 * The bytes by which a command with these puts may exceed `maxBytes` (see `RESERVE_BYTES`). The put with the smallest
 * reserve decides, so one put of ordinary data without a lease makes it 0.
 */
export function reserveFor(puts: readonly Put[]): number {
  const shares = ({ key, lease = NO_LEASE }: Put): number => {
    // A put with the lease null keeps the key's lease, which only the state knows.
    if (isOwnKey(key) || lockNameOf(key, lease ?? undefined) !== null) return 2;
    return lease === null || lease === NO_LEASE ? 0 : 1;
  };
  return RESERVE_BYTES * puts.reduce((least, put) => Math.min(least, shares(put)), puts.length === 0 ? 0 : 2);
}

/** Calls `done` with the error for puts that a quota refused. It names each quota that they fall under, with its use. */
export function explainQuota(
  service: Service,
  quotas: readonly ByteQuota[],
  puts: readonly Put[],
  done: (error: SynodError) => void,
): void {
  const explain = (message: string, [quota, ...others]: readonly ByteQuota[]): void => {
    if (quota === undefined) return done(new SynodError("SYNOD_ERR_QUOTA", message));
    service.read({ type: "size", prefix: quota.prefix }, "linearizable", (size) => {
      const [prefix, used] = [JSON.stringify(showBytes(quota.prefix)), "bytes" in size ? size.bytes : "some"];
      explain(`${message} The prefix ${prefix} uses ${used} of ${quota.maxBytes} bytes.`, others);
    });
  };
  const covers = ({ prefix }: ByteQuota): boolean => puts.some(({ key }) => includesKey(keysWithPrefix(prefix), key));
  explain(limitError("ruleBytes").message, quotas.filter(covers));
}
