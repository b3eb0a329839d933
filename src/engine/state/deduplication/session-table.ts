import { Shares } from "../../../base/fair-shares.ts";
import type { Digest } from "../../../base/codec/digest.ts";
import { atLimit } from "../../../base/limit-reached.ts";
import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import type { ByteReader } from "../../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import type { Result, ResultRules } from "../../state-machine.ts";
import type { SessionToken } from "../commands.ts";
import { numberMap } from "../ordered-map.ts";
import { answerRepetition, partsOf, RESULT_PART_BYTES } from "./recorded-result.ts";
import { isForgotten } from "../results.ts";
import { mayUse, type Sender } from "../sender.ts";
import { MAX_SESSION_WINDOW, type SessionLimits } from "./session-limits.ts";
import { Session, UseOrder } from "./session.ts";
import type { FrozenTable, StateTable } from "../state-table.ts";

const RECORD_KIND = 4;
/**
 * The maximum number of sessions ended per command, so that a jump in log time does not make one command slow. It is
 * part of the effect of commands, so a change needs a new state version.
 */
const ENDED_PER_COMMAND = bound("endedSessionsPerCommand", 8);
/** The approximate size of a session without its results, in bytes. */
const SESSION_BYTES = 512;
/**
 * A session that is idle for this long may be evicted. synod's client never notices, because it replaces a session that
 * has been idle for half of this time.
 */
const ABANDONED_MS = 120_000;

type Limit = "keptBytes" | "sessionResults";

/**
 * The open sessions of clients (rule 22, exactly once). A session ends when it is closed or has been idle for too long
 * in log time. When there are too many sessions, an old one ends, and its client opens another. A session's results are
 * dropped when it ends. Beyond an owner's share of the results, its new writes are refused.
 *
 * `answer` ignores an idle session even if `expire` has not ended it yet.
 */
