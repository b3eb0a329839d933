import { expect, it, vi } from "vitest";
import { LIMITS } from "../../../../src/base/limits.ts";
import { SeededRandom } from "../../../../src/simulation/scenario/seeded-random.ts";
import { encodeCommand, NO_RETRY } from "../../../../src/store/commands.ts";
import { keysWithPrefix, oneKey } from "../../../../src/store/key-range.ts";
import { keyFromText } from "../../../../src/store/key.ts";
import { queueName } from "../../../../src/store/locks/semaphore-limit.ts";
import { answerOf, turnRequest } from "../../../../src/store/locks/turn.ts";
import { LockHub } from "../../../../src/store/member/locks/lock-hub.ts";
import { Versions } from "../../../../src/store/mvcc/versions.ts";
import { StoreState } from "../../../../src/store/store-state.ts";
import type { Operation } from "../../../../src/store/transactions/transaction.ts";
import type { WatchRequest } from "../../../../src/store/watch-types.ts";
import { SEED } from "../../../harness/seed.ts";

interface Contender {
  readonly key: Uint8Array;
  readonly token: number;
}

/** A state and its hub. The test decides when the hub sees changes, and when its deferred work runs. */
class Site {
  readonly state = new StoreState();
  readonly tasks: (() => void)[] = [];
  nowMs = 0;
  readonly hub = new LockHub({
    nowMs: () => this.nowMs,
    random: () => 0.5,
    defer: (task) => void this.tasks.push(task),
    source: () => this.state,
    ended() {},
  });
  #leases = 0n;

  write(...success: Operation[]): number {
    const transaction = { compares: [], success, failure: [] };
    this.state.apply(this.state.slot + 1, encodeCommand({ type: "transaction", transaction, retry: NO_RETRY }));
    return this.state.revision;
  }

