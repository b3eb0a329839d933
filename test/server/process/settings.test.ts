import { describe, expect, it } from "vitest";
import { checkTimings } from "../../../src/server/process/settings.ts";
import { DEFAULT_TIMINGS } from "../../../src/paxos/interface.ts";

describe("timings", () => {
  it("have defaults", () => {
    expect(checkTimings({})).toEqual(DEFAULT_TIMINGS);
    expect(checkTimings({ heartbeatMs: 100 })).toEqual({ ...DEFAULT_TIMINGS, heartbeatMs: 100 });
  });

  it.each([
    [10, 30],
    [333, 1_000],
    [1_000, 60_000],
  ])("accept a heartbeat every %i ms with an election timeout of %i ms", (heartbeatMs, electionTimeoutMs) => {
    expect(checkTimings({ heartbeatMs, electionTimeoutMs })).toMatchObject({ heartbeatMs, electionTimeoutMs });
  });

  it.each([
    [
      "an election timeout as short as the heartbeat interval",
      { heartbeatMs: 400, electionTimeoutMs: 400 },
      /at least 3 times/,
    ],
    [
      "a heartbeat interval too long for the default timeout",
      { heartbeatMs: 134 },
      /400 ms is too short for a heartbeat every 134 ms/,
    ],
    ["a timeout too short for the default heartbeat interval", { electionTimeoutMs: 239 }, /239 ms is too short/],
    ["a heartbeat interval of zero", { heartbeatMs: 0 }, /0 ms is too short/],
    ["an election timeout above a minute", { electionTimeoutMs: 60_001 }, /too long/],
    ["fractions of milliseconds", { heartbeatMs: 80.5 }, /whole numbers/],
    ["NaN", { electionTimeoutMs: Number.NaN }, /whole numbers/],
  ])("reject %s", (_, timings, message) => {
    expect(() => checkTimings(timings)).toThrow(
      expect.objectContaining({ code: "SYNOD_ERR_BAD_REQUEST", message: expect.stringMatching(message) }),
    );
  });
});
