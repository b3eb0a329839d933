import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { buildTransaction, type RawRequest } from "../../../src/api/transaction-request.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { includesKey, ONE_KEY, oneKey } from "../../../src/store/key-range.ts";
import { checkTransaction } from "../../../src/store/transactions/check.ts";
import type { Operation, Transaction } from "../../../src/store/transactions/transaction.ts";

/** The code and the message of the refusal, or null if the transaction is valid. */
function refusalOf(transaction: Transaction): { readonly code: string; readonly message: string } | null {
  try {
    checkTransaction(transaction);
    return null;
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    return { code: error.code, message: error.message };
  }
}

const check = (request: RawRequest): ReturnType<typeof refusalOf> => refusalOf(buildTransaction(request));

type Step = NonNullable<RawRequest["then"]>[number];

const puts = (count: number, from = 0): Step[] =>
  Array.from({ length: count }, (_, index) => ({ put: `k${from + index}`, value: "" }));
const reads = (count: number): Step[] => Array.from({ length: count }, () => ({ get: "a" }));
const nested = (...then: Step[]): Step => ({ transaction: { then } });
const TOO_MANY = { code: "SYNOD_ERR_TRANSACTION", message: expect.stringContaining("more than 128") };

describe("the number of conditions and steps", () => {
  test("is at most 128 in each list", () => {
    const conditions = Array.from({ length: 129 }, () => ({ key: "a", exists: true }));
    expect(check({ if: conditions.slice(1), then: puts(128), else: puts(128) })).toBeNull();
    expect(check({ if: conditions })).toEqual(TOO_MANY);
    expect(check({ then: puts(129) })).toEqual(TOO_MANY);
    expect(check({ else: puts(129) })).toEqual(TOO_MANY);
  });

  test("counts the longest list of each transaction around a nested one", () => {
    expect(check({ then: [nested(...reads(127))] })).toBeNull();
    expect(check({ then: [nested(...reads(128))] })).toEqual(TOO_MANY);
    expect(check({ then: [nested(...reads(100))], else: reads(28) })).toBeNull();
    expect(check({ then: [nested(...reads(100))], else: reads(29) })).toEqual(TOO_MANY);
    expect(check({ then: [nested(...reads(126)), nested(...reads(126))] })).toBeNull();
  });

  test("is at most 1,024 in all branches together, so that the check takes milliseconds", () => {
    const deletes = Array.from({ length: 100 }, (_, index): Step => ({ delete: `d${index}` }));
    const parts = Array.from({ length: 10 }, (_, part) =>
      nested(...(part % 2 === 0 ? deletes : puts(100, part * 100))),
    );
    expect(check({ then: [...parts, ...reads(14)] })).toBeNull();
    const success = [parts, reads(15)].flatMap((then) => buildTransaction({ then }).success);
    expect(refusalOf({ compares: [], success, failure: [] })?.message).toContain("1024");
    expect(() => buildTransaction({ then: [...parts, ...reads(15)] })).toThrow("1024");
  });
});

describe("a key", () => {
  const lengths = (key: Uint8Array): unknown[] => {
    const steps: Operation[] = [
      { type: "put", key, value: null, lease: null, returnPrevious: false },
      { type: "delete", ...oneKey(key), returnPrevious: false },
      { type: "range", start: new Uint8Array(1), end: key, revision: 0, limit: 0 },
    ];
    const compare = { ...oneKey(key), target: "version", relation: "equal", operand: 0 } as const;
    return [
      ...steps.map((step) => refusalOf({ compares: [], success: [step], failure: [] })?.code),
      refusalOf({ compares: [compare], success: [], failure: [] })?.code,
    ];
  };

  test("has 1 to 8,192 bytes, wherever it appears; an empty end means one key", () => {
    const code = "SYNOD_ERR_KEY_LENGTH";
    expect(lengths(new Uint8Array(8192).fill(1))).toEqual([undefined, undefined, undefined, undefined]);
    expect(lengths(new Uint8Array(8193).fill(1))).toEqual([code, code, code, code]);
    expect(lengths(ONE_KEY)).toEqual([code, code, undefined, code]);
  });

  test("is checked in nested transactions and in both branches", () => {
    const long: Step = { range: { start: "a", end: "b" }, order: { by: "key", descending: false } };
    expect(check({ then: [long] })).toBeNull();
    const put = {
      type: "put",
      key: new Uint8Array(8193).fill(1),
      value: null,
      lease: null,
      returnPrevious: false,
    } as const;
    const inner: Operation = { type: "transaction", compares: [], success: [], failure: [put] };
    expect(refusalOf({ compares: [], success: [], failure: [inner] })?.code).toBe("SYNOD_ERR_KEY_LENGTH");
  });
});