  joining(name: string, lease = (this.#leases += 1n)): Operation & { type: "put" } {
    const key = keyFromText(`${name}/${lease.toString(16)}~synod`);
    return { type: "put", key, value: key, lease, ttlMs: 60_000, returnPrevious: false };
  }

  join(name: string): Contender {
    const put = this.joining(name);
    return { key: put.key, token: this.write(put) };
  }

  leave(...all: readonly Contender[]): void {
    this.write(...all.map(({ key }) => ({ type: "delete", ...oneKey(key), returnPrevious: false }) as const));
  }

  /** Returns the list that gets the waiter's answers. */
  wait(
    { key, token }: Contender,
    more: Partial<WatchRequest> = {},
    answered = (_answer: string): void => {},
  ): string[] {
    const answers: string[] = [];
    const take = (answer: string): boolean => (answered(answer), answers.push(answer) > 0);
    const reader = { take: (batch: never) => take(answerOf(batch)), ended: ({ code }: { code: string }) => take(code) };
    this.hub.watch({ ...turnRequest(key, token), ...more }, reader);
    return answers;
  }

  settle(): void {
    this.hub.changed();
    for (let task = this.tasks.shift(); task !== undefined; task = this.tasks.shift()) task();
  }
}

it.each([1, 3, 200])("gives turns only to the first %i, and to all of them, in any order of events", (limit) => {
  const random = new SeededRandom(SEED + limit);
  for (let run = 0; run < 8; run++) {
    const [site, name] = [new Site(), queueName("job", limit)];
    // Enough contenders that reading them takes several steps, during which the queue changes.
    const queue = Array.from({ length: random.pick([0, 5, 600]) }, () => site.join(name));
    const waits = new Map<Contender, string[]>();
    const due = (contender: Contender): string[] =>
      queue.indexOf(contender) >= limit ? [] : [queue.includes(contender) ? "holds" : "gone"];
    for (let step = 0; step < 400; step++) {
      const some = random.pick([queue[0], queue[limit], queue.at(-1), queue[Math.floor(random.next() * queue.length)]]);
      random.pick([
        () => queue.push(site.join(name)),
        () => site.join(`${name}/a`),
        () => some && site.leave(...queue.splice(queue.indexOf(some), random.pick([1, 1, 2]))),
        () =>
          some &&
          !waits.has(some) &&
          waits.set(
            some,
            site.wait(some, {}, (answer) => expect([answer]).toEqual(due(some))),
          ),
        () => site.hub.changed(),
        () => site.tasks.shift()?.(),
      ])();
    }
    site.settle();
    for (const [contender, answers] of waits) expect(answers).toHaveLength(due(contender).length);
    expect(waits.size).toBeGreaterThan(0);
  }
});

it("lets a waiter wait on a member that has not applied its join yet", () => {
  const site = new Site();
  const [holder, put] = [site.join("job"), site.joining("job")];
  const answers = site.wait({ key: put.key, token: holder.token + 1 });
  site.settle();
  site.write(put);
  site.settle();
  expect(answers).toEqual([]);
  site.leave(holder);
  site.settle();
  expect(answers).toEqual(["holds"]);
});

it("counts data under the name as a contender only for etcd's clients", () => {
  const site = new Site();
  const key = keyFromText("job/data");
  const token = site.write({ type: "put", key, value: key, lease: 0n, returnPrevious: false });
  const own = site.join("job");
  const waiter = { ...own, contenders: "allKeys" } as const;
  const answers = [site.wait(own), site.wait(own, { ...keysWithPrefix(keyFromText("job/")), waiter })];
  site.settle();
  expect(answers).toEqual([["holds"], []]);
  site.leave({ key, token });
  site.settle();
  expect(answers).toEqual([["holds"], ["holds"]]);
});

it.each([1, 10])("does the same work for a handover with 100 and with 10,000 waiters, at the limit %i", (limit) => {
  const visits = [100, 10_000].map((waiters) => {
    const site = new Site();
    const queue = Array.from({ length: limit + waiters }, () => site.join(queueName("job", limit)));
    const answers = queue.slice(limit).map((contender) => site.wait(contender));
    site.settle();
    using records = vi.spyOn(Versions.prototype, "record");
    using items = vi.spyOn(Versions.prototype, "item");
    for (const holder of queue.slice(0, 20)) {
      site.leave(holder);
      site.settle();
    }
    expect(answers.flat()).toEqual(Array.from({ length: 20 }, () => "holds"));
    return records.mock.calls.length + items.mock.calls.length;
  });
  expect(visits[1]).toBe(visits[0]);
});

it("keeps a long queue for a moment after its last waiter, and a short one not at all", () => {
  const site = new Site();
  site.wait(site.join("short"));
  const [first] = Array.from({ length: 1_000 }, () => site.join("long"));
  site.wait(first as Contender);
  site.settle();
  const sizes = [0, 4_999, 5_000].map((nowMs) => ((site.nowMs = nowMs), site.hub.tick(), site.hub.size));
  expect(sizes).toEqual([1, 1, 0]);
});

it("ends the waits for the largest queue when all together need too much memory", () => {
  const site = new Site();
  const name = "n".repeat(8_000);
  const large = Array.from({ length: Math.ceil(LIMITS.queueBytes.value / name.length) }, () => site.join(name));
  site.join("small");
  const answers = [site.wait(large.at(-1) as Contender), site.wait(site.join("small"))];
  site.settle();
  site.hub.tick();
  site.hub.tick();
  expect(answers).toEqual([["SYNOD_ERR_BUSY"], []]);
});

it("keeps the waiter of etcd's lock while its holder writes much data under the name", () => {
  const site = new Site();
  const name = "n".repeat(8_000);
  const waitFor = (own: Contender) =>
    site.wait(own, { ...keysWithPrefix(keyFromText(`${name}/`)), waiter: { ...own, contenders: "allKeys" } });
  const holder = site.join(name);
  const answers = waitFor(site.join(name));
  for (let bytes = 0; bytes < LIMITS.queueBytes.value; bytes += name.length) site.join(`${name}/rows`);
  site.settle();
  site.hub.tick();
  site.hub.tick();
  expect(() => waitFor(site.join(name))).toThrow(expect.objectContaining({ code: "SYNOD_ERR_BUSY" }));
  site.leave(holder);
  site.settle();
  expect(answers).toEqual(["holds"]);
});

it("lets only a join behind another waiter linger", () => {
  const site = new Site();
  const lingers = (put: Operation & { type: "put" }, ...more: Operation[]): boolean => {
    const compares = [{ ...oneKey(put.key), target: "createRevision", relation: "equal", operand: 0 }] as const;
    const transaction = { compares, success: [put, ...more], failure: [] };
    return site.state.mayLinger(encodeCommand({ type: "transaction", transaction, retry: NO_RETRY }));
  };
  const answers = [0, 1, 2].map(() => [lingers(site.joining("job")), site.join("job")][0]);
  expect(answers).toEqual([false, false, true]);
  const holders = site.joining("job", 2n);
  expect([lingers(holders), lingers(site.joining("job"), site.joining("other"))]).toEqual([false, false]);
});
