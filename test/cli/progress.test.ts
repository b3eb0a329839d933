import { afterEach, expect, it, vi } from "vitest";
import { withProgress } from "../../src/cli/progress.ts";
import type { Report } from "../../src/base/text/progress.ts";

afterEach(() => void vi.useRealTimers());

/** Reports `state`, waits for `ms`, and returns the output. */
async function shown(isTTY: boolean, state: string | null, ms: number): Promise<string[]> {
  vi.useFakeTimers();
  const written: string[] = [];
  const work = (report: Report): void => {
    report(state);
    vi.advanceTimersByTime(ms);
  };
  await withProgress("copying", work, { isTTY, write: (text) => written.push(text) });
  vi.advanceTimersByTime(60_000);
  return written;
}

it("quick work prints nothing, and neither does work that asks a question", async () => {
  expect([await shown(true, "1 key", 900), await shown(false, "1 key", 9_000), await shown(true, null, 5_000)]).toEqual(
    [[], [], []],
  );
});

it("a log gets a plain line every ten seconds", async () => {
  expect(await shown(false, "1 key", 25_000)).toEqual([
    "synod: copying: 1 key (10 s)\n",
    "synod: copying: 1 key (20 s)\n",
  ]);
});

it("a terminal gets one line, which is erased at the end", async () => {
  expect(await shown(true, "", 1_500)).toEqual(["\u001B[Ksynod: copying (1 s)\r", "\u001B[K"]);
});

it("work that blocks the event loop shows its progress too", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  const write = vi.fn();
  const work = (report: Report): void => {
    vi.advanceTimersByTime(10_000);
    report("1 key");
    report("2 keys");
  };
  await withProgress("copying", work, { write });
  expect(write.mock.calls).toEqual([["synod: copying: 1 key (10 s)\n"]]);
});
