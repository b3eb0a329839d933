export type Outcome = "passed" | "failed" | "skipped";

/** By the name of a test, or of a subtest as in `TestWatch/PeerTLS`. A test that never began has no entry. */
export type Outcomes = Readonly<Record<string, Outcome>>;

const WORDS: Outcomes = { PASS: "passed", PASSED: "passed", SKIP: "skipped", SKIPPED: "skipped" };

/**
 * Reads the output of `go test -v`. A test that began and did not end has failed. The exit code does not count: some of
 * etcd's tests do not wait for their server's end, and a process with only that test then reports a leak.
 */
export function goOutcomes(output: string): Outcomes {
  const lines = [...output.matchAll(/(?:===|---) (RUN|PASS|FAIL|SKIP):? +(Test\S+)/g)];
  return Object.fromEntries(lines.map(([, word = "", name = ""]) => [name, WORDS[word] ?? "failed"]));
}

/** Reads the output of `pytest -v`. An error during a test's cleanup follows its result, and replaces it. */
export function pytestOutcomes(output: string): Outcomes {
  const lines = [...output.matchAll(/^\S+\.py::(\S+) ([A-Z]*)/gm)];
  return Object.fromEntries(lines.map(([, name = "", word = ""]) => [name, WORDS[word] ?? "failed"]));
}
