import { expect, it } from "vitest";
import { hasControlCharacter, printable } from "../../../src/base/text/printable.ts";

const ALL = Array.from({ length: 0x110000 }, (_, point) => String.fromCodePoint(point));
const matching = (pattern: RegExp) => ALL.filter((character) => pattern.test(character));

it("escapes exactly Unicode's control characters, line separators and marks of direction", () => {
  const escaped = ALL.filter((character) => printable(character) !== character);
  expect(escaped).toEqual(matching(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/u));
});

it("finds exactly Unicode's control characters", () => {
  expect(ALL.filter(hasControlCharacter)).toEqual(matching(/\p{Cc}/u));
});
