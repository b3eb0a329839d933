import { SynodError } from "../../../base/errors/synod-error.ts";
import { encodeCommand, NO_RETRY } from "../../../store/commands.ts";
import { keyFromText } from "../../../store/key.ts";
import type { LeaseId } from "../../../store/records.ts";
import type { ClientDeps } from "../client-deps.ts";
import { SessionWriter } from "../session-writer.ts";
import { MAX_TTL_MS } from "./coordinator.ts";

const MEAN_PAUSE_MS = 400;
const RETRIES = 5;

/**
 * Starts a client that sends the two writes of `withLock`. A transaction in its session grants a lease and creates a
 * key, and a revocation without a retry token releases the lock. Duplicates of both arrive after the release. Some
 * holders die instead, and their leases must last for their TTL (rule 25, leases).
 */
export function startLockHolder(deps: ClientDeps, number: number): void {
  const { random, journal } = deps;
  let count = 0;
  new SessionWriter({
    ...deps,
    meanPauseMs: MEAN_PAUSE_MS,
    write(retry, done) {
      // Lock holders use negative lease ids, because the coordinators use the positive ones.
      const lease = BigInt(-(++count * 100 + number));
      const [key, ttlMs] = [keyFromText(`held/${lease.toString(16)}`), random.pick([300, 1_000, MAX_TTL_MS])];
      const put = { type: "put", key, value: key, lease, ttlMs, returnPrevious: false } as const;
      const transaction = { compares: [], success: [put], failure: [] };
      const command = encodeCommand({ type: "transaction", transaction, retry });
      const sentMs = deps.nowMs();
      const attempt = (left: number): void =>
        deps.send(command, (result) => {
          if (result instanceof SynodError || result?.type !== "transaction")
            return left > 0 && !deps.stopped() ? deps.after(50 * random.next(), () => attempt(left - 1)) : done();
          journal.acknowledged.push({ command, result, sentMs });
          done();
          if (random.chance(0.7)) release(deps, lease, command);
        });
      attempt(RETRIES);
    },
  });
}

function release({ send, after, random, stopped }: ClientDeps, id: LeaseId, acquire: Uint8Array): void {
  const revoke = encodeCommand({ type: "revokeLease", id, retry: NO_RETRY });
  send(revoke, () => {
    for (const duplicate of [acquire, revoke])
      after(random.exponential(MEAN_PAUSE_MS), () => stopped() || send(duplicate, () => {}));
  });
}
