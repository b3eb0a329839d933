import { createHash, randomInt } from "node:crypto";
import { resultOfWrite, transactionOf } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { getQuery } from "../../store/queries.ts";
import type { LeaseId } from "../../store/records.ts";
import type { WriteOptions } from "../options.ts";
import type { RawClient } from "../raw-client.ts";
import type { Scope } from "../scope.ts";

const RANDOM_BITS = 32n;
/** If a clean-up fails, the lease ends by itself. */
const CLEAN_UP = { timeoutMs: 1_000, hadTurn: true };

/**
 * Writes a key under a new lease. A key that is written again and again must not use up the cluster's leases. So the id
 * of the lease begins with a hash of the key, by which the next such write recognizes and revokes it.
 */
export async function putWithTtl(
  { raw, guards }: Pick<Scope<unknown>, "raw" | "guards">,
  { key, value, ttlMs }: { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttlMs: number },
  options: WriteOptions,
): Promise<{ readonly revision: number }> {
  const { prevRevision = null } = options;
  const left = raw.calls.deadline(options);
  // To prepare 50,000 grants at once would block renewals for seconds.
  await raw.calls.paced();
  const mark = createHash("sha256").update(key).digest().readBigUInt64BE() >> (RANDOM_BITS + 1n);
  for (;;) {
    const lease = (mark << RANDOM_BITS) | BigInt(randomInt(2 ** Number(RANDOM_BITS)));
    const put = { type: "put", key, value, lease } as const;
    const { compares, success, failure } = transactionOf(put, prevRevision);
    const transaction = { compares, success: [{ ...getQuery(key), only: "keys" } as const, ...success], failure };
    await raw.grantLease({ ttlMs, id: lease }, left());
    try {
      const result = await raw.execute(transaction, { ...left(), guards, hadTurn: true });
      const written = resultOfWrite(
        put,
        { ...result, results: result.results.slice(-1) },
        { prevRevision, guard: null },
      );
      const [before] = result.results;
      const replaced = before?.type === "range" ? before.items[0]?.lease : undefined;
      if (replaced !== undefined && replaced >> RANDOM_BITS === mark)
        await revokeIfUnused(raw, replaced).catch(() => {});
      return written;
    } catch (error) {
      if (!(error instanceof SynodError) || error.outcomeUnknown) throw error;
      // An outage between the two writes can outlast a short TTL.
      if (error.code === "SYNOD_ERR_NO_SUCH_LEASE") continue;
      await raw.revokeLease(lease, CLEAN_UP).catch(() => {});
      throw error;
    }
  }
}

/** Somebody may have attached further keys to the lease. */
async function revokeIfUnused(raw: RawClient, id: LeaseId): Promise<void> {
  const { keys } = await raw.read({ type: "lease", id, keys: true }, CLEAN_UP);
  if (keys.length === 0) await raw.revokeLease(id, CLEAN_UP);
}
