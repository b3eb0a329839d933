import { atLimit } from "../base/limit-reached.ts";
import { LIMITS } from "../base/limits.ts";
import { assert } from "../base/codec/assert.ts";
import { DecodeError } from "../base/codec/byte-reader.ts";
import { STORE_IDENTITY } from "../base/codec/formats.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import type { StateMachine } from "../engine/state-machine.ts";
import { isEngineCode } from "../engine/state/commands.ts";
import { answerRepetition } from "../engine/state/deduplication/recorded-result.ts";
import { type Execution, ReplicatedState, type StateMemory } from "../engine/state/replicated-state.ts";
import { isForgotten } from "../engine/state/results.ts";
import type { StateTable } from "../engine/state/state-table.ts";
import type { Alarm } from "./alarms.ts";
import { CommandFields, UNCONDITIONAL } from "./command-fields.ts";
import { STORE_COMMANDS } from "./command-rules.ts";
import { COMMANDS, RETRY_KEY, RETRY_NONE, RETRY_SESSION } from "./command-table.ts";
import { leasesOf, transactionOf } from "./commands.ts";
import { Digest, mix, mixInteger } from "../base/codec/digest.ts";
import { checkKeyspace } from "./snapshot-validation.ts";
import { growsState } from "./commands-that-grow.ts";
import { type ByteString, byteStringOf } from "./key.ts";
import { type FrozenKeyspace, Keyspace } from "./keyspace.ts";
import { endExpiredLeases } from "./leases/lease-expiry.ts";
import { leaseStatus } from "./leases/lease-table.ts";
import { DEFAULT_STATE_LIMITS, type StateLimits } from "./limits.ts";
import { continueAfter } from "../engine/state/new-cluster-numbers.ts";
import { authorEnd, authorOf, AUTHORS_SINCE, EXPIRY, yieldsToLogins } from "./owners/author.ts";
import { NOBODY, type Owner, OWNER_CODE, ownerOf, prefixEnd } from "./owners/owner.ts";
import type { Query, QueryResult } from "./queries.ts";
import { type Change, type KeyRecord, type LeaseId, NO_LEASE } from "./records.ts";
import { refused, refusedAtLimit, remembered, type Result, STORE_RESULTS, type StoreResult } from "./results.ts";
import { type VersionedAttributes, attributesOf } from "./attributes-table.ts";
import {
  countEntries,
  measureTables,
  createTables,
  type StateBytes,
  type StateCounts,
  type StateTables,
} from "./all-tables.ts";
import { joinsBehindWaiter } from "./locks/late-join.ts";
import { answerQuery } from "./answer-query.ts";
import { finish, type Steps } from "./steps.ts";
import { KeyStore } from "./mvcc/key-store.ts";
import { STAMP_WORDS } from "./mvcc/version-layout.ts";
import { costOf, exceededLimit } from "./transactions/cost.ts";
import { revisionError, runTransaction } from "./transactions/run.ts";
import { weightOfCommand } from "./transactions/weight.ts";
import { ETCD_PRINCIPAL_CODE, principalOf, withoutEtcdPrincipal } from "./etcd-users/etcd-principal.ts";
import { applyUserRules, isReadOnly } from "./etcd-users/check-permissions.ts";
import type { TokenTable } from "./etcd-users/token-table.ts";
import type { Users } from "./etcd-users/user-table.ts";
import { type ArchiveTable, watermarkOf } from "./archive-table.ts";

/** Replaying this many bytes of an ordinary log takes about as long as scanning one key. */
const LOG_BYTES_PER_SCANNED_KEY = 4;

/** The store as a machine on the engine. All members of a cluster need the same limits. */
export function storeMachine(limits = DEFAULT_STATE_LIMITS): StateMachine<StoreState, StoreResult> {
  const create = (): StoreState => new StoreState(limits);
  return { ...STORE_IDENTITY, create, commands: STORE_COMMANDS, results: STORE_RESULTS };
}

export const STORE = storeMachine();

/**
 * The state of the store. The data model is etcd's: the store has one revision, which grows by one with each command
 * that changes keys; each key has a create revision, a mod revision and a version; older revisions can be read until
 * they are compacted.
 */
