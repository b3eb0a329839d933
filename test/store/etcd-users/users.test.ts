import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { onLimitReached } from "../../../src/base/limit-reached.ts";
import { isClientCommand, isSafeToRetry, needsLogTime } from "../../../src/store/command-table.ts";
import { encodeCommand, validateCommand } from "../../../src/store/commands.ts";
import { growsState } from "../../../src/store/commands-that-grow.ts";
import { includesKey, type KeyRange } from "../../../src/store/key-range.ts";
import { bytesOf } from "../../../src/store/key.ts";
import { LeasedKeys } from "../../../src/store/leases/leased-keys.ts";
import { encodeResult, readResult } from "../../../src/store/results.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import type { Compare, Operation } from "../../../src/store/transactions/transaction.ts";
import { ANONYMOUS, ETCD_PRINCIPAL_CODE, withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { KeySpans } from "../../../src/store/etcd-users/key-spans.ts";
import { MAX_TOKENS } from "../../../src/store/etcd-users/token-table.ts";
import type { Permission, UserChange } from "../../../src/store/etcd-users/user-change.ts";
import { bytesOfSnapshot, put, restore, withKey } from "../helpers.ts";
import { readWhole } from "../../../src/base/codec/byte-reader.ts";

const retry = { kind: "none" } as const;
const range = (start: string, end = ""): KeyRange => ({ start: bytesOf(start), end: bytesOf(end) });
const change = (made: UserChange): Uint8Array => encodeCommand({ type: "changeUsers", change: made });
const logIn = (tokenHash: string, expiresAtMs = 1): Uint8Array => change({ kind: "logIn", tokenHash, expiresAtMs });
const grantLease = (id: bigint): Uint8Array => encodeCommand({ type: "grantLease", id, ttlMs: 9_000, nonce: 0, retry });
const read = (start: string, end = ""): Operation => ({ type: "range", ...range(start, end), revision: 0, limit: 1 });

function grant(access: Permission["access"], start: string, end = "", role = "app"): Uint8Array {
  return change({ kind: "grantPermission", role, permission: { access, start, end } });
}

function write(key: string, lease = 0n, returnPrevious = false): Operation {
  return { type: "put", key: bytesOf(key), value: bytesOf("v"), lease, returnPrevious };
}

function txn(success: Operation[], failure: Operation[] = [], compares: Compare[] = []): Uint8Array {
  return encodeCommand({ type: "transaction", transaction: { compares, success, failure }, retry });
}

/** Applies a command as a user, and returns the reason of the denial or the type of the result. */
function run(state: StoreState, user: string, command: Uint8Array, revision = state.users.revision): string {
  const result = readWhole(
    encodeResult(state.apply(state.slot + 1, withEtcdPrincipal({ user, revision }, command))),
    readResult,
  );
  return result.type === "denied" ? result.reason : result.type;
}

/** Alice may read and write from a to c, read r and write w. Lease 1 has only her keys; lease 2 has a foreign one. */
function protectedState(): StoreState {
  const state = new StoreState();
  const leased = txn([write("a1", 1n), write("w", 1n), write("a2", 2n), write("c", 2n)]);
  state.applySlot(1, [grantLease(1n), grantLease(2n), leased]);
  for (const command of [
    ...["root", "alice"].map((user) => change({ kind: "addUser", user, passwordHash: "hash" })),
    change({ kind: "addRole", role: "app" }),
    change({ kind: "grantRole", user: "root", role: "root" }),
    change({ kind: "grantRole", user: "alice", role: "app" }),
    grant("readWrite", "b", "c"),
    grant("readWrite", "a", "b"),
    grant("read", "r"),
    grant("write", "w"),
    change({ kind: "enable" }),
  ])
    expect(run(state, "", command)).toBe("usersChanged");
  return state;
}

describe("permissions are checked when a command is applied", () => {
  test.each<[string, Operation, boolean]>([
    ["a write-only key", write("w"), true],
    ["a read-only key", write("r"), false],
    ["the previous value of a write-only key", write("w", 0n, true), false],
    ["the deleted value of a write-only key", { type: "delete", ...range("w"), returnPrevious: true }, false],
    ["a delete beyond the range", { type: "delete", ...range("a", "c\0"), returnPrevious: false }, false],
    ["a read across two permissions", read("a", "c"), true],
    ["all keys from a readable one on", read("r", "\0"), false],
    ["a lease with the user's keys", write("a", 1n), true],
    ["a lease with a foreign key", write("a", 2n), false],
  ])("%s, also in a nested branch that does not run", (_, operation, allowed) => {
    const nested: Operation = { type: "transaction", compares: [], success: [], failure: [operation] };
    for (const command of [txn([operation]), txn([], [nested])])
      expect(run(protectedState(), "alice", command)).toBe(allowed ? "transaction" : "permissionDenied");
  });

  test.each([
    ["compare a write-only key", txn([], [], [{ ...range("w"), target: "version", relation: "equal", operand: 0 }])],
    ["revoke a lease with a foreign key", encodeCommand({ type: "revokeLease", id: 2n, retry: { kind: "none" } })],
    ["renew a lease with a foreign key", encodeCommand({ type: "renewLease", id: 2n })],
    ["compact", encodeCommand({ type: "compact", revision: 2, retry: { kind: "none" } })],
    ["grant a role", change({ kind: "grantRole", user: "alice", role: "root" })],
  ])("only root may %s", (_, command) => {
    const state = protectedState();
    expect(run(state, "alice", command)).toBe("permissionDenied");
    expect(run(state, "root", command)).not.toMatch(/permissionDenied|refused/);
  });

  test("a write without a user fails after auth enable, unless it comes from synod's own API", () => {
    const state = protectedState();
    expect([run(state, "", put("a", "1")), state.revision]).toEqual(["noUser", 2]);
    expect(state.apply(99, put("a", "1"))).toEqual({ type: "written", revision: 3 });
  });

  test.each<[UserChange, string]>([
    [{ kind: "addRole", role: "other" }, "written"],
    [{ kind: "deleteRole", role: "app" }, "permissionDenied"],
    [{ kind: "deleteUser", user: "alice" }, "permissionDenied"],
    [{ kind: "changePassword", user: "alice", passwordHash: "new" }, "stalePrincipal"],
  ])("a write that %j overtakes ends as %s", (made, outcome) => {
    const state = protectedState();
    const { revision } = state.users;
    expect(run(state, "alice", put("a", "1"))).toBe("written");
    run(state, "root", change(made));
    expect(run(state, "alice", put("a", "2"), revision)).toBe(outcome);
  });
});

test("merged permissions cover exactly the keys that one of them covers", async () => {
  const key = fc.string({ unit: fc.constantFrom("\0", "a", "\xff"), maxLength: 2 });
  const permission = fc.record({ access: fc.constant("read" as const), start: key, end: key });
  await fc.assert(
    fc.property(fc.array(permission, { maxLength: 4 }), key, (permissions, asked) => {
      const covered = permissions.some(({ start, end }) => includesKey(range(start, end), bytesOf(asked)));
      expect(new KeySpans(permissions).covers(range(asked))).toBe(covered);
    }),
  );
});

test.each([
  [1_000, 0],
  [10, 5],
])("with a login every %i ms, a full table of tokens reports its limit %i times", (everyMs, times) => {
  const [state, reported] = [protectedState(), vi.fn()];
  onTestFinished(onLimitReached(reported));
  for (let index = 0; index < MAX_TOKENS + 5; index++) run(state, "alice", logIn(`t${index}`, index * everyMs));
  expect(state.tokens.get("t4")).toBeUndefined();
  expect(reported).toHaveBeenCalledTimes(times);
});

test.each([
  ["guest", 16_384],
  ["alice", 17_000],
])("only a user that may write no key has a limit on leases: %s gets %i of 17,000", (user, granted) => {
  const state = protectedState();
  run(state, "root", change({ kind: "addUser", user: "guest", passwordHash: "hash" }));
  const results = Array.from({ length: 17_000 }, (_, index) => run(state, user, grantLease(BigInt(index + 3))));
  expect(results.filter((result) => result === "leaseGranted").length).toBe(granted);
});

test("a snapshot keeps users, roles and tokens as they were, and both copies evict the same token", () => {
  const state = protectedState();
  for (let index = 0; index < MAX_TOKENS; index++) run(state, "alice", logIn(`t${index}`));
  const snapshot = state.snapshot();
  const later = [logIn("last"), grant("read", "z")];
  for (const command of later) run(state, "root", command);
  const copy = restore(bytesOfSnapshot(snapshot));
  expect(copy.tokens.get("t0")?.user).toBe("alice");
  for (const command of later) run(copy, "root", command);
  expect([copy.tokens.get("t0"), copy.bytes.heap]).toEqual([undefined, state.bytes.heap]);
  expect(bytesOfSnapshot(copy.snapshot()).equals(bytesOfSnapshot(state.snapshot()))).toBe(true);
});

test("a state that waits for a snapshot stays protected", () => {
  expect(protectedState().emptied().users.enabled).toBe(true);
});

test("a role and the whole table are bounded, and count as memory", () => {
  const state = protectedState();
  expect(run(state, "root", grant("read", "k".repeat(300_000)))).toBe("tableFull");
  const outcomes = Array.from({ length: 17 }, (_, index) => {
    run(state, "root", change({ kind: "addRole", role: `r${index}` }));
    return run(state, "root", grant("read", "k".repeat(250_000), "", `r${index}`));
  });
  expect(outcomes.indexOf("tableFull")).toBe(16);
  expect(state.bytes.heap).toBeGreaterThan(4_000_000);
});

test("a client of synod's own API can send neither an etcd principal nor a change to users", () => {
  const forged = withEtcdPrincipal({ user: "root", revision: 99 }, put("a", "1"));
  expect(() => validateCommand(forged)).toThrow(/malformed/);
  expect([forged, change({ kind: "disable" })].map(isClientCommand)).toEqual([false, false]);
  expect(protectedState().apply(99, change({ kind: "disable" })).type).toBe("refused");
});

test("a command keeps its traits behind an etcd principal", () => {
  for (const principal of [ANONYMOUS, { user: "zoë", revision: 7 }])
    for (const command of [put("a", "1"), put("a", "1", withKey("k")), grantLease(1n), logIn("t"), grant("read", "a")])
      for (const trait of [growsState, isSafeToRetry, needsLogTime])
        expect(trait(withEtcdPrincipal(principal, command))).toBe(trait(command));
});

test("a truncated command with an etcd principal is refused", () => {
  const state = protectedState();
  const whole = withEtcdPrincipal({ user: "root", revision: 99 }, grant("read", "x", "y"));
  expect(whole[0]).toBe(ETCD_PRINCIPAL_CODE);
  for (let end = 1; end < whole.length; end++) expect(state.apply(99, whole.subarray(0, end)).type).toBe("refused");
});

test("one command protects a new state, and a member with a stale view cannot replace its password", () => {
  const state = new StoreState();
  const requireRoot = (passwordHash: string): Uint8Array => change({ kind: "requireRoot", passwordHash });
  expect(run(state, "root", requireRoot("first"), 1)).toBe("usersChanged");
  expect(run(state, "", txn([write("a")]))).toBe("noUser");
  expect(run(state, "root", requireRoot("second"), 1)).toBe("stalePrincipal");
  expect(state.users.user("root")).toMatchObject({ passwordHash: "first", roles: ["root"] });
  expect(run(protectedState(), "alice", requireRoot("hers"))).toBe("permissionDenied");
});

test("a transaction checks each lease once, however many puts name it", () => {
  const state = protectedState();
  const lookUp = vi.spyOn(LeasedKeys.prototype, "firstFrom");
  onTestFinished(() => lookUp.mockRestore());
  const puts = Array.from({ length: 100 }, (_, at) => write(`a${at}`, 1n));
  expect(run(state, "alice", txn([], puts))).toBe("transaction");
  expect(lookUp).toHaveBeenCalledTimes(3);
});
