import fc from "fast-check";
import { expect, it } from "vitest";
import { parseJson, parseJsonInSteps } from "../../../src/base/input/json.ts";
import { finish } from "../../../src/store/steps.ts";
import { HTTP_BODIES } from "../../../tools/stress/costly-bodies.ts";

/** The value as JSON, or the code of the error. */
function outcomeOf(parse: (text: string) => unknown, text: string): string {
  try {
    return JSON.stringify(parse(text));
  } catch (error) {
    return error instanceof SyntaxError ? "SYNOD_ERR_BAD_REQUEST" : (error as { code: string }).code;
  }
}

/**
 * `JSON.parse`, which sees the names of fields only as numbers. In Node 26 it can mistake a name that has an escape for
 * one that it has read before.
 */
function parseReliably(text: string): unknown {
  JSON.parse(text);
  const names: string[] = [];
  const numbered = text.replace(/("(?:[^"\\]|\\.)*")(\s*:)?/g, (whole, literal: string, colon?: string) =>
    colon === undefined ? whole : `"${names.push(JSON.parse(literal) as string) - 1}":`,
  );
  return JSON.parse(numbered, (_, value: unknown) =>
    typeof value !== "object" || value === null || Array.isArray(value)
      ? value
      : Object.fromEntries(Object.entries(value).map(([number, field]) => [names[Number(number)], field])),
  );
}

function expectSameAsJsonParse(text: string): void {
  const lenient = (given: string): unknown => finish(parseJsonInSteps(given, { mayRepeat: () => true }));
  expect(outcomeOf(lenient, text)).toBe(outcomeOf(parseReliably, text));
}

it("does not mistake a name with an escape for an earlier one", () => {
  for (const name of ["\\", "\n"]) {
    const text = JSON.stringify({ "": 0, [name]: 1 });
    expectSameAsJsonParse(text);
    expect(JSON.stringify(parseJson(text))).toBe(text);
  }
});

const PIECES = [...'{}[]:,"\\ \n\t\0-+.01eEu/é\ud800', "", "true", "null", "\\u00e9", '"a"', '"a":', '"__proto__":'];
const piece = fc.constantFrom(...PIECES);

it("reads every document as JSON.parse does, also with a piece added, replaced or removed", () => {
  const changes = [fc.nat(), fc.nat(2), piece] as const;
  fc.assert(
    fc.property(fc.jsonValue({ stringUnit: piece }), fc.nat(1), ...changes, (value, indent, place, length, added) => {
      const text = JSON.stringify(value, null, indent);
      const at = place % (text.length + 1);
      expectSameAsJsonParse(text);
      expectSameAsJsonParse(text.slice(0, at) + added + text.slice(at + length));
    }),
    { numRuns: 3_000 },
  );
});

it("reads a few pieces in any order as JSON.parse does", () => {
  fc.assert(fc.property(fc.string({ unit: piece, maxLength: 6 }), expectSameAsJsonParse), { numRuns: 5_000 });
});

it("joins the steps of a long string, also within a surrogate pair", () => {
  expectSameAsJsonParse(`"a${"\\ud83d\\ude00".repeat(10_000)}"`);
});

it("keeps a field named __proto__ as a field", () => {
  const value = parseJson('{"__proto__":{"guard":1}}') as object;
  expect([Object.keys(value), "guard" in value]).toEqual([["__proto__"], false]);
});

it.each(["many fields", "many objects of different shapes", "escaped quotes"] as const)(
  "reads a body with %s in many steps",
  (name) => {
    expect([...parseJsonInSteps(HTTP_BODIES[name])].length).toBeGreaterThan(30);
  },
);
