import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { chartsOf, verdictOf } from "../../bench/report/panels.ts";
import { PUBLISHED, publishedFiles } from "../../bench/report/publish.ts";
import type { Results } from "../../bench/report/results.ts";

const results = JSON.parse(readFileSync(PUBLISHED, "utf8")) as Results;

it("the charts, the tables and the summary show the published run: `npm run bench publish` writes them again", () => {
  for (const [path, text] of publishedFiles(results)) expect(readFileSync(path, "utf8"), path).toBe(text);
});

it.each([
  ["a commit", { commit: null }],
  ["put, 1 caller", { series: [] }],
  ["longest pause", { trials: [] }],
  ["planned stop", { gaps: [] }],
  ["etcd's API", { etcdApi: {} }],
])("nobody can publish a run that lacks: %s", (lack, change) => {
  expect(() => publishedFiles({ ...results, ...change })).toThrow(lack);
});

it("a run without etcd has no chart", () => {
  const series = results.series.filter(({ column }) => column !== "etcd");
  expect(chartsOf({ ...results, series, trials: [], gaps: [], memoryMib: {} })).toEqual([]);
});

it.each([
  ["more", 300, "synod, 3.0×"],
  ["less", 300, "etcd, 3.0×"],
  ["more", 5, "etcd, 20×"],
  ["less", 5, "synod, 20×"],
  ["more", 110, "about equal"],
  ["less", 110, "about equal"],
] as const)("if %s is better, %i against etcd's 100 reads as: %s", (better, synod, text) => {
  expect(verdictOf({ title: "", unit: "", better, synod, etcd: 100 }).text).toBe(text);
});
