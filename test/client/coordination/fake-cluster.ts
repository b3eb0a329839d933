import { type Bytes, keyOf, type RangeName, rangeOf, valueOf } from "../../../src/api/bytes.ts";
import { commandOf, type KeyWrite, type LockGuard, resultOfWrite } from "../../../src/api/conditional-write.ts";
import type { CoordinationClient } from "../../../src/client/coordination/coordination-client.ts";
import { orAborted } from "../../../src/base/time/abort-signals.ts";
import { refusalError } from "../../../src/api/refusal.ts";
import type { RangeQuery } from "../../../src/api/types.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { type Command, encodeCommand } from "../../../src/store/commands.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { includesKey, type KeyRange } from "../../../src/store/key-range.ts";
import { getQuery } from "../../../src/store/queries.ts";
import type { Change, RangeItem, RangeResult } from "../../../src/store/records.ts";
import type { Result } from "../../../src/store/results.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import type { Transaction } from "../../../src/store/transactions/transaction.ts";
import { firstBatch } from "../../../src/server/service/first-batch.ts";
import { answerOf, type TurnAnswer, turnRequest } from "../../../src/store/locks/turn.ts";
import { LockHub } from "../../../src/store/member/locks/lock-hub.ts";
import type { ManualClock } from "../../support/manual-clock.ts";
import { TIME_BALLOT } from "../../store/helpers.ts";

interface Watcher {
  readonly range: KeyRange;
  readonly notify: (change: Change) => void;
}

type Method = keyof CoordinationClient;

/**
 * The real state machine in a cluster that never fails, whose time is a test's clock. A lease ends 1 ms after its TTL,
 * counted from the arrival of the last renewal, so a holder has no time to spare. Its clients can be cut off.
 */