export class StoreState extends ReplicatedState<StoreResult> {
  readonly limits: StateLimits;
  readonly #tables: StateTables;
  readonly #keys: Keyspace;
  readonly #fields = new CommandFields();
  /** The digest of the current command's body, and its idempotency key if it has one. */
  #body = new Digest();
  #idempotencyKey: ByteString = "";
  /** The owner of the current command. */
  #owner: Owner = NOBODY;
  /** Whether the current command comes from the etcd port. */
  #hasEtcdPrincipal = false;
  /**
   * The revision at which a point-in-time restore stops. It can lie within one command, because a command can end many
   * leases, each in its own revision.
   */
  #lastRevision = Infinity;

  /** Takes ownership of the tables. */
  constructor(limits: StateLimits = DEFAULT_STATE_LIMITS, tables: StateTables = createTables(limits, 1)) {
    super(storeMachine(limits), limits);
    this.limits = limits;
    this.#tables = tables;
    this.#keys = new Keyspace(tables.keys, tables.leases, tables.leasedKeys);
  }

  /** The revision of the newest change. An empty store has revision 1. */
  override get revision(): number {
    return this.#store.revision;
  }

  /** The oldest revision that can be read. */
  get compactRevision(): number {
    return this.#store.compactRevision;
  }

  /** The oldest revision that open watches can still get from this member. At most `compactRevision`. */
  get heldRevision(): number {
    return this.history.heldRevision;
  }

  get history(): KeyStore["history"] {
    return this.#store.history;
  }

