import { type Command, encodeCommand, type RetryToken, NO_RETRY } from "../../../store/commands.ts";
import { ALL_KEYS, keysWithPrefix, oneKey } from "../../../store/key-range.ts";
import { keyFromText } from "../../../store/key.ts";
import type { Query, QueryResult } from "../../../store/queries.ts";
import { type LeaseId, NO_LEASE, type RangeItem } from "../../../store/records.ts";
import type { Result } from "../../../store/results.ts";
import type { Compare, Operation, Transaction } from "../../../store/transactions/transaction.ts";
import type { ClientDeps } from "../client-deps.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";

const KEYS = 4;
const LOCK = "lock/";
/** Only holders of the lock write this key, each with its fencing token. */
export const GUARDED_KEY = "guarded";
/** The longest TTL of a lease. */
export const MAX_TTL_MS = 3_000;
const MEAN_PAUSE_MS = 80;
const RETRIES = 5;

interface Session {
  readonly lease: LeaseId;
  readonly ttlMs: number;
  /** The client renews the lease until this time, then abandons it as if it had died. */
  readonly untilMs: number;
  /** Whether the client has begun to revoke the lease. */
  revoked: boolean;
}

/**
 * A client that uses transactions, leases and a lock, and records every response. Each of its sessions has its own
 * lease. Most sessions end without cleaning up. The others revoke their lease, and the next one reuses its id.
 */
export class Coordinator {
  readonly #deps: ClientDeps;
  readonly #number: number;
  #count = 0;

  constructor(deps: ClientDeps, number: number) {
    this.#deps = deps;
    this.#number = number;
    this.#pause(() => this.#live());
  }

