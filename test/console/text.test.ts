import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { linkTo, parseAddress } from "../../src/console/address.ts";
import { diffRows, formatsOf, MAX_ROWS, valueRows } from "../../src/base/text/value-lines.ts";
import { encode, parseKey, showKey } from "../../src/base/text/byte-text.ts";
import { HOSTILE_KEYS } from "./hostile.ts";

const MIB = 2 ** 20;
const anyKey = fc.oneof(
  fc.constantFrom(...HOSTILE_KEYS, "\\x41", "\\u{41}", " a "),
  fc.string({ unit: "binary", minLength: 1 }).map(encode),
  fc.uint8Array({ minLength: 1 }).map((bytes) => String.fromCharCode(...bytes)),
);

describe("a key", () => {
  it("is shown without hidden characters, and a search for that text finds it", async () => {
    expect(showKey(encode("ü\u202e\n "))).toBe("ü\\u{202e}\\x0a\\x20");
    await fc.assert(fc.property(anyKey, (key) => parseKey(showKey(key)) === key && !/\p{C}/u.test(showKey(key))));
  });

  it("survives in a URL", async () => {
    await fc.assert(
      fc.property(anyKey, (key) => parseAddress(new URL(linkTo({ view: "keys", key }), "http://h").hash).key === key),
    );
  });
});

describe("a value", () => {
  const asJson = (json: string): string =>
    valueRows(encode(json), "json")
      .map(({ text }) => text)
      .join("\n");

  it("opens in the format that fits it", () => {
    expect(["{}", "{", "\xff", "\0"].map((value) => formatsOf(value)[0])).toEqual(["json", "text", "hex", "hex"]);
  });

  it("is indented as JSON usually is", async () => {
    await fc.assert(
      fc.property(
        fc.jsonValue({ maxDepth: 5 }),
        (value) => asJson(JSON.stringify(value)) === JSON.stringify(value, null, 2),
      ),
    );
  });

  it("keeps large numbers and repeated fields", () => {
    expect(asJson('{"a":12345678901234567891,"a":1e999}')).toBe('{\n  "a": 12345678901234567891,\n  "a": 1e999\n}');
  });

  it.for([
    ["deep JSON", "[".repeat(MIB / 2) + "]".repeat(MIB / 2)],
    ["a string of escapes", JSON.stringify("\n".repeat(MIB / 2))],
    ["line breaks", "\n".repeat(MIB)],
  ] as const)("has a bounded number of short rows, even as a megabyte of %s", ([, value]) => {
    const rows = valueRows(value, formatsOf(value)[0]);
    expect(rows.length).toBeLessThanOrEqual(MAX_ROWS + 1);
    expect(rows.every(({ text }) => text.length <= 200)).toBe(true);
  });
});

describe("a diff", () => {
  it("shows the changed field of JSON on one line", () => {
    const rows = diffRows('{"a":1,"b":2}', '{"a":1,"b":3}', "json");
    expect(rows?.map(({ label, text }) => label + text)).toEqual([" {", '   "a": 1,', '-  "b": 2', '+  "b": 3', " }"]);
  });

  it("gives up when everything differs, or when it cannot see the end", () => {
    expect(diffRows("a\n".repeat(50_000), "b\n".repeat(50_000), "text")).toBeNull();
    expect(diffRows(`${"\n".repeat(MIB)}a`, `${"\n".repeat(MIB)}b`, "text")).toBeNull();
  });
});