test("a value has at most 1.5 MiB", () => {
  expect(check({ then: [{ put: "a", value: new Uint8Array(1536 * 1024) }] })).toBeNull();
  expect(check({ then: [{ put: "a", value: new Uint8Array(1536 * 1024 + 1) }] })?.code).toBe(
    "SYNOD_ERR_VALUE_TOO_LARGE",
  );
});

describe("two steps may not change the same key if one of them puts it", () => {
  const put = (key: string): Step => ({ put: key, value: "1" });

  test.each<[string, Step[]]>([
    ["two puts", [put("a"), put("a")]],
    ["a put and a delete", [put("a"), { delete: "a" }]],
    ["a delete and a put", [{ delete: "a" }, put("a")]],
    ["a put in a deleted range", [put("a/1"), { delete: { prefix: "a/" } }]],
    ["a put in a range without an end", [{ delete: { start: "a" } }, put("b")]],
    ["a put in a nested transaction", [put("a"), nested(put("a"))]],
    ["a nested put of a deleted key", [nested(put("a")), { delete: "a" }]],
    ["a nested delete of a put key", [nested({ delete: "a" }), put("a")]],
    ["puts in two nested transactions", [nested(put("a")), nested(nested(put("a")))]],
    ["a delete after a put in two nested transactions", [nested(put("a")), nested({ delete: "a" })]],
    ["a put after a delete in two nested transactions", [nested({ delete: "a" }), nested(put("a"))]],
  ])("%s", (_name, steps) => {
    const refusal = { code: "SYNOD_ERR_TRANSACTION", message: expect.stringMatching(/the key "[ab](\/1)?"/) };
    expect(check({ then: steps })).toEqual(refusal);
    expect(check({ else: steps })).toEqual(refusal);
    expect(check({ then: [nested(...steps)] })).toEqual(refusal);
  });

  test.each<[string, RawRequest]>([
    ["the two branches", { then: [put("a")], else: [put("a"), { delete: "b" }] }],
    ["the two branches of a nested one", { then: [{ transaction: { then: [put("a")], else: [{ delete: "a" }] } }] }],
    ["deletes that overlap", { then: [{ delete: { prefix: "a" } }, { delete: "ab" }] }],
    ["a put at the end of a deleted range", { then: [{ delete: { start: "a", end: "b" } }, put("b")] }],
    ["a put and a read", { then: [put("a"), { get: "a" }, { range: { prefix: "" } }] }],
  ])("but this is valid: %s", (_name, request) => {
    expect(check(request)).toBeNull();
  });

  test("whatever the bytes and the lengths of the keys", async () => {
    const key = fc
      .tuple(fc.constantFrom(0, 62, 63), fc.array(fc.constantFrom(0, 0x80, 0xfe, 0xff), { minLength: 1, maxLength: 2 }))
      .map(([shared, rest]) => Uint8Array.of(...new Uint8Array(shared).fill(0xfe), ...rest));
    const range = fc.record({ start: key, end: fc.oneof(key, fc.constant(ONE_KEY)) });
    const keys = fc.uniqueArray(key, { maxLength: 4, selector: String });
    await fc.assert(
      fc.property(keys, fc.array(range, { maxLength: 2 }), (written, ranges) => {
        const success: Operation[] = [
          ...written.map((key) => ({ type: "put", key, value: null, lease: null, returnPrevious: false }) as const),
          ...ranges.map((each) => ({ type: "delete", ...each, returnPrevious: false }) as const),
        ];
        const conflicts = written.some((key) => ranges.some((each) => includesKey(each, key)));
        expect(refusalOf({ compares: [], success, failure: [] }) !== null).toBe(conflicts);
      }),
      { numRuns: 2_000 },
    );
  });

  test("a range whose end comes before its start deletes nothing, so it conflicts with no put", () => {
    const range = { start: Uint8Array.of(99), end: Uint8Array.of(97) };
    const success: Operation[] = [
      { type: "delete", ...range, returnPrevious: false },
      { type: "put", key: Uint8Array.of(98), value: null, lease: null, returnPrevious: false },
    ];
    expect(refusalOf({ compares: [], success, failure: [] })).toBeNull();
  });
});
