import { expect, it } from "vitest";
import { goOutcomes, type Outcomes, pytestOutcomes } from "../conformance/outcomes.ts";
import { succeeded } from "../conformance/report.ts";
import { failures } from "../conformance/verdict.ts";

const TEST = { suite: "e2e", test: "T" } as const;
const QUIRKS = [{ suite: "e2e", reason: "odd", tests: "T/odd*" }] as const;
const ALL: Outcomes = { T: "passed", "T/odd": "passed", "T/b": "passed" };

it.each<[string, Outcomes, Outcomes | null, string[]]>([
  ["both pass", ALL, ALL, []],
  ["both fail", { T: "failed" }, { T: "failed" }, []],
  ["only synod fails", { ...ALL, T: "failed" }, ALL, ["T"]],
  ["synod fails, and etcd did not run", { T: "failed" }, null, ["T"]],
  ["the test never began", {}, null, ["T"]],
  ["the test never began with either server", {}, {}, ["T"]],
  ["synod skips the test", { T: "skipped" }, null, ["T"]],
  ["only synod skips a subtest", { ...ALL, "T/b": "skipped" }, ALL, ["T/b"]],
  ["synod fails a quirk", { ...ALL, T: "failed", "T/odd": "failed" }, ALL, []],
  ["synod fails more than a quirk", { T: "failed", "T/odd": "failed", "T/b": "failed" }, null, ["T/b"]],
  ["a quirk ends the test early", { T: "failed", "T/odd": "failed" }, ALL, ["T/b"]],
  ["each fails another subtest", { T: "failed", "T/b": "failed" }, { T: "failed", "T/b": "passed" }, ["T/b"]],
  ["a test with a longer name fails", { T: "passed", T2: "failed" }, null, []],
])("names the failures if %s", (_, synod, etcd, expected) => {
  expect(failures({ ...TEST, synod, ...(etcd && { etcd }) }, QUIRKS)).toEqual(expected);
});

it("fails a suite in which nothing passes", () => {
  const broken = { ...TEST, synod: { T: "failed" }, etcd: { T: "failed" } } as const;
  expect(succeeded([broken, { ...TEST, synod: ALL }])).toBe(true);
  expect(succeeded([broken, { ...TEST, suite: "common", synod: ALL }])).toBe(false);
  expect(succeeded([TEST])).toBe(false);
});

it("counts a test as failed if it does not end, or if its cleanup fails", () => {
  const go = "=== RUN   TestA\n=== RUN   TestA/x\n    --- PASS: TestA/x (0.1s)\npanic: no\n";
  expect(goOutcomes(go)).toEqual({ TestA: "failed", "TestA/x": "passed" });
  const pytest = "t.py::A::a PASSED [1%]\nt.py::A::b PASSED [2%]\nt.py::A::b ERROR [2%]\nt.py::A::c ";
  expect(pytestOutcomes(pytest)).toEqual({ "A::a": "passed", "A::b": "failed", "A::c": "failed" });
});
