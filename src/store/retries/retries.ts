import { atLimit } from "../../base/errors/limit-reached.ts";
import { assert } from "../../base/codec/assert.ts";
import type { CommandFields } from "../command-fields.ts";
import { RETRY_KEY, RETRY_NONE, RETRY_SESSION } from "../command-table.ts";
import type { Digest } from "../../base/codec/digest.ts";
import { byteStringOf, type ByteString } from "../key.ts";
import type { Owner } from "../owners/owner.ts";
import { refused, type Result } from "../results.ts";
import { withoutRecords } from "../transactions/result-codec.ts";
import type { IdempotencyTable } from "./idempotency-table.ts";
import { answerRepetition, type RecordedResult } from "../../engine/state/recorded-result.ts";
import type { Session } from "../../engine/state/session.ts";
import type { SessionTable } from "../../engine/state/session-table.ts";

/** Recognizes repeated writes and answers them with their first result (rule 22, exactly once). */
export class Retries {
  readonly #idempotencyKeys: IdempotencyTable;
  readonly #sessions: SessionTable;
  /** The owner, the idempotency key and the session of the write that `answer` last let through, for `record`. */
  #owner = "";
  #idempotencyKey: ByteString = "";
  #session: Session | null = null;

  constructor(idempotencyKeys: IdempotencyTable, sessions: SessionTable) {
    this.#idempotencyKeys = idempotencyKeys;
    this.#sessions = sessions;
  }

  /**
   * Returns the response to a write that must not be executed: a duplicate, or a refusal. Null means that the write
   * must be executed, and its result recorded. `body` is the digest of the command's body, which identifies the
   * request.
   */
  answer(command: Uint8Array, fields: CommandFields, body: Digest, logTimeMs: number, owner: Owner): Result | null {
    switch (fields.retry) {
      case RETRY_KEY: {
        this.#owner = owner.name;
        this.#idempotencyKey = byteStringOf(command, fields.idempotencyStart, fields.idempotencyEnd);
        const recorded = this.#idempotencyKeys.find(this.#owner, this.#idempotencyKey, logTimeMs);
        return recorded === null ? null : answerRepetition(recorded, body);
      }
      case RETRY_SESSION:
        return this.#answerInSession(fields, body, logTimeMs, owner);
      default:
        return null;
    }
  }

  /**
   * The result of an acknowledged sequence number is gone. The request may have been executed, so the response must not
   * claim otherwise. A sequence number beyond the window was certainly not executed. That refusal is not recorded, so
   * the client can send the request again once it has acknowledged more results.
   */
  #answerInSession(
    { session: id, sequence, acknowledged }: CommandFields,
    body: Digest,
    logTimeMs: number,
    owner: Owner,
  ): Result | null {
    const session = this.#sessions.use(id, acknowledged, logTimeMs, owner);
    if (session === null) return refused("SYNOD_ERR_SESSION_EXPIRED");
    if (sequence <= session.acknowledged) return refused("SYNOD_ERR_OUTCOME_UNKNOWN");
    const recorded = session.result(sequence);
    if (recorded !== undefined) return answerRepetition(recorded, body);
    this.#session = session;
    return this.#sessions.isBeyondWindow(session, sequence)
      ? atLimit("sessionWindow", refused("SYNOD_ERR_BUSY"))
      : null;
  }

  /** Records the result of the write that `answer` last let through. */
  record({ retry, sequence }: CommandFields, body: Digest, result: Result, logTimeMs: number): void {
    if (retry === RETRY_NONE) return;
    if (isForgotten(result)) return;
    const recorded: RecordedResult = { low: body.low, high: body.high, result: remembered(result) };
    if (retry === RETRY_KEY)
      return this.#idempotencyKeys.record(this.#owner, this.#idempotencyKey, recorded, logTimeMs);
    assert(this.#session !== null, "a write in a session was let pass before its result is recorded");
    this.#sessions.record(this.#session, sequence, recorded);
  }
}

/**
 * Whether this is a refusal that is not recorded, so that another copy of the write can still succeed: once the caller
 * has the right, its session has room, or there is room for another lease.
 */
export function isForgotten(result: Result): boolean {
  if (result.type !== "refused") return result.type === "denied";
  return result.code === "SYNOD_ERR_BUSY" || result.code === "SYNOD_ERR_TOO_MANY_LEASES";
}

/** The records that a transaction read could take any amount of memory, so they are not kept. */
function remembered(result: Result): Result {
  if (result.type !== "transaction") return result;
  const { revision, succeeded, results } = withoutRecords(result);
  return { type: "transaction", repeated: true, revision, succeeded, results };
}