  /** Estimates how much more work a command causes than a simple write, so that the leader can pace its proposals. */
  override weigh(bytes: Uint8Array): number {
    return weightOfCommand(this.#store, bytes);
  }

  override mayLinger(bytes: Uint8Array): boolean {
    return joinsBehindWaiter(this.#store, bytes);
  }

  override get hasDeadlines(): boolean {
    return this.#tables.leases.size > 0;
  }

  override nextDeadlineMs(): number {
    return this.#tables.leases.nextEndMs();
  }

  get attributes(): VersionedAttributes {
    return this.#tables.attributes;
  }

  get archive(): Readonly<Pick<ArchiveTable, "watermarks" | "version" | "usersSlot" | "isComplete">> {
    return this.#tables.archive;
  }

  /** etcd's users and roles. */
  get users(): Users {
    return this.#tables.users;
  }

  get tokens(): Pick<TokenTable, "get"> {
    return this.#tables.tokens;
  }

  get keyWrites(): Readonly<Keyspace["writes"]> {
    return this.#keys.writes;
  }

  get alarms(): readonly Alarm[] {
    return this.#tables.alarms.raised;
  }

  get counts(): StateCounts {
    return countEntries(this.#tables, this.sessions.size);
  }

  get bytes(): StateBytes {
    return measureTables(this.#tables, this.sessions.bytes);
  }

  override get memory(): StateMemory {
    const { heap, store, history, leftOver, deletions } = this.bytes;
    const stamps = this.version < AUTHORS_SINCE ? 0 : this.#store.size * STAMP_WORDS * 4;
    return { heap, buffers: store, expendable: history, leftOver, deletions: deletions + stamps };
  }

  protected override get ownTables(): readonly StateTable[] {
    return Object.values(this.#tables);
  }

  get #store(): KeyStore {
    return this.#tables.keys;
  }

  /**
   * Applies the commands of one chosen slot in order. The slot must be higher than any applied so far. If it stops at
   * `lastRevision`, the state is only good for reads and for the snapshot of a new cluster.
   */
  applySlot(slot: number, commands: readonly Uint8Array[], lastRevision = Infinity): Result[] {
    assert(slot > this.slot, () => `slots are applied in order: ${slot} after ${this.slot}`);
    const results: Result[] = [];
    this.#lastRevision = lastRevision;
    for (const command of commands) if (this.revision < lastRevision) results.push(this.apply(slot, command));
    this.#lastRevision = Infinity;
    return results;
  }

  /** Discards the history, and makes sure that no revision up to this one is issued again. */
  skipRevisions(through: number): void {
    this.#store.restartAt(Math.max(this.revision, through));
  }

  /** The key's current record, or null if there is no such key. */
  get(key: Uint8Array): KeyRecord | null {
    return this.#store.get(key);
  }

  /**
   * Answers a query about the latest committed state. Throws `SYNOD_ERR_COMPACTED` or `SYNOD_ERR_FUTURE_REVISION` if
   * the revision cannot be read.
   */
  answer(query: Query): QueryResult {
    return finish(this.answerInSteps(query));
  }

  /**
   * Like `answer`, but in steps. Commands may be applied between steps; the result reflects the state at the first
   * step. The remaining time of leases counts from `logTimeMs`.
   */
  answerInSteps(query: Query, logTimeMs = this.logTimeMs): Steps<QueryResult> {
    return answerQuery(this.#keys, query, logTimeMs);
  }

  /**
   * The changes from revision `from` onward, in execution order. `from` must be at least `heldRevision`; at that
   * revision itself, deletes may be all that remains. Skips the first `skip` changes.
   */
  changes(from: number, skip = 0): Iterable<Change> {
    return this.#store.changes(from, skip);
  }

  /**
   * Frees the memory of compacted history, in at most `maxSteps` steps of about a microsecond. Returns whether there is
   * more to free. This never affects a response.
   */
  override reclaim(maxSteps: number): boolean {
    return this.#store.reclaim(maxSteps);
  }

  /** A state at the same log position, without keys. It keeps etcd's users, so that the etcd port stays protected. */
  override emptied(): StoreState {
    const { attributes, users, tokens } = this.#tables;
    const tables = { ...createTables(this.limits, this.revision), attributes, users, tokens };
    return new StoreState(this.limits, tables).resumeAt(this.position);
  }

  /** Throws `DecodeError` unless commands could have made this state. It takes too long for a running member. */
  checkForeign(): void {
    checkKeyspace(this.#tables, this.logTimeMs);
  }

  /** A frozen copy of the keys, leases and users, for an export to another format. */
  freezeKeyspace(): FrozenKeyspace {
    assert(!this.isBusy, "the keyspace is frozen between two commands");
    return { store: this.#store.freeze(), leases: this.#tables.leases.copy(), auth: this.#tables.users.list() };
  }

  protected override execute(bytes: Uint8Array): Execution<StoreResult> {
    const ownerStart = authorEnd(bytes);
    this.#stampAs(authorOf(bytes, ownerStart));
    if (yieldsToLogins(bytes) && this.users.enabled) return { type: "denied", reason: "noUser" };
    const ownerEnd = prefixEnd(bytes, ownerStart, OWNER_CODE);
    this.#owner = ownerEnd > ownerStart ? ownerOf(bytes.subarray(ownerStart)) : NOBODY;
    const command = ownerEnd === 0 ? bytes : bytes.subarray(ownerEnd);
    this.#hasEtcdPrincipal = command[0] === ETCD_PRINCIPAL_CODE;
    if (this.#hasEtcdPrincipal) return this.#applyForEtcdPrincipal(command);
    this.#fields.parse(command);
    return this.#applyParsed(command);
  }

  /** Gives the writes that follow this author, and the time of the current entry. */
  #stampAs(author: string | undefined): void {
    const store = this.#store;
    const timeMs = this.loggedAtMs;
    if (this.version < AUTHORS_SINCE || (store.stamp?.timeMs === timeMs && store.stamp.author === author)) return;
    store.stamp = { timeMs, author };
  }

  /**
   * Applies a command from the etcd port if its user has permission. Permissions are checked at this point in the log,
   * not when the request arrived.
   */
  #applyForEtcdPrincipal(bytes: Uint8Array): Execution<StoreResult> {
    const command = withoutEtcdPrincipal(bytes);
    this.#fields.parse(command);
    const { revision, enabled } = this.users;
    const principal = principalOf(bytes);
    if (enabled && principal.user !== "") this.#stampAs(`etcdUser:${principal.user}`);
    // Limit the leases of a read-only user. etcd lets every user grant leases, but one that may write no key must not
    // be able to fill the memory quota with them.
    if (this.#fields.code === COMMANDS.grantLease.code && !this.#owner.confined && isReadOnly(this.users, principal))
      this.#owner = { ...this.#owner, name: `user:${principal.user}`, maxKeptBytes: LIMITS.keptBytes.value };
    const result = applyUserRules(this.#tables, principal, command);
    if (this.users.revision !== revision || this.users.enabled !== enabled) this.#tables.archive.usersSlot = this.slot;
    return result ?? this.#applyParsed(command);
  }

  #applyParsed(command: Uint8Array): Execution<StoreResult> {
    const fields = this.#fields;
    if (isEngineCode(fields.code)) return this.executeEngineCommand(command, this.#owner);
    this.#body = this.digest(command, fields.bodyStart, fields.code);
    const violation = fields.violation(command.length);
    if (violation !== null) return refused(violation);
    switch (fields.code) {
      case COMMANDS.put.code:
        if (this.#owner.quotas.length === 0) return this.#earlier(command) ?? this.#record(this.#write(command));
        return this.#earlier(command) ?? this.#recordAfter(this.#putWithinQuota(command));
      case COMMANDS.delete.code:
        return this.#earlier(command) ?? this.#record(this.#write(command));
      case COMMANDS.transaction.code:
        return this.#earlier(command) ?? this.#recordAfter(this.#runTransaction(command));
      case COMMANDS.grantLease.code:
        return this.#grantLease(command);
      case COMMANDS.renewLease.code:
        return this.#renewLease(fields.lease);
      case COMMANDS.renewLeases.code:
        return { type: "leasesRenewed", results: leasesOf(command).map((id) => this.#renewLease(id)) };
      case COMMANDS.revokeLease.code:
        return this.#earlier(command) ?? this.#recordAfter(this.#revokeLease());
      case COMMANDS.setAlarm.code:
        return this.#tables.alarms.apply(command);
      case COMMANDS.compact.code:
        return this.#earlier(command) ?? this.#record(this.#compact(fields.revision));
      case COMMANDS.swapAttributes.code:
        this.#tables.attributes.swap(attributesOf(command));
        this.mixIntoChecksum(this.attributes.version);
        return { type: "attributesOffered" };
      case COMMANDS.setArchiveWatermark.code:
        this.#tables.archive.swap(watermarkOf(command));
        return { type: "archiveMarked" };
      case COMMANDS.changeUsers.code:
        // Only a command with an etcd principal can change users.
        return refused("SYNOD_ERR_BAD_REQUEST");
    }
  }

  /**
   * The result of a write that must not be executed: the first result if it is a retry, or a refusal if an etcd alarm
   * blocks it. Null if the write must be executed, and its result recorded.
   */
  #earlier(command: Uint8Array): StoreResult | null {
    const earlier = this.#repetition(command);
    const { alarms } = this.#tables;
    if (earlier !== null || !this.#hasEtcdPrincipal || alarms.size === 0) return earlier;
    if (alarms.has("CORRUPT")) return this.#record(refused("SYNOD_ERR_CORRUPT"));
    return alarms.has("NOSPACE") && growsState(command)
      ? this.#record(atLimit("etcdQuota", refused("SYNOD_ERR_NO_SPACE")))
      : null;
  }

  /** Recognizes a repeated write by its session or its idempotency key (rule 22, exactly once). */
  #repetition(command: Uint8Array): StoreResult | null {
    const fields = this.#fields;
    if (fields.retry === RETRY_NONE) return null;
    if (fields.retry === RETRY_SESSION) return this.earlierResult(fields, this.#body, this.#retryOwner);
    this.#idempotencyKey = byteStringOf(command, fields.idempotencyStart, fields.idempotencyEnd);
    const recorded = this.#tables.idempotencyKeys.find(this.#retryOwner.name, this.#idempotencyKey, this.logTimeMs);
    if (recorded !== null) return answerRepetition(STORE_RESULTS, recorded, this.#body);
    const limit = this.#tables.idempotencyKeys.reachedLimit(this.#retryOwner);
    return limit === null ? null : refusedAtLimit("SYNOD_ERR_BUSY", limit);
  }

  /**
   * The owner under which retries of the current command are deduplicated. A command from the etcd port has none,
   * because it uses the member's own session.
   */
  get #retryOwner(): Owner {
    return this.#hasEtcdPrincipal ? NOBODY : this.#owner;
  }

  #record(result: StoreResult): StoreResult {
    const { retry } = this.#fields;
    if (retry === RETRY_SESSION) this.remember(remembered(result));
    if (retry === RETRY_KEY && !isForgotten(STORE_RESULTS, result)) {
      const recorded = { low: this.#body.low, high: this.#body.high, result: remembered(result) };
      this.#tables.idempotencyKeys.record(this.#retryOwner.name, this.#idempotencyKey, recorded, this.logTimeMs);
    }
    return result;
  }

  *#recordAfter(steps: Steps<StoreResult>): Steps<StoreResult> {
    return this.#record(yield* this.#changeKeys(steps));
  }

  /** Runs a command that changes keys in several steps. Readers see the keys of leases as they were until it ends. */
  *#changeKeys<T>(steps: Steps<T>): Steps<T> {
    this.#tables.leasedKeys.begin();
    const result = yield* steps;
    this.#tables.leasedKeys.commit();
    while (this.#keys.endUnusedLeases()) yield;
    return result;
  }

  #write(command: Uint8Array): StoreResult {
    const { keyStart, keyEnd, prevRevision, code } = this.#fields;
    const key = command.subarray(keyStart, keyEnd);
    if (prevRevision !== UNCONDITIONAL) {
      const modRevision = this.#store.get(key)?.modRevision ?? 0;
      if (prevRevision !== modRevision) return refused("SYNOD_ERR_PRECONDITION", modRevision);
    }
    const result = code === COMMANDS.put.code ? this.#put(key, command.subarray(keyEnd)) : this.#delete(key);
    this.#keys.endUnusedLeases();
    return result;
  }

  #delete(key: Uint8Array): StoreResult {
    const deleted = this.#keys.delete(key) ? 1 : 0;
    return { type: "deleted", revision: this.#store.commit(), deleted };
  }

  *#putWithinQuota(command: Uint8Array): Steps<StoreResult> {
    const { keyStart, keyEnd } = this.#fields;
    const put = { key: command.subarray(keyStart, keyEnd), valueBytes: command.length - keyEnd };
    const exceeds = yield* this.#keys.prefixSizes.exceeds(this.#owner.quotas, [put]);
    return exceeds ? refusedAtLimit("SYNOD_ERR_QUOTA", "ruleBytes") : this.#write(command);
  }

  #put(key: Uint8Array, value: Uint8Array): StoreResult {
    const { createRevision, version } = this.#keys.put(key, value, NO_LEASE);
    this.mixIntoChecksum(createRevision);
    this.mixIntoChecksum(version);
    return { type: "written", revision: this.#store.commit() };
  }

  *#runTransaction(command: Uint8Array): Steps<StoreResult> {
    let transaction;
    try {
      transaction = transactionOf(this.#fields, command);
    } catch (error) {
      if (error instanceof DecodeError) return refused("SYNOD_ERR_BAD_REQUEST");
      throw error;
    }
    const cost = costOf(this.#store, transaction, "exact");
    const exceeded = exceededLimit(cost);
    if (exceeded !== null) return refusedAtLimit("SYNOD_ERR_TOO_EXPENSIVE", exceeded);
    this.workSinceSnapshot += cost.copiedBytes + cost.scannedKeys * LOG_BYTES_PER_SCANNED_KEY;
    if (cost.copiedBytes > 0) yield;
    return yield* runTransaction(this.#keys, transaction, this.#owner, this.logTimeMs);
  }

  /** Ends the leases that have expired. */
  protected override timeAdvanced(elapsedMs: number): Steps<void> | null {
    if (this.#tables.leases.firstExpired(this.logTimeMs) === null) return null;
    this.#stampAs(EXPIRY);
    return this.#changeKeys(endExpiredLeases(this.#keys, this.logTimeMs, elapsedMs, this.#lastRevision));
  }

  #grantLease(command: Uint8Array): StoreResult {
    const result = this.#earlier(command) ?? this.#record(this.#grantNewLease());
    return result.type === "leaseGranted" ? this.#leaseNow(result.id) : result;
  }

  #grantNewLease(): StoreResult {
    const { lease: id, ttlMs, nonce } = this.#fields;
    const { leases } = this.#tables;
    if (leases.has(id)) return refused("SYNOD_ERR_LEASE_EXISTS");
    const limit = leases.exceededLimit(this.#owner, 1, "explicit");
    if (limit !== null) return refusedAtLimit("SYNOD_ERR_QUOTA", limit);
    const lease = leases.grant({ id, ttlMs, nonce, owner: this.#owner.name }, this.logTimeMs);
    return { type: "leaseGranted", ...leaseStatus(lease, this.logTimeMs) };
  }

  /**
   * A repeated grant is answered with the lease's current status, never with its first result. It must not bring back a
   * lease that has ended either: its holder would mistake it for the old one, whose keys are gone (rule 25, leases).
   */
  #leaseNow(id: LeaseId): StoreResult {
    const lease = this.#tables.leases.usableBy(this.#owner, id);
    if (typeof lease === "string" || lease.nonce !== this.#fields.nonce) return refused("SYNOD_ERR_NO_SUCH_LEASE");
    if (lease.inherited) return refused("SYNOD_ERR_LEASE_INHERITED");
    return { type: "leaseGranted", ...leaseStatus(lease, this.logTimeMs) };
  }

  #renewLease(id: LeaseId): StoreResult {
    const lease = this.#tables.leases.usableBy(this.#owner, id);
    if (typeof lease === "string") return refused(lease);
    if (lease.inherited && !this.#hasEtcdPrincipal) return refused("SYNOD_ERR_LEASE_INHERITED");
    this.#tables.leases.renew(lease, this.logTimeMs);
    return { type: "leaseRenewed", id: lease.id, ttlMs: lease.ttlMs };
  }

  *#revokeLease(): Steps<StoreResult> {
    const lease = this.#tables.leases.usableBy(this.#owner, this.#fields.lease);
    if (typeof lease === "string") return refused(lease);
    const deleted = yield* this.#keys.end(lease.id);
    return { type: "leaseRevoked", revision: this.#store.revision, deleted };
  }

  #compact(revision: number): StoreResult {
    const error: ErrorCode | null =
      revision <= this.#store.compactRevision ? "SYNOD_ERR_COMPACTED" : revisionError(this.#store, revision);
    if (error !== null) return refused(error, this.#store.compactRevision);
    this.#store.compact(revision);
    return { type: "compacted", revision };
  }

  /**
   * Makes this the first state of a new cluster, after the old one lost its quorum. The old one may have acknowledged
   * writes and sessions that are missing here, so revisions and session ids continue above any that it could have
   * issued. Using the clock also puts them above the numbers of any earlier recovery, whichever member it started from.
   * Older watches cannot resume. Sessions and logins end. Leases stay, because their holders may still be at work.
   */
  override beginNewCluster(nowMs: number): void {
    this.#tables.leases.inherit(this.logTimeMs, nowMs);
    this.#tables.alarms.clear();
    this.#tables.attributes.clear();
    this.#tables.archive.watermarks = [];
    this.#tables.tokens.clear();
    this.#store.restartAt(continueAfter(this.#store.revision, nowMs));
    super.beginNewCluster(nowMs);
  }

  /**
   * Expires idempotency keys and updates the checksum. The checksum includes the tables' sizes, because no result shows
   * what expired.
   */
  protected override commandEnded(): void {
    const { idempotencyKeys, leases, users, tokens, archive } = this.#tables;
    idempotencyKeys.expire(this.logTimeMs);
    archive.noteTime(this.#store.revision, this.loggedAtMs);
    let sum = mixInteger(idempotencyKeys.size, this.#store.revision);
    sum = mixInteger(mix(sum, leases.size), users.revision);
    this.mixIntoChecksum(mix(mix(mix(sum, users.enabled ? 1 : 0), users.bytes), tokens.size));
  }
}
