import { describe, expect, it } from "vitest";
import { drawNonceSeed } from "../../../src/server/process/nonce-seed.ts";

describe("the first nonce", () => {
  it("differs between boots and leaves room to count up", () => {
    const drawn = Array.from({ length: 100 }, drawNonceSeed);
    expect(new Set(drawn).size).toBe(100);
    expect(drawn.every((seed) => Number.isSafeInteger(seed) && seed >= 0 && seed < 2 ** 48)).toBe(true);
  });
});
