import type { Consistency, Service } from "../api/service.ts";
import { ALL_KEYS } from "../store/key-range.ts";
import { getQuery } from "../store/queries.ts";

/** Resolves once the member's state is recent enough for a read with this `consistency`. Fails as that read would. */
export function catchUp(service: Pick<Service, "read">, consistency: Consistency = "linearizable"): Promise<void> {
  return new Promise((resolve, reject) => {
    service.read(getQuery(ALL_KEYS.start), consistency, (outcome) =>
      outcome instanceof Error ? reject(outcome) : resolve(),
    );
  });
}
