import * as fc from "fast-check";
import { expect, it } from "vitest";
import { MAX_JSON_PARTS, parseJson } from "../../../src/base/input/json.ts";

const piece = fc.constantFrom(...'{}[]:,"\\ a');

it("refuses a repeated field and nothing else, whatever the strings contain", async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ stringUnit: piece }), fc.string({ unit: piece }), (value, name) => {
      const field = `${JSON.stringify(name)}:${JSON.stringify(value)}`;
      expect(() => parseJson(`[{${field}},{${field}}]`)).not.toThrow();
      expect(() => parseJson(`[{${field},${field}}]`)).toThrow(`has the field ${JSON.stringify(name)} twice`);
    }),
    { numRuns: 1_000 },
  );
});

it("keeps a field named __proto__ as a field, and refuses it twice", () => {
  for (const options of [{}, { reviver: (_: string, value: unknown) => value }]) {
    const value = parseJson('{"__proto__":{"guard":1}}', options) as object;
    expect([Object.keys(value), "guard" in value]).toEqual([["__proto__"], false]);
    expect(() => parseJson('{"__proto__":1,"__proto__":2}', options)).toThrow('the field "__proto__" twice');
  }
});

it.each(["secret", '{"a":secret}', '{"secret"}', '["secret', "[x (line 7 column 7)"])("does not quote %s", (text) => {
  expect(() => parseJson(text)).toThrow(/^The JSON is malformed( at line 1, column \d+)?\.$/);
});

it("reads the deepest document, or refuses it if a reviver would overflow the stack", () => {
  const text = "[".repeat(MAX_JSON_PARTS) + "]".repeat(MAX_JSON_PARTS);
  expect(Array.isArray(parseJson(text))).toBe(true);
  expect(() => parseJson(text, { reviver: (_, value) => value })).toThrow("nested too deeply");
});
