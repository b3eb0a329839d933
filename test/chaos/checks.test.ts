import { expect, it } from "vitest";
import { type Change, checkAll, type Evidence } from "../../src/chaos/checks.ts";
import { markup } from "../../src/chaos/html.ts";
import { verdictOf } from "../../src/chaos/result.ts";
import type { Operation, Outcome, Request } from "../../src/simulation/linearizability/operation.ts";

const change = (revision: number, key: string, value: string | null): Change => ({ revision, key, value });
const at = (ns: number, request: Request, outcome: Outcome): Operation => ({
  ...request,
  ...outcome,
  client: 0,
  member: "any",
  invokeNs: ns,
  returnNs: ns + 1,
});
const write = (value: string): Request => ({ op: "write", key: "k", value });

const operations = [
  at(0, write("a"), { outcome: "ok", result: { is: "written", revision: 1 } }),
  at(2, write("refused"), { outcome: "fail", code: "SYNOD_ERR_NO_LEADER" }),
  at(4, write("unknown"), { outcome: "unknown", code: "SYNOD_ERR_OUTCOME_UNKNOWN" }),
];
const HISTORY = [change(1, "k", "a"), change(2, "lock/x", ""), change(3, "lock/y", ""), change(4, "guarded", "2 a")];
const seen = (...history: Change[]): Evidence => ({ operations, watched: history, history });
const SOUND = seen(...HISTORY);
const RELEASED = [...HISTORY, change(5, "lock/x", null)];
const STALE_READ = at(6, { op: "read", key: "k" }, { outcome: "ok", result: { is: "absent" } });

it.each<[string, Evidence, string[]]>([
  ["a sound run", SOUND, []],
  ["an unknown write that took effect", seen(...HISTORY, change(5, "k", "unknown")), []],
  ["a write of the next holder", seen(...RELEASED, change(6, "guarded", "3 b")), []],
  ["a missing write", seen(...HISTORY.slice(1)), ["durable"]],
  ["a write at another revision", seen(...HISTORY.slice(1), change(5, "k", "a")), ["durable"]],
  ["a stale read", { ...SOUND, operations: [...operations, STALE_READ] }, ["linearizable"]],
  ["a repeated write", seen(...HISTORY, change(5, "k", "a")), ["once"]],
  ["a refused write that took effect", seen(...HISTORY, change(5, "k", "refused")), ["once"]],
  ["a gap in the watch", { ...SOUND, watched: HISTORY.slice(1) }, ["watch"]],
  ["a watched change that is gone", { ...SOUND, watched: RELEASED }, ["watch"]],
  ["a watch that goes back", seen(...HISTORY, change(6, "k", "unknown"), change(5, "k", null)), ["watch"]],
  ["a second write of the holder", seen(...HISTORY, change(5, "guarded", "2 a 1")), []],
  ["two holders with one token", seen(...HISTORY, change(5, "guarded", "2 b")), ["lock"]],
  ["a write of a waiter", seen(...HISTORY, change(5, "guarded", "3 b")), ["lock"]],
  ["a write of a former holder", seen(...RELEASED, change(6, "guarded", "2 a 1")), ["lock"]],
])("the checks judge %s", (_name, evidence, broken) => {
  const checks = checkAll(evidence);
  expect(Object.entries(checks).flatMap(([name, { violations }]) => (violations === 0 ? [] : name))).toEqual(broken);
  expect(verdictOf(checks, null)).toBe(broken.length === 0 ? "passed" : "failed");
  expect(verdictOf(checks, { verdict: "interrupted", reason: "" })).toBe(
    broken.length === 0 ? "interrupted" : "failed",
  );
});

it("a run without evidence does not pass", () => {
  expect(verdictOf(checkAll({ ...SOUND, history: "No member answers." }), null)).toBe("undecided");
  expect(verdictOf(checkAll({ operations: [], watched: [], history: [] }), null)).toBe("undecided");
});

it("the report escapes text from the cluster", () => {
  expect(markup`<p>${[`<a b="&">`, markup`<br>`]}`.source).toBe("<p>&#60;a b=&#34;&#38;&#34;&#62;<br>");
});
