import { hash, randomUUID } from "node:crypto";
import type { FastifyReply } from "fastify";
import { keyOf } from "../../api/bytes.ts";
import {
  createdAt,
  foundRoom,
  hasTurn,
  isTaken,
  joinTransaction,
  type LockName,
  type QueueReader,
  refuseBesideLock,
} from "../../api/lock-queue.ts";
import type { Service } from "../../api/service.ts";
import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { NO_RETRY } from "../../store/commands.ts";
import { oneKey } from "../../store/key-range.ts";
import { leaseFromText, leaseToText } from "../../store/leases/lease-text.ts";
import { otherLimit, queueName } from "../../store/locks/semaphore-limit.ts";
import { answerOf, turnRequest } from "../../store/locks/turn.ts";
import { ownKey } from "../../store/own-keys.ts";
import { getQuery } from "../../store/queries.ts";
import type { KeyRecord, LeaseId, RangeResult } from "../../store/records.ts";
import type { Transaction, TransactionResult } from "../../store/transactions/transaction.ts";
import { firstBatch } from "../service/first-batch.ts";
import { chargedWatch } from "./charged-watch.ts";
import { encode, write } from "./commands.ts";
import { readerOf } from "./response-context.ts";
import type { StreamPool } from "./stream-pool.ts";
import type { OpenWatch } from "./watch-stream.ts";

/** A request waits for this fraction of the TTL, so that its caller has time to repeat it, or to renew the lock. */
const WAIT_FRACTION = 1 / 3;
/** Below the timeouts of common proxies and HTTP clients, which begin at 30 s. */
const MAX_WAIT_MS = 25_000;
const WAITING = new SynodError("SYNOD_ERR_WAITING");
const NO_ROOM = new SynodError(
  "SYNOD_ERR_BUSY",
  "A request that waits counts as a watch, and this member has no room for another of yours. " +
    "You keep your place: repeat the request soon, at any member.",
);

interface Place {
  readonly key: string;
  readonly lease: LeaseId;
}

interface Wanted extends LockName {
  readonly ttlMs: number;
  readonly value: Uint8Array;
}

/** A caller's place in a lock's queue. The TTL of its lease began to run after the current request had arrived. */
interface Entry {
  readonly token: number;
  readonly ttlMs: number;
  readonly isFirst: boolean;
}

/**
 * Derives a caller's lock key and lease id from its `id`, so that a repeated request finds the same place in the queue
 * on any member.
 */
export function placeOf({ name, limit }: LockName, id: string = randomUUID()): Place {
  const lease = hash("sha256", `${id} ${queueName(name, limit)}`, "buffer").readBigUInt64BE() >> 1n;
  return { key: ownKey(`${queueName(name, limit)}/${leaseToText(lease)}`), lease };
}

export function leaseOfPlace(key: string): LeaseId {
  const lease = leaseFromText(/\/([0-9a-f]+)~synod$/.exec(key)?.[1] ?? "");
  if (lease === null) throw badRequest("key must be the one from the response that granted the lock.");
  return lease;
}

/**
 * One HTTP request about a caller's place in a lock's queue. The member keeps nothing between two requests, and renews
 * only once for each, because it cannot tell whether the caller is frozen.
 */
export class HttpContender {
  readonly #reply: FastifyReply;
  readonly #service: Service;
  readonly #place: Place;
  readonly #key: Uint8Array;
  readonly #arrivedMs = performance.now();

  constructor(reply: FastifyReply, place: Place) {
    this.#reply = reply;
    this.#service = reply.request.client.service;
    this.#place = place;
    this.#key = keyOf(place.key);
  }

