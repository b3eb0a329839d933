import { describe, expect, test } from "vitest";
import { encodeCommand, type RetryToken } from "../../../src/store/commands.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { keysWithPrefix } from "../../../src/store/key-range.ts";
import type { Operation, Transaction } from "../../../src/store/transactions/transaction.ts";
import { bytesOfSnapshot, inSession, Machine, restore, withKey } from "../helpers.ts";

/** A step whose remembered result is one of the largest. */
const RANGE: Operation = { type: "range", ...keysWithPrefix(keyFromText("a")), revision: 0, limit: 1 };
const LARGEST = nestedSteps(8, 119);

/** `outer` transactions with `inner` steps each, all in one. */
function nestedSteps(outer: number, inner: number): Transaction {
  return transactionOf(Array.from({ length: outer }, () => nested(Array.from({ length: inner }, () => RANGE))));
}

function transactionOf(success: readonly Operation[]): Transaction {
  return { compares: [], success, failure: [] };
}

function nested(success: readonly Operation[]): Operation {
  return { type: "transaction", ...transactionOf(success) };
}

function command(transaction: Transaction, retry: RetryToken = { kind: "none" }): Uint8Array {
  return encodeCommand({ type: "transaction", transaction, retry });
}

const retryOf = (session: number, sequence: number, acknowledged = 0): RetryToken =>
  inSession(session, sequence, acknowledged).retry as RetryToken;

describe("the remembered results of transactions", () => {
  test("of one session fit in a record of a snapshot, however many steps they have", () => {
    const machine = new Machine();
    const session = machine.openSession();
    const accepted = [];
    for (let sequence = 1; sequence <= 1_000; sequence++) {
      const result = machine.apply(command(LARGEST, retryOf(session, sequence)));
      if (result.type !== "transaction") break;
      accepted.push(sequence);
    }
    expect(accepted).toHaveLength(9);
    expect(machine.apply(command(LARGEST, retryOf(session, 10)))).toMatchObject({ code: "SYNOD_ERR_BUSY" });

    machine.state = restore(bytesOfSnapshot(machine.state.snapshot()));
    expect(machine.apply(command(LARGEST, retryOf(session, 9)))).toMatchObject({ type: "transaction", repeated: true });
    expect(machine.apply(command(LARGEST, retryOf(session, 10, 1)))).toMatchObject({ repeated: false });
  });

  test("count towards the limit of all sessions by their steps", () => {
    const machine = new Machine({ sessionWindow: 4, maxSessionResults: 8 });
    const [one, two] = [machine.openSession(), machine.openSession()];
    machine.apply(command(transactionOf([RANGE, RANGE, RANGE]), retryOf(one, 1)));
    machine.apply(command(transactionOf([RANGE, RANGE, RANGE]), retryOf(two, 1)));
    expect(machine.apply(command(transactionOf([]), retryOf(two, 2)))).toMatchObject({ code: "SYNOD_ERR_BUSY" });
  });

  test("of idempotency keys count by their steps, too", () => {
    const machine = new Machine({ maxIdempotencyKeys: 8 });
    for (const key of ["a", "b", "c"])
      machine.apply(command(transactionOf([RANGE, RANGE, RANGE]), withKey(key).retry as RetryToken));
    expect(machine.state.counts.idempotencyKeys).toBe(2);
  });
});

test("the state estimates how much memory sessions, leases and idempotency keys take", () => {
  const machine = new Machine();
  const empty = machine.state.bytes;
  expect(empty).toMatchObject({ current: 0, history: 0, heap: 0 });
  const session = machine.openSession();
  machine.apply(command(LARGEST, retryOf(session, 1)));
  machine.apply(command(LARGEST, withKey("k").retry as RetryToken));
  machine.apply(encodeCommand({ type: "grantLease", id: 7n, ttlMs: 1_000, nonce: 1, retry: { kind: "none" } }));
  const put = {
    type: "put",
    key: keyFromText("a"),
    value: keyFromText("1"),
    lease: 7n,
    returnPrevious: false,
  } as const;
  machine.apply(command(transactionOf([put])));
  const full = machine.state.bytes;
  expect(full.heap).toBeGreaterThan(2 * 960 * 100);

  expect(restore(bytesOfSnapshot(machine.state.snapshot())).bytes.heap).toBe(full.heap);
  machine.closeSession(session);
  machine.apply(encodeCommand({ type: "revokeLease", id: 7n, retry: { kind: "none" } }));
  machine.advanceTo(11 * 60 * 1_000);
  expect(machine.state.bytes.heap).toBe(0);
});
