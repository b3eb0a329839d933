import { expect, it } from "vitest";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { checkWrites } from "../../src/chaos/check-writes.ts";

/** Returns what the writer prints. Each step is one call: how long it takes, and the error that ends it. */
async function linesFor(...steps: readonly (readonly [ms: number, error?: SynodError])[]): Promise<string[]> {
  const lines: string[] = [];
  const stop = new AbortController();
  let [nowMs, calls, value] = [0, 0, "0"];
  const schedule = (delayMs: number, callback: () => void): (() => void) => {
    nowMs += delayMs;
    queueMicrotask(callback);
    return () => {};
  };
  await checkWrites({
    clock: { nowMs: () => nowMs, wallMs: () => nowMs, random: () => 0, schedule },
    signal: stop.signal,
    print: (line) => lines.push(line),
    client: {
      async update(_key, change) {
        const [ms = 0, error] = steps[calls++] ?? [];
        if (calls === steps.length) stop.abort();
        nowMs += ms;
        if (error !== undefined) throw error;
        value = await change(value);
        return { value, revision: calls };
      },
    },
  }).catch((error: SynodError) => lines.push(`failed with ${error.code}`));
  return lines;
}

it("reports the longest pause of each period, but not the wait for the first write", async () => {
  expect(
    await linesFor([9_000, new SynodError("SYNOD_ERR_TIMEOUT", "Why.")], [1], [3], [4_000], [900], [3_000], [2_000]),
  ).toEqual([
    "waiting for the cluster. SYNOD_ERR_TIMEOUT: Why.",
    "writing synod/check/counter",
    "writes: 3, longest pause: 4000 ms, nothing lost",
    "writes: 2, longest pause: 3000 ms, nothing lost",
  ]);
});

it.each(["SYNOD_ERR_NO_SPACE", "SYNOD_ERR_OUTCOME_UNKNOWN"] as const)(
  "counts an outage with %s as one pause, and logs it once in each period",
  async (code) => {
    const failures = Array.from({ length: 120 }, () => [0, new SynodError(code, "Why.")] as const);
    expect(await linesFor([1], ...failures, [1])).toEqual([
      "writing synod/check/counter",
      `no write for 5 s. ${code}: Why.`,
      `no write for 10 s. ${code}: Why.`,
      "writes: 1, longest pause: 12001 ms, nothing lost",
    ]);
  },
);

it("never says again that nothing was lost, and fails when it is stopped", async () => {
  const loss = new SynodError("SYNOD_ERR_WRITE_LOST", "Why.");
  expect(await linesFor([1], [1, loss], [5_000], [5_000])).toEqual([
    "writing synod/check/counter",
    "SYNOD_ERR_WRITE_LOST: Why.",
    "writes: 2, longest pause: 5000 ms, LOST EARLIER: Why.",
    "writes: 1, longest pause: 5000 ms, LOST EARLIER: Why.",
    "failed with SYNOD_ERR_WRITE_LOST",
  ]);
});

it("gives up on an error that a retry cannot fix", async () => {
  const error = new SynodError("SYNOD_ERR_FORBIDDEN");
  expect(await linesFor([1, error], [1])).toEqual(["failed with SYNOD_ERR_FORBIDDEN"]);
});
