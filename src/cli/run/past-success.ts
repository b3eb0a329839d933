import { hostname } from "node:os";
import type { RawClient } from "../../client/raw-client.ts";
import type { KeptLease } from "../../client/coordination/kept-lease.ts";
import type { Lock } from "../../client/coordination/lock.ts";
import { untilSuccess } from "../../client/until-success.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Contest } from "./contest.ts";
import { systemClock } from "../../base/system/system-clock.ts";

/** This key cannot collide with the lock's own keys, which all start with `name/`. */
function keyOf(name: string): string {
  return `${name}.done`;
}

/** Where and when a command under this lock last succeeded; null if that record has expired. */
export async function findSuccess(client: RawClient, name: string): Promise<string | null> {
  const record = await client.get(keyOf(name));
  return record === null ? null : new TextDecoder().decode(record.value);
}

/**
 * Holds a lease until the command has ended, so that `recordSuccess` will get one. Without a record, the command would
 * run again elsewhere. Throws `SYNOD_ERR_QUOTA` if an access rule allows no further lease.
 */
export async function reserveLease({ scope, stop, onRetry }: Contest, ttlMs: number): Promise<KeptLease> {
  try {
    return await untilSuccess({ clock: systemClock, signal: stop, onRetry }, () =>
      scope.coordination.keepLease({ ttlMs }),
    );
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_QUOTA") throw error;
    throw new SynodError(
      error.code,
      "--once-in needs a second lease to record a success, but an access rule allows no more. The command did not run. Raise maxLeases.",
    );
  }
}

/** Records a success for a limited time. A lease expires the record, so the machines' clocks do not matter. */
export async function recordSuccess(client: RawClient, lock: Lock, forMs: number): Promise<void> {
  try {
    const { id } = await client.grantLease({ ttlMs: forMs });
    const value = `on ${hostname()} at ${new Date().toISOString()}`;
    await client.put(keyOf(lock.name), value, { lease: id, guards: [lock.guard] });
  } catch (error) {
    const reason = error instanceof SynodError ? `${error.code}: ${error.message}` : String(error);
    process.stderr.write(
      `synod: the command succeeded, but this could not be recorded, so it may run again elsewhere. ${reason}\n`,
    );
  }
}
