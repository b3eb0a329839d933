import { expect, it } from "vitest";
import { refusedFiles } from "./lint.ts";

const IMPORTS: readonly (readonly [file: string, imported: string, isAllowed: boolean])[] = [
  ["writes/a.ts", "../context.ts", true],
  ["writes/b.ts", "../quota/memory-quota.ts", true],
  ["writes/c.ts", "../member.ts", false],
  ["writes/d.ts", "../forks/fork-guard.ts", false],
  ["peers/a.ts", "../context.ts", false],
  ["member.ts", "./writes/write.ts", true],
  ["context.ts", "./writes/write.ts", false],
  ["status.ts", "./context.ts", false],
];

it("lint lets each part of a member import only the layers below it, also for types", () => {
  const files = IMPORTS.map(([file, imported, isAllowed]) => ({
    file: `src/engine/member/${file}`,
    code: `export type { Thing } from "${imported}";`,
    isAllowed,
  }));
  const refused = refusedFiles(files, /no-restricted-imports/);
  expect(files.filter(({ file, isAllowed }) => refused.has(file) === isAllowed)).toEqual([]);
});
