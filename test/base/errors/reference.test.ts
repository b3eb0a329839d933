import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { type ErrorCode, ERRORS } from "../../../src/base/errors/table.ts";
import { ROOT } from "../../harness/paths.ts";

const CODES = Object.keys(ERRORS) as ErrorCode[];

function codesIn(pattern: string): string[] {
  const files = globSync(pattern, { cwd: ROOT, exclude: ["src/base/errors/table.ts"] });
  const codes = files.flatMap((file) => readFileSync(join(ROOT, file), "utf8").match(/SYNOD_ERR_[A-Z_]+/g) ?? []);
  return [...new Set(codes)].sort();
}

describe("the error table", () => {
  it.each(["src/**/*.ts", "{docs,helm}/**/*.{md,yaml}"])("has exactly the codes that %s name", (pattern) => {
    expect(codesIn(pattern)).toEqual(CODES.toSorted());
  });

  it.each(CODES)("%s has a valid status and flags that agree", (code) => {
    const { status, retryable, outcomeUnknown } = ERRORS[code];
    expect(status).toBeGreaterThanOrEqual(400);
    expect(status).toBeLessThan(600);
    // Generic retry code looks at `retryable` only, so a retryable error must mean that nothing was executed.
    expect(retryable && outcomeUnknown).toBe(code === "SYNOD_ERR_CHANGE_UNKNOWN");
  });

  it("recognizes errors of another copy of the package, as CommonJS and ES modules have", async () => {
    vi.resetModules();
    const copy = await import("../../../src/base/errors/synod-error.ts");
    expect(copy.SynodError).not.toBe(SynodError);
    expect(new copy.SynodError("SYNOD_ERR_BUSY")).toBeInstanceOf(SynodError);
    expect(new Error("other")).not.toBeInstanceOf(SynodError);
  });

  it("provides the default message and the body of an error", () => {
    const plain = new SynodError("SYNOD_ERR_BUSY");
    expect(plain.toBody()).toEqual({
      code: "SYNOD_ERR_BUSY",
      message: ERRORS.SYNOD_ERR_BUSY.meaning,
      retryable: true,
      outcomeUnknown: false,
    });
    expect(new SynodError("SYNOD_ERR_PRECONDITION", "text", { revision: 1 }).toBody()).toMatchObject({
      message: "text",
      details: { revision: 1 },
    });
  });
});
