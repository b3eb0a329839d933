import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REASONS } from "../../src/controller/resource/reasons.ts";

const read = (pattern: string): string =>
  globSync(join(import.meta.dirname, "../..", pattern))
    .filter((file) => !file.endsWith("reasons.ts"))
    .map((file) => readFileSync(file, "utf8"))
    .join("\n");

it("the docs give each reason an action", () => {
  const rows = [...read("docs/reference/reasons.md").matchAll(/^\| `(\w+)` +\|.+\| (\S.*?) +\|$/gm)];
  expect(rows.map(([, reason]) => reason)).toEqual(REASONS);
});

it("the controller uses each reason", () => {
  const source = read("src/controller/**/*.ts");
  expect(REASONS.filter((reason) => !source.includes(`"${reason}"`))).toEqual([]);
});

it("alerts and dashboards ask only for reasons that exist", () => {
  const queries = read("helm/synod/files/{rules,dashboards}/*");
  const asked = [...queries.matchAll(/synod_controller_condition\{[^}]*reason[=!~]+\\?"([\w|]+)/g)];
  expect(asked).not.toEqual([]);
  for (const reason of asked.flatMap(([, names = ""]) => names.split("|"))) expect(REASONS).toContain(reason);
});
