export type Outcome = "passed" | "failed" | "skipped";

/** By the name of a test, or of a subtest as in `TestWatch/PeerTLS`. A test that never began has no entry. */
export type Outcomes = Readonly<Record<string, Outcome>>;

const WORDS: Outcomes = { PASS: "passed", PASSED: "passed", SKIP: "skipped", SKIPPED: "skipped" };

/** Reads the output of one Go test. A subtest that began and did not end has failed. */
export function goOutcomes(test: string, output: string, succeeded: boolean): Outcomes {
  const outcomes: Record<string, Outcome> = {};
  for (const [, word = "", name = ""] of output.matchAll(/(?:===|---) (RUN|PASS|FAIL|SKIP):? +(Test\S+)/g))
    outcomes[name] = WORDS[word] ?? "failed";
  // A check for leaks can fail the process after its test has passed.
  return succeeded ? outcomes : { ...outcomes, [test]: "failed" };
}

/** Reads the output of `pytest -v`. An error during a test's cleanup follows its result, and replaces it. */
export function pytestOutcomes(output: string): Outcomes {
  const lines = output.matchAll(/^\S+\.py::(\S+) ([A-Z]*)/gm);
  return Object.fromEntries(lines.map(([, name = "", word = ""]) => [name, WORDS[word] ?? "failed"]));
}
