import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { PAGE, withTables } from "../../tools/reference/limits.ts";
import { LIMITS } from "../../src/base/limits.ts";

it("docs/reference/limits.md has the limits of the code; `npm run generate limits` updates it", () => {
  const page = readFileSync(PAGE, "utf8");
  expect(page).toBe(withTables(page));
});

it("the code reads every limit from the table", () => {
  const files = globSync(join(import.meta.dirname, "../../src/**/*.ts"));
  const code = files.map((file) => readFileSync(file, "utf8")).join("\n");
  expect(Object.keys(LIMITS).filter((name) => !code.includes(`LIMITS.${name}.value`))).toEqual([]);
});