  /** Without `waits`, the caller leaves the queue unless it gets the lock at once. */
  async acquire(wanted: Wanted, waits: StreamPool<OpenWatch> | null): Promise<object> {
    const entry = (await this.#reenter(wanted)) ?? (await this.#join(wanted, waits === null));
    const { token, ttlMs } = entry;
    try {
      await this.#checkJoin(wanted, token, !entry.isFirst && waits === null);
    } catch (error) {
      // Delete the caller's key, but let its lease expire. A delayed revocation could end a place in the queue that a
      // repeat of this request has taken since.
      if (hasCode(error, "SYNOD_ERR_OTHER_LIMIT", "SYNOD_ERR_LOCK_HELD")) await this.#delete(token);
      throw error;
    }
    if (!entry.isFirst && waits !== null) await this.#untilFirst(wanted, entry, waits);
    return { key: this.#place.key, lease: leaseToText(this.#place.lease), token, ttlMs };
  }

  async renew(token: number): Promise<{ readonly ttlMs: number }> {
    const renewed = await this.#renew();
    if (renewed?.createRevision !== token) throw placeLost();
    return { ttlMs: renewed.ttlMs };
  }

  /** Releases the lock. Only the request that deletes the key revokes the lease, so a late duplicate does nothing. */
  async release(token: number): Promise<boolean> {
    if (!(await this.#delete(token))) return false;
    // Ignore a failed revocation: the lease then ends after its TTL, and blocks nobody meanwhile.
    const command = encode({ type: "revokeLease", id: this.#place.lease, retry: NO_RETRY });
    await write(this.#service, command, "leaseRevoked").catch(() => {});
    return true;
  }

  async #delete(token: number): Promise<boolean> {
    const own = oneKey(this.#key);
    const isOnLease = { ...own, target: "lease", relation: "equal", operand: this.#place.lease } as const;
    const success = [{ type: "delete", ...own, returnPrevious: false }] as const;
    return (await this.#execute({ compares: [createdAt(this.#key, token), isOnLease], success, failure: [] }))
      .succeeded;
  }

  /**
   * Throws if the caller must leave the queue. It judges the store as it was at the join, so that all repeats of a
   * request agree. Otherwise one could be granted the lock, and another delete its key afterward.
   */
  async #checkJoin(lock: LockName, token: number, needsTurn: boolean): Promise<void> {
    const now = readerOf(this.#reply);
    const atJoin: QueueReader = { read: (query) => now.read({ ...query, revision: token }) };
    try {
      await refuseBesideLock(atJoin, lock);
      if (!needsTurn || (await hasTurn(atJoin, lock, token))) return;
    } catch (error) {
      if (!hasCode(error, "SYNOD_ERR_COMPACTED")) throw error;
      await refuseBesideLock(now, lock);
      if (!needsTurn) return;
      // The revision of the join is compacted, and a repeat of this request may have been granted or refused. So if the
      // caller has its turn now, neither grant the lock nor delete its key.
      if (await hasTurn(now, lock, token)) throw placeLost();
    }
    throw lockHeld();
  }

  async #join(wanted: Wanted, onlyIfFree: boolean): Promise<Entry> {
    const { name, limit, ttlMs, value } = wanted;
    const reader = readerOf(this.#reply);
    // A taken lock is no reason to refuse if this caller's key exists, as after the slow join of an earlier request.
    if (onlyIfFree && (await isTaken(reader, wanted)) && (await this.#read()) === null) throw lockHeld();
    await refuseBesideLock(reader, wanted);
    const join = joinTransaction(wanted, { key: this.#key, value, lease: this.#place.lease, ttlMs });
    const transaction = { ...join, failure: [{ ...getQuery(this.#key), only: "count" }] } as const;
    // Do not join for a caller that has disconnected. A member that was frozen can find requests whose callers have
    // long since gone to another member.
    if (!this.#reply.request.socket.readable) throw WAITING;
    const result = await this.#execute(transaction).catch((error: SynodError) => {
      throw error.code === "SYNOD_ERR_LEASE_EXISTS" ? placeLost() : error;
    });
    if (result.succeeded) return { token: result.revision, ttlMs, isFirst: foundRoom(result, limit) };
    if ((result.results[0] as RangeResult).count === 0) throw otherLimit(name, limit);
    const entry = await this.#reenter(wanted);
    if (entry === null) throw placeLost();
    return entry;
  }

  /** Renews the place from an earlier request. Null if there is none. */
  async #reenter({ value }: Wanted): Promise<Entry | null> {
    const record = await this.#read();
    if (record !== null && Buffer.compare(record.value, value) !== 0)
      throw badRequest("This id has a place with another value. Repeat the same value, or take a new random id.");
    const renewed = record && (await this.#renew());
    return renewed && { token: renewed.createRevision, ttlMs: renewed.ttlMs, isFirst: false };
  }

  /**
   * Renews the lease, and then reads the key; null if either is gone. In the other order, the token could be that of an
   * earlier lease with this id, which the renewal has not prolonged.
   */
  async #renew(): Promise<(KeyRecord & { readonly ttlMs: number }) | null> {
    const command = encode({ type: "renewLease", id: this.#place.lease });
    const renewal = await write(this.#service, command, "leaseRenewed").catch(unlessEnded);
    const record = renewal && (await this.#read());
    return renewal && record && { ...record, ttlMs: renewal.ttlMs };
  }

  #execute(transaction: Transaction): Promise<TransactionResult> {
    return write(this.#service, encode({ type: "transaction", transaction, retry: NO_RETRY }), "transaction");
  }

  /** The key's record, if it is on its lease. */
  async #read(): Promise<KeyRecord | null> {
    const [record] = (await readerOf(this.#reply).read(getQuery(this.#key))).items;
    return record?.lease === this.#place.lease ? record : null;
  }

  async #untilFirst(lock: LockName, { token, ttlMs }: Entry, waits: StreamPool<OpenWatch>): Promise<void> {
    const waitMs = Math.min(WAIT_FRACTION * ttlMs, MAX_WAIT_MS) - (performance.now() - this.#arrivedMs);
    let refusal = WAITING;
    try {
      if (waitMs > 0 && !this.#reply.raw.destroyed) return await this.#wait(token, waitMs, waits);
    } catch (error) {
      if (!hasCode(error, "SYNOD_ERR_BUSY", "SYNOD_ERR_QUOTA")) throw error;
      refusal = NO_ROOM;
    }
    // Before refusing, check whether the caller's turn has come. A holder that is not told would block the others.
    if (!(await hasTurn(readerOf(this.#reply), lock, token))) throw refusal;
  }

  async #wait(token: number, waitMs: number, waits: StreamPool<OpenWatch>): Promise<void> {
    const { request, raw } = this.#reply;
    const over = new AbortController();
    const end = (): void => over.abort(WAITING);
    waits.open(request.client, (leavePool) => {
      raw.once("close", leavePool).once("close", end);
      return { heartbeat: () => {}, ended: (error) => over.abort(error) };
    });
    const timer = setTimeout(end, waitMs);
    const watch: Service["watch"] = (...args) => chargedWatch(request.account, this.#service, ...args);
    const answer = firstBatch({ watch }, turnRequest(this.#key, token), over.signal);
    if (answerOf(await answer.finally(() => clearTimeout(timer))) === "gone") throw placeLost();
  }
}

function lockHeld(): SynodError {
  return new SynodError("SYNOD_ERR_LOCK_HELD");
}

function placeLost(): SynodError {
  const why = "The key of the lock was deleted, its lease has ended, or the cluster was restored.";
  return new SynodError("SYNOD_ERR_LOCK_LOST", `${why} To take the lock, begin again with a new random id.`);
}

function unlessEnded(error: SynodError): null {
  if (error.code === "SYNOD_ERR_NO_SUCH_LEASE" || error.code === "SYNOD_ERR_LEASE_INHERITED") return null;
  throw error;
}
