import { LIMITS } from "../../src/base/limits.ts";
import type { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { keyAt, PREFIX } from "./states.ts";

/**
 * A request is one choice from each row. Each kind of request uses the rows that apply to it, as far as its protocol
 * can express them. A choice that appears twice is twice as likely.
 */
const GRAMMAR = {
  protocol: ["http", "websocket", "grpc", "gateway", "gatewayH2"],
  // oxfmt-ignore
  kind: [
    "range", "range", "range", "range", "put", "put", "put", "put", "watch", "watch", "watch", "delete",
    "grant", "renew", "revoke", "lease", "leases", "compact", "status",
  ],
  keys: ["one", "some", "all"],
  /** Reads and watches begin in the past. */
  past: [false, true],
  /** The answer has the previous records, or the keys of a lease. Over gRPC, a range uses `RangeStream`. */
  details: [false, true],
  only: [null, null, "keys", "count"],
  sortBy: [null, "key", "modRevision", "value"],
  limit: [1, 10_000, 0],
  valueBytes: [0, 100, 100 * 1024, 1_000 * 1024],
  /** etcd's `ignore_value`. */
  keepsValue: [false, true],
  leased: [false, true],
  /** Null, or a transaction: how many transactions it nests at each level. The innermost ones have the steps. */
  nesting: [null, null, null, [], [], [], [8], [64], [32, 30], [4, 4, 4, 4], [1, 1, 1, 1, 1, 1, 1]],
  steps: [0, 1, 1, 1, 8, 60, 128],
  compares: [0, 1, 1, 16, 128],
  compareBy: ["version", "value"],
  /** Whether the compares hold. The steps are in the branch that runs. */
  holds: [true, false],
  watches: [1, 100, 5_000],
  /** The ranges of these watches share their start. Each has an end of its own, which is this much longer. */
  endBytes: [0, 4, 1_000, 8_000],
} as const;

type Grammar = typeof GRAMMAR;
export type Request = { readonly [Row in keyof Grammar]: Grammar[Row][number] };

const ROWS = Object.keys(GRAMMAR) as (keyof Grammar)[];
/** A little less than etcd's limit on a request. */
const MAX_BYTES = 1_400 * 1024;

/** Draws a legal request. With a parent, it differs from that in a few rows. */
export function drawRequest(
  random: SeededRandom,
  protocols: readonly Request["protocol"][],
  parent?: Request,
): Request {
  for (;;) {
    const rows = parent === undefined ? ROWS : [random.pick(ROWS), random.pick(ROWS), random.pick(ROWS)];
    const choices = rows.map((row) => [row, random.pick<unknown>(GRAMMAR[row])]);
    const request = { ...parent, ...Object.fromEntries(choices) } as Request;
    if (protocols.includes(request.protocol) && isLegal(request)) return request;
  }
}

function isLegal(request: Request): boolean {
  const { protocol, kind, nesting, steps, compares } = request;
  if (kind === "watch") return request.watches * request.endBytes <= 4 * MAX_BYTES;
  if (nesting === null) return true;
  let [around, innermost, nested] = [0, 1, 0];
  for (const width of nesting) {
    around += width;
    innermost *= width;
    nested += innermost;
  }
  const partBytes = protocol === "http" || protocol.startsWith("gateway") ? 96 : 44;
  const valueBytes = kind === "put" && !request.keepsValue ? request.valueBytes : 0;
  return (
    around + Math.max(steps, compares) <= LIMITS.branchSteps.value &&
    nested + innermost * steps <= LIMITS.totalSteps.value &&
    innermost * compares <= LIMITS.totalConditions.value &&
    innermost * ((steps + compares) * partBytes + steps * valueBytes) <= MAX_BYTES
  );
}

/** Whether the request leaves less of the state for the next one. */
export function destroys({ kind }: Request): boolean {
  return kind === "delete" || kind === "revoke" || kind === "compact";
}

/** The prefix of the keys that a request names. No other key begins with the first one. */
export function prefixOf({ keys }: Request): string {
  return { one: keyAt(0), some: keyAt(0).slice(0, -2), all: PREFIX }[keys];
}

/** The end of the request's range, or of its watch with this index. */
export function endOf(request: Request, watch?: number): string {
  const own = watch === undefined || request.endBytes === 0 ? "" : String(watch).padEnd(request.endBytes, ".");
  return `${prefixOf(request)}~${own}`;
}

/** Builds the nested transactions of a request. `step` gets another index each time, so that no key is put twice. */
export function nest<Step, Transaction>(
  { nesting, steps }: Request,
  build: {
    step(index: number): Step;
    innermost(steps: Step[]): Transaction;
    outer(inner: Transaction[]): Transaction;
  },
): Transaction {
  let index = 0;
  const level = ([width, ...deeper]: readonly number[]): Transaction =>
    width === undefined
      ? build.innermost(Array.from({ length: steps }, () => build.step(index++)))
      : build.outer(Array.from({ length: width }, () => level(deeper)));
  return level(nesting ?? []);
}

export function valueOf({ valueBytes, keepsValue }: Request): string {
  return keepsValue ? "" : "v".repeat(valueBytes);
}
