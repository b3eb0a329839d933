import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { API_ROWS } from "../../bench/etcd-api/rows.ts";
import { chartsOf, verdictOf } from "../../bench/report/panels.ts";
import { PUBLISHED, publishedFiles } from "../../bench/report/publish.ts";
import { mergeResults, type Results } from "../../bench/report/results.ts";
import { LARGE_STORE_TRIALS, LEADER_FAILURES, TRIALS, WORKLOADS } from "../../bench/workloads.ts";

const results = JSON.parse(readFileSync(PUBLISHED, "utf8")) as Results;

it("the charts, the tables and the summary show the published run: `npm run bench:publish` writes them again", () => {
  for (const [path, text] of publishedFiles(results)) expect(readFileSync(path, "utf8"), path).toBe(text);
});

it("the published run leaves out no measurement", () => {
  const shown = chartsOf(results).flatMap(([, panels]) => panels.flatMap(({ rows }) => rows.map(({ title }) => title)));
  const all = [...WORKLOADS, ...TRIALS, ...LARGE_STORE_TRIALS, ...LEADER_FAILURES].map(({ title }) => title);
  expect(shown).toEqual(expect.arrayContaining(all));
  expect(Object.keys(results.etcdApi)).toEqual(expect.arrayContaining(API_ROWS.map(({ id }) => id)));
});

it("a run of one workload replaces its rows, and keeps all others", () => {
  const series = results.series.filter(({ workload }) => workload === "put-1").map((old) => ({ ...old, rounds: [] }));
  const merged = mergeResults(results, { ...results, series, trials: [], gaps: [], memoryMib: {}, etcdApi: {} });
  const others = results.series.filter(({ workload }) => workload !== "put-1");
  expect(merged).toEqual({ ...results, series: [...others, ...series] });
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