export class FakeCluster {
  readonly clock: ManualClock;
  readonly #state = new StoreState();
  readonly #watchers = new Set<Watcher>();
  readonly #hub = new LockHub({
    nowMs: () => 0,
    random: () => 0.5,
    defer: (task) => queueMicrotask(task),
    source: () => this.#state,
    ended() {},
  });
  #waiters = 0;
  #slot = 0;

  constructor(clock: ManualClock) {
    this.clock = clock;
  }

  get keys(): string[] {
    return this.range("", {}).items.map(({ key }) => new TextDecoder().decode(key));
  }

  get revision(): number {
    return this.#state.revision;
  }

  /** The number of watches that are open. */
  get watchers(): number {
    return this.#watchers.size + this.#waiters;
  }

  client(): FakeClient {
    return new FakeClient(this);
  }

  grant(id: bigint, ttlMs: number): void {
    this.execute({ type: "grantLease", id, ttlMs, nonce: 0, retry: { kind: "none" } }, "leaseGranted");
    this.clock.schedule(ttlMs + 1, () => this.#advanceTime());
  }

  renew(id: bigint): void {
    const { ttlMs } = this.execute({ type: "renewLease", id }, "leaseRenewed");
    this.clock.schedule(ttlMs + 1, () => this.#advanceTime());
  }

  revoke(id: bigint): void {
    this.execute({ type: "revokeLease", id, retry: { kind: "none" } }, "leaseRevoked");
  }

  write(write: KeyWrite, guard: LockGuard | null = null, prevRevision: number | null = null): object {
    const conditions = { guard, prevRevision };
    const command = { ...commandOf(write, conditions), retry: { kind: "none" } } as Command;
    return resultOfWrite(write, this.#execute(command), conditions);
  }

  delete(key: string): void {
    this.write({ type: "delete", key: keyFromText(key) });
  }

  transaction(transaction: Transaction): Result & { readonly type: "transaction" } {
    for (const step of transaction.success)
      if (step.type === "put" && step.ttlMs !== undefined)
        this.clock.schedule(step.ttlMs + 1, () => this.#advanceTime());
    return this.execute({ type: "transaction", transaction, retry: { kind: "none" } }, "transaction");
  }

  get(key: string): RangeItem | null {
    return (this.#state.answer(getQuery(keyFromText(key))) as RangeResult).items[0] ?? null;
  }

  range(range: Bytes | RangeName, options: Partial<RangeQuery>): RangeResult {
    return this.read({ revision: 0, limit: 0, ...options, ...rangeOf(range) });
  }

  read(query: RangeQuery): RangeResult {
    return this.#state.answer({ ...query, type: "range" }) as RangeResult;
  }

  execute<T extends Result["type"]>(command: Command, _expected: T): Result & { readonly type: T } {
    return this.#execute(command) as Result & { readonly type: T };
  }

  #execute(command: Command): Result {
    this.#advanceTime();
    const result = this.#apply(command);
    if (result.type === "refused") throw refusalError(result);
    return result;
  }

  async untilChanged(range: KeyRange, after: number, signal: AbortSignal): Promise<void> {
    if ([...this.#state.changes(after + 1)].some(({ key }) => includesKey(range, key))) return;
    const { promise, resolve: notify } = Promise.withResolvers<Change>();
    const watcher = { range, notify };
    this.#watchers.add(watcher);
    await orAborted(promise, signal).finally(() => this.#watchers.delete(watcher));
  }

  async untilTurn(key: string, token: number, signal: AbortSignal): Promise<TurnAnswer> {
    this.#waiters += 1;
    const request = turnRequest(keyFromText(key), token);
    return answerOf(await firstBatch(this.#hub, request, signal).finally(() => (this.#waiters -= 1)));
  }

  #advanceTime(): void {
    this.#apply({ type: "advanceTime", timeMs: Math.floor(this.clock.wallMs()), ballot: TIME_BALLOT });
  }

  #apply(command: Command): Result {
    const { revision } = this.#state;
    this.#slot += 1;
    const result = this.#state.apply(this.#slot, encodeCommand(command));
    if (this.#state.revision > revision)
      for (const change of this.#state.changes(revision + 1))
        for (const { range, notify } of this.#watchers) if (includesKey(range, change.key)) notify(change);
    this.#hub.changed();
    return result;
  }
}

/** One client of a fake cluster, with the network between them. */
export class FakeClient implements CoordinationClient {
  readonly explainDelay = (): string => "";
  readonly clusterLeft = new AbortController().signal;
  readonly calls: Method[] = [];
  /**
   * What happens to the calls of a method. `refuse`: the cluster has no leader. `loseAnswer`: they are executed, but
   * the client does not hear of it. `swallow`: they get no answer at all. Default: they succeed.
   */
  readonly network: Partial<Record<Method, "refuse" | "loseAnswer" | "swallow">> = {};
  readonly #cluster: FakeCluster;

  constructor(cluster: FakeCluster) {
    this.#cluster = cluster;
  }

  grantLease({ id, ttlMs }: { readonly id: bigint; readonly ttlMs: number }) {
    return this.#call("grantLease", () => this.#cluster.grant(id, ttlMs));
  }
  renewLease(id: bigint) {
    return this.#call("renewLease", () => this.#cluster.renew(id));
  }
  revokeLease(id: bigint) {
    return this.#call("revokeLease", () => this.#cluster.revoke(id));
  }
  execute(transaction: Transaction) {
    return this.#call("execute", () => this.#cluster.transaction(transaction));
  }
  /** No write is ever delayed here, so this is just one more transaction. */
  settleWrites() {
    return this.#call("execute", () => {});
  }
  get(key: string) {
    return this.#call("get", () => this.#cluster.get(key));
  }
  range(range: Bytes | RangeName, options: Partial<RangeQuery> & { readonly consistency?: unknown }) {
    const { consistency: _, ...query } = options;
    return this.#call("range", () => this.#cluster.range(range, query));
  }
  read(query: RangeQuery) {
    return this.#call("read", () => this.#cluster.read(query));
  }
  put(...[key, value, { lease, guards, prevRevision }]: Parameters<CoordinationClient["put"]>) {
    const put = { type: "put", key: keyOf(key), value: valueOf(value), lease } as const;
    return this.#call("put", () => this.#cluster.write(put, guards[0], prevRevision));
  }
  untilChanged(range: RangeName, after: number, signal: AbortSignal) {
    this.calls.push("untilChanged");
    return this.#cluster.untilChanged(rangeOf(range), after, signal);
  }

  untilTurn(...wait: Parameters<CoordinationClient["untilTurn"]>) {
    this.calls.push("untilTurn");
    return this.#cluster.untilTurn(...wait);
  }

  async #call<T>(method: Method, work: () => T): Promise<T> {
    this.calls.push(method);
    const fate = this.network[method];
    if (fate === "refuse") throw new SynodError("SYNOD_ERR_NO_LEADER");
    if (fate === "swallow") return new Promise(() => {});
    const answer = work();
    if (fate === "loseAnswer") throw new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN");
    return answer;
  }
}

/** Lets time pass. Everything that follows from one timer happens before the next one fires. */
export async function pass(clock: ManualClock, ms: number): Promise<void> {
  await settle();
  const untilMs = clock.nowMs() + ms;
  while (clock.nextMs !== null && clock.nowMs() + clock.nextMs <= untilMs) {
    clock.advance(Math.max(0, clock.nextMs));
    await settle();
  }
  clock.advance(untilMs - clock.nowMs());
}

/** Resolves when no promise is left to run. */
export function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
