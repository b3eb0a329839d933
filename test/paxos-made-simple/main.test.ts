import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";
import { LINES, SOURCE } from "./source.ts";

it("`npm run paxos` prints a run in which the second proposer adopts the chosen value", () => {
  const output = execFileSync("npm", ["run", "paxos"], { cwd: ROOT, encoding: "utf8" });
  expect(output).toMatch(/→ accept 11 Anna.*→ accept 12 Anna.*→ chosen Anna/s);
});

it("paxos.ts stays short and narrow, and imports nothing", () => {
  expect(LINES.length).toBeLessThanOrEqual(100);
  expect(LINES.filter(({ length }) => length > 70)).toEqual([]);
  expect(SOURCE).not.toContain("import");
});
