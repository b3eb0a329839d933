import { buildTransaction, type RawRequest } from "../../src/api/transaction-request.ts";
import { encodeCommand, type RetryToken } from "../../src/store/commands.ts";
import { keyFromText, keyToText } from "../../src/store/key.ts";
import { keysWithPrefix, rangeAfter } from "../../src/store/key-range.ts";
import { DEFAULT_STATE_LIMITS, type StateLimits } from "../../src/store/limits.ts";
import type { LeaseId, RangeResult } from "../../src/store/records.ts";
import { StateRestorer } from "../../src/engine/state/restorer.ts";
import type { Result } from "../../src/store/results.ts";
import type { StateSnapshot } from "../../src/engine/state/snapshot.ts";
import { storeMachine, StoreState } from "../../src/store/store-state.ts";

/** A ballot for `advanceTime` commands. No leader has a lower one. */
export const TIME_BALLOT = new Uint8Array(23);

const NONE: RetryToken = { kind: "none" };

export interface WriteOptions {
  readonly prevRevision?: number;
  readonly retry?: RetryToken;
}

export function put(key: string, value: string, { prevRevision, retry = NONE }: WriteOptions = {}): Uint8Array {
  const fields = { key: keyFromText(key), value: keyFromText(value), prevRevision: prevRevision ?? null, retry };
  return encodeCommand({ type: "put", ...fields });
}

export function del(key: string, { prevRevision, retry = NONE }: WriteOptions = {}): Uint8Array {
  return encodeCommand({ type: "delete", key: keyFromText(key), prevRevision: prevRevision ?? null, retry });
}

export function inSession(session: number, sequence: number, acknowledged = 0): WriteOptions {
  return { retry: { kind: "session", session, sequence, acknowledged } };
}

export function withKey(key: string): WriteOptions {
  return { retry: { kind: "key", key } };
}

export function transaction(request: RawRequest, { retry = NONE }: WriteOptions = {}): Uint8Array {
  return encodeCommand({ type: "transaction", transaction: buildTransaction(request), retry });
}

/** A state machine that applies each command in its own slot. */
export class Machine {
  state: StoreState;

  constructor(limits: Partial<StateLimits> = {}) {
    this.state = new StoreState({ ...DEFAULT_STATE_LIMITS, ...limits });
  }

  apply(command: Uint8Array): Result {
    return this.state.apply(this.state.slot + 1, command);
  }

  openSession(): number {
    const result = this.apply(encodeCommand({ type: "openSession" }));
    if (result.type !== "sessionOpened") throw new Error(`not opened: ${result.type}`);
    return result.session;
  }

  closeSession(session: number): Result {
    return this.apply(encodeCommand({ type: "closeSession", session }));
  }

  /** Runs a transaction that the state machine does not refuse. */
  run(request: RawRequest, options: WriteOptions = {}): Result & { readonly type: "transaction" } {
    const result = this.apply(transaction(request, options));
    if (result.type !== "transaction") throw new Error(`refused: ${JSON.stringify(result)}`);
    return result;
  }

  grant(id: LeaseId, ttlMs = 10_000, nonce = 1): Result {
    return this.apply(
      encodeCommand({ type: "grantLease", id, ttlMs, nonce, retry: { kind: "key", key: `grant ${id} ${nonce}` } }),
    );
  }

  renew(id: LeaseId): Result {
    return this.apply(encodeCommand({ type: "renewLease", id }));
  }

  revoke(id: LeaseId): Result {
    return this.apply(encodeCommand({ type: "revokeLease", id, retry: { kind: "none" } }));
  }

  advanceTo(timeMs: number): Result {
    return this.apply(encodeCommand({ type: "advanceTime", timeMs, ballot: TIME_BALLOT }));
  }

  /** The value of a key as text, or null. */
  text(key: string): string | null {
    const record = this.state.get(keyFromText(key));
    return record === null ? null : keyToText(record.value);
  }
}

/** All of a snapshot's bytes. */
export function bytesOfSnapshot(snapshot: StateSnapshot): Buffer {
  return Buffer.concat([...snapshot.chunks()]);
}

/** Restores from `bytes` in pieces of `pieceBytes`. */
export function restore(bytes: Uint8Array, pieceBytes = 1000, limits: Partial<StateLimits> = {}): StoreState {
  const restorer = new StateRestorer(storeMachine({ ...DEFAULT_STATE_LIMITS, ...limits }));
  for (let at = 0; at < bytes.length; at += pieceBytes) restorer.push(bytes.subarray(at, at + pieceBytes));
  return restorer.finish();
}

/** The keys with a prefix, after one of them if that is given. */
export function listKeys(state: StoreState, prefix = "", limit = 1_000_000, after?: string): RangeResult {
  const range = rangeAfter(keysWithPrefix(keyFromText(prefix)), after === undefined ? undefined : keyFromText(after));
  return state.answer({ type: "range", ...range, revision: 0, limit }) as RangeResult & { readonly type: "range" };
}

/** Every key with its record, as plain text. */
export function contents(state: StoreState): unknown[] {
  const { items } = listKeys(state);
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
  return items.map(({ key, value, lease, ...rest }) => {
    return { key: hex(key), value: hex(value), lease: `${lease}`, ...rest };
  });
}