  #pause(task: () => void): void {
    const { after, random, stopped } = this.#deps;
    after(random.exponential(MEAN_PAUSE_MS), () => stopped() || task());
  }

  /** A number that no other request uses. */
  #unique(): number {
    this.#count += 1;
    return this.#count * 100 + this.#number;
  }

  #live(reusedId?: LeaseId): void {
    const { random } = this.#deps;
    const number = this.#unique();
    const id = reusedId ?? BigInt(number);
    const ttlMs = random.pick([300, 1_000, MAX_TTL_MS]);
    const nonce = this.#unique();
    const retry = { kind: "key", key: `lease ${number}` } as const;
    this.#renew({ type: "grantLease", id, ttlMs, nonce, retry }, { lease: id, ttlMs, revoked: false }, (granted) => {
      if (!granted) return this.#pause(() => this.#live());
      const untilMs = this.#deps.nowMs() + random.exponential(3 * ttlMs);
      const session = { lease: id, ttlMs, untilMs, revoked: false };
      this.#keepAlive(session);
      this.#act(session);
    });
  }

  /**
   * Ends a session and starts the next. Sometimes revokes the lease and reuses its id, to test that a late duplicate of
   * the revocation does not end the new lease (rule 22, exactly once).
   */
  #end(session: Session): void {
    if (!this.#deps.random.chance(0.3)) return this.#live();
    session.revoked = true;
    const retry = { kind: "key", key: `revoke ${this.#unique()}` } as const;
    this.#write({ type: "revokeLease", id: session.lease, retry }, (result) =>
      result === null ? this.#live() : this.#live(session.lease),
    );
  }

  /** Sends a grant or renewal, and notes it if it was acknowledged. */
  #renew(command: Command, session: Omit<Session, "untilMs">, done: (renewed: boolean) => void): void {
    const { lease: id, ttlMs } = session;
    const sentMs = this.#deps.nowMs();
    this.#write(command, (result) => {
      const renewed = result?.type === "leaseGranted" || result?.type === "leaseRenewed";
      // A retried grant does not restart the TTL, so it counts as a renewal only if the full TTL remains.
      const isFull = result?.type !== "leaseGranted" || result.remainingMs === ttlMs;
      // Do not record a renewal that is answered after the revocation: it may have reached a new lease with this id.
      if (renewed && isFull && !session.revoked) this.#deps.journal.renewals.push({ id, ttlMs, sentMs });
      done(renewed);
    });
  }

  #keepAlive(session: Session): void {
    const { after, nowMs, stopped } = this.#deps;
    after(session.ttlMs / 3, () => {
      if (stopped() || nowMs() >= session.untilMs) return;
      this.#renew({ type: "renewLease", id: session.lease }, session, () => this.#keepAlive(session));
    });
  }

  /** Runs operations one at a time while the session lasts. */
  #act(session: Session): void {
    this.#pause(() => {
      if (this.#deps.nowMs() >= session.untilMs) return this.#end(session);
      const next = (): void => this.#act(session);
      const draw = this.#deps.random.next();
      if (draw < 0.5) this.#transact(this.#drawTransaction(session), next);
      else if (draw < 0.74) this.#read(this.#drawQuery(), next);
      else if (draw < 0.75) this.#compact(next);
      else this.#useLock(session, next);
    });
  }

  #transact(transaction: Transaction, done: (result: (Result & { type: "transaction" }) | null) => void): void {
    const retry: RetryToken = this.#deps.random.chance(0.5)
      ? { kind: "key", key: `coordinator ${this.#unique()}` }
      : NO_RETRY;
    this.#write({ type: "transaction", transaction, retry }, (result) =>
      done(result?.type === "transaction" ? result : null),
    );
  }

  /** Retries a write until it gets a response, if retrying is safe. */
  #write(command: Command, done: (result: Result | null) => void): void {
    const { journal, nowMs, after, random } = this.#deps;
    const bytes = encodeCommand(command);
    const floor = journal.newest;
    const sentMs = nowMs();
    const isRepeatable = !("retry" in command) || command.retry.kind !== "none";
    const attempt = (left: number): void => {
      this.#deps.send(bytes, (outcome) => {
        const result = outcome instanceof SynodError || outcome?.type === "refused" ? null : outcome;
        if (result === null && isRepeatable && left > 0) return after(50 * random.next(), () => attempt(left - 1));
        if (result !== null) {
          journal.acknowledged.push({ command: bytes, result, sentMs });
          // Check that the revision is at least `floor`, the newest one seen before the first attempt. A later bound
          // would be wrong, because a retried transaction returns its original revision.
          if (result.type === "transaction") journal.heard(result.revision, floor, "a transaction");
        }
        done(result);
      });
    };
    attempt(RETRIES);
  }

  #read(query: Query, done: (result: QueryResult | null) => void): void {
    const { journal } = this.#deps;
    const floor = journal.newest;
    this.#deps.read(query, (result) => {
      if (result !== null) {
        journal.heard(result.revision, floor, "a read");
        journal.answered.push({ query, result });
      }
      done(result);
    });
  }

  #compact(done: () => void): void {
    const { journal, random, send } = this.#deps;
    const revision = Math.max(1, journal.newest - random.below(200));
    send(encodeCommand({ type: "compact", revision, retry: NO_RETRY }), done);
  }

  #drawKey(): Uint8Array {
    return keyFromText(`t${this.#deps.random.below(KEYS)}`);
  }

  #drawQuery(): Query {
    const { random } = this.#deps;
    const range = random.pick([ALL_KEYS, keysWithPrefix(keyFromText("t")), oneKey(this.#drawKey())]);
    return { type: "range", ...range, revision: 0, limit: random.pick([0, 1, 2]) };
  }

  #drawTransaction(session: Session): Transaction {
    const { random } = this.#deps;
    const operations = (): Operation[] => {
      // A branch that changes the same key twice would be rejected, so each key gets at most one operation.
      const keys = Array.from({ length: KEYS }, (_, number) => keyFromText(`t${number}`));
      return keys.filter(() => random.chance(0.5)).map((key) => this.#drawOperation(key, session));
    };
    return {
      compares: random.chance(0.5) ? [this.#drawCompare()] : [],
      success: operations(),
      failure: random.chance(0.3) ? operations() : [],
    };
  }

  #drawOperation(key: Uint8Array, { lease }: Session): Operation {
    const { random } = this.#deps;
    const returnPrevious = random.chance(0.3);
    if (random.chance(0.2)) return { type: "delete", ...oneKey(key), returnPrevious };
    if (random.chance(0.2)) return { type: "range", ...ALL_KEYS, revision: 0, limit: 0 };
    const value = keyFromText(`value ${this.#unique()}`);
    if (random.chance(0.2))
      return { type: "put", key, value, lease: NO_LEASE, ttlMs: random.pick([300, 1_000]), returnPrevious };
    return { type: "put", key, value, lease: random.chance(0.3) ? lease : NO_LEASE, returnPrevious };
  }

  #drawCompare(): Compare {
    const { random, journal } = this.#deps;
    const target = random.pick(["version", "modRevision", "createRevision"] as const);
    const relation = random.pick(["equal", "notEqual", "greater", "less"] as const);
    const operand = target === "version" ? random.below(4) : Math.max(0, journal.newest - random.below(20));
    return { ...oneKey(this.#drawKey()), target, relation, operand };
  }

  /**
   * Joins the queue for the lock, and writes under its guard if it is first. A holder that was paused for too long
   * still tries to write, and the guard must stop it (rule 23, fencing tokens).
   */
  #useLock({ lease, ttlMs }: Session, done: () => void): void {
    const key = keyFromText(`${LOCK}${lease.toString(16)}`);
    const join: Transaction = {
      compares: [{ ...oneKey(key), target: "createRevision", relation: "equal", operand: 0 }],
      success: [{ type: "put", key, value: new Uint8Array(0), lease, returnPrevious: false }],
      failure: [],
    };
    this.#transact(join, () => {
      this.#read({ type: "range", ...keysWithPrefix(keyFromText(LOCK)), revision: 0, limit: 0 }, (queue) => {
        const first = queue?.type === "range" ? firstOf(queue.items) : undefined;
        if (first === undefined || Buffer.compare(first.key, key) !== 0) return done();
        // Some holders are delayed, as if they had been paused until after their lease expired.
        const delayMs = this.#deps.random.chance(0.3) ? 2 * ttlMs : 0;
        this.#deps.after(delayMs, () => this.#writeGuarded(key, first.createRevision, done));
      });
    });
  }

  #writeGuarded(key: Uint8Array, token: number, done: () => void): void {
    const value = keyFromText(`${token}`);
    const write: Transaction = {
      compares: [{ ...oneKey(key), target: "createRevision", relation: "equal", operand: token }],
      success: [{ type: "put", key: keyFromText(GUARDED_KEY), value, lease: NO_LEASE, returnPrevious: false }],
      failure: [],
    };
    this.#transact(write, done);
  }
}

function firstOf(items: readonly RangeItem[]): RangeItem | undefined {
  return items.toSorted((a, b) => a.createRevision - b.createRevision)[0];
}
