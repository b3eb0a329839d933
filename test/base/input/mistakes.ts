/** A copy of a valid input with one mistake in it. */
export interface Mistake {
  readonly where: string;
  readonly value: unknown;
}

/** Values that the place of `valid` must refuse. `name` is the field or the index of that place. */
export type WrongValues = (valid: unknown, name: string) => readonly unknown[];

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** Wrong values that JSON can express. */
export function wrongJson(valid: unknown): readonly unknown[] {
  if (typeof valid === "string") return [null, 7, true, ["a"], "a\ud800"];
  if (typeof valid === "number") return [null, String(valid), -1, true, [valid]];
  if (typeof valid === "boolean") return [null, "false", 0];
  if (Array.isArray(valid)) return [null, "a", {}];
  return isRecord(valid) ? [null, [valid], true, { ...valid, unheardOf: 1 }] : [null, 7];
}

/** Makes each mistake in each place of `valid`, at every depth. */
export function mistakesIn(valid: unknown, wrongValues: WrongValues, path = "", name = ""): Mistake[] {
  const here = wrongValues(valid, name).map((value, index) => ({ where: `${path}, wrong value ${index}`, value }));
  if (!Array.isArray(valid) && !isRecord(valid)) return here;
  const below = Object.entries(valid).flatMap(([field, inner]) =>
    mistakesIn(inner, wrongValues, `${path}.${field}`, field).map(({ where, value }) => ({
      where,
      value: Array.isArray(valid) ? valid.with(Number(field), value) : { ...valid, [field]: value },
    })),
  );
  return [...here, ...below];
}

/** A transaction with every field that there is. `bytes` and `lease` are in the notation of the library or of HTTP. */
export function wholeTransaction(bytes: unknown, lease: unknown): object {
  return {
    guard: { key: "lock", token: 1 },
    if: [
      { key: "a", exists: true },
      { key: bytes, value: bytes },
      { prefix: "a", value: { not: "v" } },
      { start: "a", end: "b", modRevision: { greater: 1 } },
      { key: "a", createRevision: { less: 9 } },
      { key: "a", version: 1 },
      { key: "a", lease },
    ],
    then: [
      { put: "a", value: "v", lease, returnPrevious: true },
      { delete: "b", returnPrevious: true },
      { delete: { start: "c", end: "d" } },
      { get: "a", revision: 1 },
      {
        range: { prefix: "a" },
        revision: 1,
        limit: 1,
        only: "keys",
        order: { by: "version", descending: true },
        filter: { minModRevision: 1, maxModRevision: 2, minCreateRevision: 1, maxCreateRevision: 2 },
      },
    ],
    else: [{ transaction: { if: [{ key: "a", exists: false }], then: [{ delete: { allKeys: true } }], else: [] } }],
  };
}

/** Transactions that have only known fields, but two meanings, or a meaning that nobody intended. */
export const AMBIGUOUS_TRANSACTIONS: readonly object[] = [
  { if: [{ key: "seat", exists: true, value: "ben" }], then: [{ put: "seat", value: "carl" }] },
  { if: [{ key: "seat", version: { greater: 0, less: 1 } }] },
  { if: [{ key: "seat", version: {} }] },
  { if: [{ key: "seat", prefix: "s", exists: true }] },
  { if: [{ prefix: "s", end: "t", exists: true }] },
  { then: [{ put: "a", value: "1", delete: "seat" }] },
  { then: [{ get: "seat", value: "ben" }] },
  { then: [{ delete: {} }] },
  { then: [{ delete: { prefix: "" } }] },
  { then: [{ delete: { start: "" } }] },
  { then: [{ delete: { start: "\0" } }] },
  { then: [{ delete: { allKeys: false } }] },
  { then: [{ delete: { allKeys: true, prefix: "s" } }] },
  { then: [{ transaction: { guard: { key: "lock", token: 1 }, then: [{ delete: "seat" }] } }] },
];