export class SessionTable<R extends Result> implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #limits: SessionLimits;
  readonly #rules: ResultRules<R>;
  readonly #byId = new Map<number, Session<R>>();
  /** The same sessions in a map with an O(1) copy, for `freeze`. */
  readonly #ordered = numberMap<Session<R>>();
  readonly #order = new UseOrder<R>();
  #epoch = 0;
  #nextSession = 1;
  /** A counter that increments whenever any session is used. */
  #uses = 0;
  readonly #sessionsOf = new Shares();
  /** The size of the results that are kept for retries, for each session owner, in units of `RESULT_PART_BYTES`. */
  readonly #partsOf = new Shares();
  /** The session and sequence number of the command being executed. Set by `answer`, for `remember`. */
  #session: Session<R> | null = null;
  #sequence = 0;

  constructor(limits: SessionLimits, rules: ResultRules<R>) {
    assert(limits.maxSessions >= 1, "a cluster allows at least one session");
    assert(limits.sessionWindow <= MAX_SESSION_WINDOW, "a session fits in one record of a snapshot");
    assert(limits.maxSessionResults >= limits.sessionWindow, "the limit for all sessions allows one full session");
    this.#limits = limits;
    this.#rules = rules;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.size * SESSION_BYTES + this.#partsOf.total * RESULT_PART_BYTES;
  }

  /** Opens a session and returns its id. Ids are never reused. */
  open(logTimeMs: number, owner: string): number {
    if (this.#byId.size >= this.#limits.maxSessions) this.#end(this.#leastNeeded(logTimeMs));
    const session = new Session(this.#rules, this.#nextSession, this.#epoch);
    session.owner = owner;
    this.#sessionsOf.add(owner, 1);
    this.#nextSession += 1;
    this.#add(session);
    this.#touch(session, logTimeMs);
    return session.id;
  }

  /** Ends all sessions. `skip` receives the next unused id and returns a higher id to continue from. */
  restart(skip: (next: number) => number): void {
    for (const session of [...this.#byId.values()]) this.#end(session);
    this.#nextSession = skip(this.#nextSession);
  }

  /** Does nothing if the session has ended or belongs to somebody else. */
  close(id: number, owner: Sender): void {
    const session = this.#byId.get(id);
    if (session !== undefined && mayUse(owner, session)) this.#end(session);
  }

  /**
   * De-duplicates retries. Returns the response to a command that must not be executed: its first result, or a refusal.
   * Null means that the command is new and must be executed.
   *
   * The result of an acknowledged sequence number is gone. The request may have been executed, so the response must not
   * claim otherwise. A sequence number beyond the window was certainly not executed. That refusal is not recorded, so
   * the client can send the request again once it has acknowledged more results.
   */
  answer(
    { session: id, sequence, acknowledged }: SessionToken,
    body: Digest,
    logTimeMs: number,
    sender: Sender,
  ): R | null {
    const rules = this.#rules;
    const session = this.#use(id, acknowledged, logTimeMs, sender);
    if (session === null) return rules.refusal("SYNOD_ERR_SESSION_EXPIRED");
    if (sequence <= session.acknowledged) return rules.refusal("SYNOD_ERR_OUTCOME_UNKNOWN");
    const recorded = session.result(sequence);
    if (recorded !== undefined) return answerRepetition(rules, recorded, body);
    this.#session = session;
    this.#sequence = sequence;
    const limit = this.#isBeyondWindow(session, sequence) ? "sessionWindow" : this.#makeRoom(session, sender);
    return limit === null ? null : atLimit(limit, rules.refusal("SYNOD_ERR_BUSY", limit));
  }

  /**
   * Evicts abandoned sessions when a limit on results is reached, because a client that crashes or idles never
   * acknowledges its last results. Evicts the same owner's sessions and, at the limit for all sessions, those of owners
   * that hold more. Returns the limit that is still reached, if any.
   */
  #makeRoom(session: Session<R>, sender: Sender): Limit | null {
    let limit = this.#reachedLimit(session, sender);
    let next = this.#order.oldest;
    for (let ended = 0; limit !== null && next !== null && ended < ENDED_PER_COMMAND.value;) {
      const old = next;
      if (session.lastUseMs - old.lastUseMs <= ABANDONED_MS) break;
      next = old.newer;
      const holdsMore = limit === "sessionResults" && this.#partsOf.of(old.owner) > this.#partsOf.of(session.owner);
      if (old.parts === 0 || (old.owner !== session.owner && !holdsMore)) continue;
      this.#end(old);
      ended += 1;
      limit = this.#reachedLimit(session, sender);
    }
    return limit;
  }

  #reachedLimit({ owner }: Session<R>, { maxKeptBytes }: Sender): Limit | null {
    if (maxKeptBytes !== undefined && this.#partsOf.of(owner) * RESULT_PART_BYTES >= maxKeptBytes) return "keptBytes";
    return this.#partsOf.admits(owner, this.#limits.maxSessionResults) ? null : "sessionResults";
  }

  /**
   * Finds the session of a request, marks it as the most recently used, and drops its results up to `acknowledged`.
   * Returns null if the session has ended or belongs to somebody else.
   */
  #use(id: number, acknowledged: number, logTimeMs: number, owner: Sender): Session<R> | null {
    const found = this.#byId.get(id);
    if (found === undefined || this.#isIdle(found, logTimeMs) || !mayUse(owner, found)) return null;
    const session = found.epoch === this.#epoch ? found : this.#replace(found);
    this.#order.remove(session);
    this.#touch(session, logTimeMs);
    if (acknowledged > session.acknowledged) this.#acknowledge(session, acknowledged);
    return session;
  }

  /**
   * Whether a request must wait until the client has acknowledged more results: either `sequence` is too far above the
   * last acknowledged number, or the stored results are so large that another might not fit in the session's snapshot
   * record.
   */
  #isBeyondWindow(session: Session<R>, sequence: number): boolean {
    return sequence > session.acknowledged + this.#limits.sessionWindow || session.parts >= MAX_SESSION_WINDOW;
  }

  /** Records the result of the last command for which `answer` returned null. */
  remember({ low, high }: Digest, result: R): void {
    if (isForgotten(this.#rules, result)) return;
    const session = this.#session;
    assert(session !== null, "a write in a session was let pass before its result is recorded");
    assert(this.#sequence > session.acknowledged, "a session keeps no result that was acknowledged");
    const recorded = { low, high, result };
    session.record(this.#sequence, recorded);
    this.#partsOf.add(session.owner, partsOf(this.#rules, recorded));
  }

  expire(logTimeMs: number): void {
    for (let count = 0; count < ENDED_PER_COMMAND.value; count++) {
      const oldest = this.#order.oldest;
      if (oldest === null || !this.#isIdle(oldest, logTimeMs)) return;
      this.#end(oldest);
    }
  }

  freeze(): FrozenTable {
    this.#epoch += 1;
    const sessions = this.#ordered.clone();
    const [nextSession, uses] = [this.#nextSession, this.#uses];
    return {
      size: sessions.size,
      writeCounters: (writer) => void writer.u53(nextSession).u53(uses),
      *writeRecords(writer) {
        const scratch = new ByteWriter();
        for (const session of sessions.values()) {
          yield void writer.bytes(session.write(scratch.reset().u8(RECORD_KIND)).view());
        }
      },
    };
  }

  readCounters(reader: ByteReader): void {
    this.#nextSession = reader.u53();
    this.#uses = reader.u53();
  }

  readRecord(reader: ByteReader): void {
    const session = Session.read(this.#rules, reader);
    this.#add(session);
    this.#sessionsOf.add(session.owner, 1);
    this.#partsOf.add(session.owner, session.parts);
  }

  /** Records arrive sorted by session id, so the LRU order can be rebuilt only after the last one. */
  finishRestore(): void {
    const sessions = [...this.#byId.values()].toSorted((left, right) => left.lastUse - right.lastUse);
    for (const session of sessions) this.#order.append(session);
  }

  #add(session: Session<R>): void {
    this.#byId.set(session.id, session);
    this.#ordered.set(session.id, session);
  }

  /** Copy-on-write: if a snapshot shares a session, this replaces the session with a mutable copy. */
  #replace(shared: Session<R>): Session<R> {
    const session = shared.copy(this.#epoch);
    this.#order.remove(shared);
    this.#order.append(session);
    this.#add(session);
    return session;
  }

  #touch(session: Session<R>, logTimeMs: number): void {
    assert(session.epoch === this.#epoch, "a session that a snapshot shares never changes");
    this.#uses += 1;
    session.lastUse = this.#uses;
    session.lastUseMs = logTimeMs;
    this.#order.append(session);
  }

  #acknowledge(session: Session<R>, acknowledged: number): void {
    const before = session.parts;
    session.acknowledge(acknowledged);
    this.#partsOf.add(session.owner, session.parts - before);
  }

  #isIdle(session: Session<R>, logTimeMs: number): boolean {
    return logTimeMs - session.lastUseMs > this.#limits.sessionIdleMs;
  }

  /**
   * The session to evict: an abandoned one, or else the least recently used one of the owner that has most. Programs
   * that exit without closing their sessions make evictions routine, so they do not count as a reached limit.
   */
  #leastNeeded(logTimeMs: number): Session<R> {
    let session = this.#order.oldest;
    if (session !== null && logTimeMs - session.lastUseMs > ABANDONED_MS) return session;
    const owner = this.#sessionsOf.largest;
    while (session !== null && session.owner !== owner) session = session.newer;
    assert(session !== null, "an owner that holds something has a session");
    return session;
  }

  #end(session: Session<R>): void {
    this.#order.remove(session);
    this.#byId.delete(session.id);
    this.#ordered.delete(session.id);
    this.#sessionsOf.add(session.owner, -1);
    this.#partsOf.add(session.owner, -session.parts);
  }
}
