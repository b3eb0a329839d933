import { expect, it, vi } from "vitest";
import { reportFailure } from "../../src/cli/exit-codes.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import type { ErrorCode } from "../../src/base/errors/table.ts";

it.each<[ErrorCode, RegExp]>([
  ["SYNOD_ERR_CHANGE_UNKNOWN", /^It may or may not have taken effect\. It is safe to try again\.$/],
  [
    "SYNOD_ERR_OUTCOME_UNKNOWN",
    /^It may or may not have taken effect\. Repeat a write only with the same --idempotency-key/,
  ],
  ["SYNOD_ERR_NO_LEADER", /^Nothing was changed\. It is safe to try again\.$/],
  ["SYNOD_ERR_LAST_VOTER", /^$/],
])("after %s says whether it is safe to try again", (code, advice) => {
  const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  expect(reportFailure(new SynodError(code, "why"))).toBe(1);
  const [first, second] = String(written.mock.calls[0]?.[0]).split("\n");
  written.mockRestore();
  expect([first, second]).toEqual([`${code}: why`, expect.stringMatching(advice) as string]);
});

it("does not say twice that nothing was changed", () => {
  const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  reportFailure(new SynodError("SYNOD_ERR_TIMEOUT", "The request timed out. Nothing was changed."));
  const text = String(written.mock.calls[0]?.[0]);
  written.mockRestore();
  expect(text).toBe("SYNOD_ERR_TIMEOUT: The request timed out. Nothing was changed.\nIt is safe to try again.\n");
});
