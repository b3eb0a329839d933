const MIB = 1024 * 1024;

/** The baseline memory of a member with no state: Node.js, the code, and short-lived request objects. */
const PROCESS_BYTES = 128 * MIB;
/**
 * Even a member with hardly any memory gets this much for its state, so that it returns an error instead of crashing at
 * startup.
 */
const MIN_REST_BYTES = 32 * MIB;

/**
 * How the memory beyond `PROCESS_BYTES` is divided. An eighth is left for the newest log entries, and for garbage.
 * `WRITES_SHARE` does not count toward the sum, because `CLIENTS_SHARE` already covers waiting writes.
 */
const STATE_SHARE = 10 / 16;
const AHEAD_SHARE = 1 / 12;
const WRITES_SHARE = 1 / 16;
const CLIENTS_SHARE = 1 / 6;

/**
 * The share of memory that is deducted from the state's quota for untracked overhead: the JavaScript heap swells under
 * load, and bursts of small buffers fragment glibc's heap. Decision 46 has the measurements.
 */
const RESERVE_SHARE = 3 / 10;
/**
 * `RESERVE_SHARE` applies only to process memory above this size. The smallest member needs its whole quota, because
 * the per-client limits are sized for it.
 */
const RESERVE_FROM_BYTES = 192 * MIB;
const MAX_RESERVE_BYTES = 96 * MIB;

/** The store can address less than 16 GiB of memory. */
const MAX_STATE_BYTES = 12 * 1024 * MIB;
const MAX_AHEAD_BYTES = 512 * MIB;
const MAX_WRITES_BYTES = 64 * MIB;
/** The smallest budget for pending writes: room for a few of the largest requests. */
const MIN_WRITES_BYTES = 8 * MIB;
/** The largest memory budget for clients. It keeps a response below gRPC's limit of 2 GiB. */
const MAX_CLIENTS_BYTES = 2_048 * MIB;
/** The smallest memory budget for clients. The largest response fits in half of it. */
const MIN_CLIENTS_BYTES = 16 * MIB;

/** How a member divides the memory that its process may use. All in bytes. */
export interface MemoryPlan {
  /** All memory that the process may use. */
  readonly processBytes: number;
  /** Commands that grow the state are refused once it reaches this size. */
  readonly quotaBytes: number;
  /** The budget for new entries that a member accepts while it still fetches earlier ones. */
  readonly aheadBytes: number;
  /** The budget for client writes that are waiting for a response. */
  readonly writesBytes: number;
  /** The memory for clients, which covers connections, requests, watches and responses on all ports. */
  readonly clientsBytes: number;
}

/** A plan for tests and simulations, which share one process. */
export const LARGE_MEMORY: MemoryPlan = planMemory(4_096 * MIB, 2_048 * MIB);

/**
 * `processBytes` is the memory that the process may use. `heapBytes` is the limit of the JavaScript heap. Leases and
 * sessions live there, and the garbage collector needs as much room again, so they count twice toward the quota. As
 * long as the quota does not exceed the heap limit, they therefore use less than half of the heap.
 */
export function planMemory(processBytes: number, heapBytes: number): MemoryPlan {
  const rest = Math.max(MIN_REST_BYTES, processBytes - PROCESS_BYTES);
  const reserve = Math.min(Math.max(0, processBytes - RESERVE_FROM_BYTES) * RESERVE_SHARE, MAX_RESERVE_BYTES);
  const quotaBytes = Math.floor(Math.min(rest * STATE_SHARE - reserve, heapBytes, MAX_STATE_BYTES));
  return {
    processBytes,
    quotaBytes,
    aheadBytes: Math.floor(Math.min(rest * AHEAD_SHARE, MAX_AHEAD_BYTES)),
    writesBytes: Math.floor(Math.min(Math.max(rest * WRITES_SHARE, MIN_WRITES_BYTES), MAX_WRITES_BYTES)),
    clientsBytes: Math.floor(Math.min(Math.max(rest * CLIENTS_SHARE, MIN_CLIENTS_BYTES), MAX_CLIENTS_BYTES)),
  };
}

/** The sizes of the JavaScript heap, in bytes. */
export interface HeapPlan {
  /** Each half of the young generation. Most allocations are garbage within a millisecond, and die there cheaply. */
  readonly youngBytes: number;
  /**
   * The old generation may grow to this size without a full collection. V8 counts the log's buffers toward it, and
   * would otherwise collect twice a second under load.
   */
  readonly firstOldBytes: number;
  /** The size limit of V8's old generation, chosen large enough that it never lowers the state's quota. */
  readonly oldBytes: number;
}

/** The heap for a process that may use `processBytes`. */
export function planHeap(processBytes: number): HeapPlan {
  const rest = Math.max(MIN_REST_BYTES, processBytes - PROCESS_BYTES);
  return {
    youngBytes: Math.min(Math.max(rest / 48, 2 * MIB), 8 * MIB),
    firstOldBytes: Math.min(rest / 6, 64 * MIB),
    oldBytes: Math.max((PROCESS_BYTES + rest) / 2, planMemory(processBytes, Infinity).quotaBytes),
  };
}
