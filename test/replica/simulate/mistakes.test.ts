import { expect, test } from "vitest";
import { failureOf } from "./bank.ts";
import { MISTAKES, search } from "./mistakes.ts";

test.each(Object.entries(MISTAKES))("simulate names %s, and its seed repeats the story", async (_, mistake) => {
  const { code, message, details } = await failureOf(search(mistake, 1));
  expect(code).toBe("SYNOD_ERR_SIMULATION");
  expect(message).toMatch(mistake.says);
  expect(message.split("\n").length).toBeLessThan(20);
  const seed = details?.["seed"] as number;
  expect(message).toContain(`{ seed: ${seed} }`);

  const again = await failureOf(search(mistake, seed));
  expect(again.message).toBe(message);
});
