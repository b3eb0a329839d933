import { hash, randomUUID } from "node:crypto";
import type { FastifyReply } from "fastify";
import { keyOf } from "../../api/bytes.ts";
import { foundRoom, isTaken, joinTransaction, type LockName, refuseBesideLock } from "../../api/lock-queue.ts";
import type { Consistency, Service } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { NO_RETRY } from "../../store/commands.ts";
import { leaseFromText, leaseToText } from "../../store/leases/lease-text.ts";
import { otherLimit, queueName } from "../../store/locks/semaphore-limit.ts";
import { answerOf, type TurnAnswer, turnRequest } from "../../store/locks/turn.ts";
import { ownKey } from "../../store/own-keys.ts";
import { getQuery } from "../../store/queries.ts";
import type { KeyRecord, LeaseId, RangeResult } from "../../store/records.ts";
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

interface Place {
  readonly key: string;
  readonly lease: LeaseId;
}

interface Wanted extends LockName {
  readonly ttlMs: number;
  readonly value: Uint8Array;
}

/** A place in the queue. Its TTL began after the request had arrived. */
interface Entry {
  readonly token: number;
  readonly ttlMs: number;
  readonly isFirst: boolean;
}

/** The key and the lease follow from the caller's id, so that any member finds the same place again. */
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
    // The member's own state is only a hint whether this is a repeat. Either way of entering finds out for certain.
    const isRepeat = (await this.#read("local")) !== null;
    const entry = (isRepeat ? await this.#reenter(wanted) : null) ?? (await this.#join(wanted, waits === null));
    const { token, ttlMs } = entry;
    await refuseBesideLock(readerOf(this.#reply), wanted).catch(async (error: SynodError) => {
      if (error.code === "SYNOD_ERR_OTHER_LIMIT") await this.#revoke();
      throw error;
    });
    const answer = entry.isFirst ? "holds" : await (waits === null ? this.#turn(token) : this.#wait(entry, waits));
    if (answer === "holds") return { key: this.#place.key, lease: leaseToText(this.#place.lease), token, ttlMs };
    if (answer === "gone") throw placeLost();
    if (waits !== null) throw WAITING;
    await this.#revoke();
    throw new SynodError("SYNOD_ERR_LOCK_HELD");
  }

  async renew(token: number): Promise<{ readonly ttlMs: number }> {
    const renewed = await this.#renew();
    if (renewed?.createRevision !== token) throw placeLost();
    return { ttlMs: renewed.ttlMs };
  }

  /** Checks the token first, so that a late copy of the request ends no later lock with the same id. */
  async release(token: number): Promise<boolean> {
    return (await this.#read())?.createRevision === token && (await this.#revoke());
  }

  async #join(wanted: Wanted, onlyIfFree: boolean): Promise<Entry> {
    const { name, limit, ttlMs, value } = wanted;
    const reader = readerOf(this.#reply);
    if (onlyIfFree && (await isTaken(reader, wanted)) && (await this.#read()) === null)
      throw new SynodError("SYNOD_ERR_LOCK_HELD");
    await refuseBesideLock(reader, wanted);
    const join = joinTransaction(wanted, { key: this.#key, value, lease: this.#place.lease, ttlMs });
    const transaction = { ...join, failure: [{ ...getQuery(this.#key), only: "count" }] } as const;
    const command = encode({ type: "transaction", transaction, retry: NO_RETRY });
    const result = await write(this.#service, command, "transaction").catch((error: SynodError) => {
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
    const renewed = await this.#renew();
    if (renewed === null) return null;
    if (Buffer.compare(renewed.value, value) !== 0) throw placeLost("Another caller uses this id.");
    return { token: renewed.createRevision, ttlMs: renewed.ttlMs, isFirst: false };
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

  async #revoke(): Promise<boolean> {
    const command = encode({ type: "revokeLease", id: this.#place.lease, retry: NO_RETRY });
    return (await write(this.#service, command, "leaseRevoked").catch(unlessEnded)) !== null;
  }

  /** The key's record, if it is on its lease. */
  async #read(consistency?: Consistency): Promise<KeyRecord | null> {
    const [record] = (await readerOf(this.#reply, consistency).read(getQuery(this.#key))).items;
    return record?.lease === this.#place.lease ? record : null;
  }

  async #wait({ token, ttlMs }: Entry, waits: StreamPool<OpenWatch>): Promise<TurnAnswer> {
    const { request, raw } = this.#reply;
    const waitMs = Math.min(WAIT_FRACTION * ttlMs, MAX_WAIT_MS) - (performance.now() - this.#arrivedMs);
    if (waitMs <= 0 || raw.destroyed) return await this.#turn(token);
    const over = new AbortController();
    const end = (): void => over.abort(WAITING);
    try {
      waits.open(request.client, (leavePool) => {
        raw.once("close", leavePool).once("close", end);
        return { heartbeat: () => {}, ended: (error) => over.abort(error) };
      });
    } catch (error) {
      // There is no room to wait. A caller whose turn has come must still learn of it, or it would block the others.
      const answer = await this.#turn(token);
      if (answer === "waits") throw error;
      return answer;
    }
    const timer = setTimeout(end, waitMs);
    return await this.#turn(token, over.signal).finally(() => clearTimeout(timer));
  }

  /** Asks the member's queue. It waits for the turn only if there is a signal to end that. */
  async #turn(token: number, signal?: AbortSignal): Promise<TurnAnswer> {
    const { account } = this.#reply.request;
    const source: Pick<Service, "watch"> = { watch: (...watch) => chargedWatch(account, this.#service, ...watch) };
    return answerOf(await firstBatch(source, turnRequest(this.#key, token, signal === undefined), signal));
  }
}

function placeLost(why = "The key of the lock was deleted, or its lease has ended."): SynodError {
  return new SynodError("SYNOD_ERR_LOCK_LOST", `${why} To take the lock, begin again with a new random id.`);
}

function unlessEnded(error: SynodError): null {
  if (error.code === "SYNOD_ERR_NO_SUCH_LEASE" || error.code === "SYNOD_ERR_LEASE_INHERITED") return null;
  throw error;
}
