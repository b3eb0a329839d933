import { LIMITS } from "../base/limits.ts";
import { TRANSACTION_LIMITS, type TransactionLimits } from "../store/transactions/check.ts";

/** The protobuf fields allowed per transaction step: enough for a compare, a success and a failure operation. */
const FIELDS_PER_STEP = 16;

export interface RequestOptions {
  /** How many conditions a transaction may have, and how many steps in each branch. */
  readonly etcdMaxTxnOps?: number;
  readonly etcdMaxRequestBytes?: number;
}

/**
 * The limits of this member's etcd port. It checks a request only before it proposes it, so members with different
 * limits still apply the same log.
 */
export interface RequestLimits {
  readonly bytes: number;
  /**
   * The transport's size limit for a message. It exceeds the limit for a request, so that a slightly oversized request
   * gets the etcd error that clients expect.
   */
  readonly messageBytes: number;
  readonly fields: number;
  readonly transaction: TransactionLimits;
}

export function requestLimits(options: RequestOptions): RequestLimits {
  const { etcdMaxTxnOps: steps = TRANSACTION_LIMITS.branchSteps } = options;
  const { etcdMaxRequestBytes: bytes = LIMITS.etcdRequestBytes.value } = options;
  return {
    bytes,
    messageBytes: bytes + 512 * 1024,
    fields: Math.max(LIMITS.etcdFields.value, steps * FIELDS_PER_STEP),
    transaction: {
      branchSteps: steps,
      totalSteps: Math.max(TRANSACTION_LIMITS.totalSteps, 2 * steps),
      totalConditions: Math.max(TRANSACTION_LIMITS.totalConditions, steps),
    },
  };
}
