import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { openWhenFree } from "../../../src/server/process/directory-wait.ts";

const locked = new SynodError("SYNOD_ERR_DIRECTORY_LOCKED");

/**
 * Opens a directory that becomes free after this many milliseconds. The clock only moves during the pauses between
 * attempts.
 */
function opening(freeAfterMs: number, forMs: number, abort?: { readonly atMs: number }) {
  let nowMs = 1_000;
  let attempts = 0;
  const reports: number[] = [];
  const aborter = new AbortController();
  const open = async (): Promise<string> => {
    attempts += 1;
    if (nowMs - 1_000 < freeAfterMs) throw locked;
    return "open";
  };
  const done = openWhenFree(open, {
    forMs,
    nowMs: () => nowMs,
    signal: aborter.signal,
    waiting: (waitedMs) => void reports.push(waitedMs),
    pause: async (ms) => {
      nowMs += ms;
      if (abort !== undefined && nowMs - 1_000 >= abort.atMs) aborter.abort();
    },
  });
  return { done, reports, attempts: () => attempts };
}

describe("a data directory that another process holds", () => {
  it("is opened as soon as it is free, and the wait is reported regularly", async () => {
    const { done, reports } = opening(25_000, 120_000);
    await expect(done).resolves.toBe("open");
    expect(reports).toEqual([0, 10_000, 20_000]);
  });

  it("is waited for no longer than the timeout", async () => {
    const { done } = opening(Infinity, 3_000);
    await expect(done).rejects.toBe(locked);
    const { done: never, attempts, reports } = opening(Infinity, 0);
    await expect(never).rejects.toBe(locked);
    expect([attempts(), reports]).toEqual([1, []]);
  });

  it("is no longer waited for when the process must exit", async () => {
    await expect(opening(Infinity, 120_000, { atMs: 1_000 }).done).rejects.toMatchObject({
      code: "SYNOD_ERR_STOPPING",
    });
  });

  it("is waited for, but any other error is thrown immediately", async () => {
    const failure = new SynodError("SYNOD_ERR_DISK");
    let attempts = 0;
    const open = async (): Promise<never> => {
      attempts += 1;
      throw failure;
    };
    await expect(
      openWhenFree(open, { forMs: 9_000, nowMs: () => 0, pause: async () => {}, waiting: () => {} }),
    ).rejects.toBe(failure);
    expect(attempts).toBe(1);
  });
});
