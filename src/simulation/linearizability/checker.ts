import { prepareKey } from "./key-history.ts";
import type { Operation } from "./operation.ts";
import { RegisterSearch, type SearchBudget } from "./register-search.ts";
import { UNNAMED } from "./register-state.ts";
import { revisionContradiction, staleRead } from "./revision-order.ts";

/** Limits of one check. If one is exceeded, the verdict is "undecided", never "ok". */
export interface CheckBounds {
  readonly maxOperations: number;
  readonly maxSteps: number;
  readonly maxDeadEnds: number;
}

export const DEFAULT_BOUNDS: CheckBounds = {
  maxOperations: 5_000_000,
  maxSteps: 1_000_000_000,
  maxDeadEnds: 2_000_000,
};

/** Responses that no correct store could give. */
export interface Violation {
  /** The key, or undefined if operations on several keys contradict each other. */
  readonly key: string | undefined;
  readonly reason: string;
  /** The operations that show the violation, at most MAX_SHOWN. */
  readonly operations: readonly Operation[];
}

export type Verdict =
  | { readonly verdict: "ok"; readonly operations: number; readonly keys: number }
  | { readonly verdict: "violation"; readonly violations: readonly Violation[] }
  | { readonly verdict: "undecided"; readonly reason: string };

const MAX_SHOWN = 40;

/**
 * Checks whether a history could come from one atomic store that started out empty. Each key is a register with put,
 * get, delete, and compare-and-set and compare-and-delete by revision. A single store-wide revision increases with
 * every write.
 *
 * Keys are independent registers, so each is searched separately (linearizability is local). The store's revision ties
 * them together and is checked across all keys. Operations with an unknown outcome may have taken effect at any time
 * after their start, or never.
 *
 * Returns every key with a violation. A violation is certain even if other keys are undecided.
 */
export function checkHistory(operations: readonly Operation[], bounds: CheckBounds = DEFAULT_BOUNDS): Verdict {
  if (operations.length > bounds.maxOperations) {
    return {
      verdict: "undecided",
      reason: `${operations.length} operations exceed the limit of ${bounds.maxOperations}`,
    };
  }
  const budget: SearchBudget = { steps: bounds.maxSteps, deadEnds: bounds.maxDeadEnds };
  const byKey = Map.groupBy(operations, (operation) => operation.key);
  const violations: Violation[] = [];
  let exhausted: string | undefined;
  for (const [key, own] of byKey) {
    const outcome = checkKey(key, own, budget);
    if (outcome === "exhausted") exhausted ??= key;
    else if (outcome !== undefined) violations.push(outcome);
  }
  const order = revisionContradiction(operations);
  if (order !== undefined) violations.push({ key: undefined, ...order });
  if (violations.length > 0) return { verdict: "violation", violations };
  if (exhausted !== undefined)
    return { verdict: "undecided", reason: `the search for key ${exhausted} exceeded its limits` };
  return { verdict: "ok", operations: operations.length, keys: byKey.size };
}

function checkKey(
  key: string,
  operations: readonly Operation[],
  budget: SearchBudget,
): Violation | "exhausted" | undefined {
  const prepared = prepareKey(operations);
  if ("reason" in prepared) return { key, ...prepared };
  const stale = staleRead(operations);
  if (stale !== undefined) return { key, ...stale };
  const result = new RegisterSearch(prepared, budget).run();
  switch (result.is) {
    case "linearizable":
      return undefined;
    case "exhausted":
      return "exhausted";
    case "not-linearizable": {
      const { revision } = result.state;
      const state =
        revision === 0 ? "absent" : revision === UNNAMED ? "written by an unknown write" : `at revision ${revision}`;
      const reason = `after ${result.placed} operations, with the key ${state}, no order explains the first operation below`;
      return {
        key,
        reason,
        operations: [result.stuck, ...result.around.filter((it) => it !== result.stuck)].slice(0, MAX_SHOWN),
      };
    }
  }
}
