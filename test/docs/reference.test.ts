import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { PAGES } from "../../tools/reference/pages.ts";
import { ROOT } from "../harness/paths.ts";

it.each(Object.entries(PAGES))("%s is current; `npm run generate reference` updates it", async (path, generate) => {
  expect(readFileSync(join(ROOT, path), "utf8")).toBe(await generate());
});
