import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { WAITS } from "../../src/engine/member/request-timeouts.ts";
import { ROOT } from "../harness/paths.ts";

it("every wait of a member has a row with its number of commits", () => {
  const page = readFileSync(join(ROOT, "docs/reference/timers.md"), "utf8");
  const rows = [...page.matchAll(/^\| `(\w+)` .*\| ([\d.]+) +\|$/gm)];
  const documented = Object.fromEntries(rows.map(([, wait, commits]) => [wait, Number(commits)]));
  expect(documented).toEqual(Object.fromEntries(Object.entries(WAITS).map(([wait, { commits }]) => [wait, commits])));
});
