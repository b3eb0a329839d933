import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { files } from "../../tools/suites/table.ts";
import { inTemporaryDirectory, ROOT } from "../../tools/programs.ts";
import { runSuite } from "../../tools/suites/run-suite.ts";

it("refuses a pattern with one choice that matches no file", () => {
  expect(files("{LICENSE,bin/{etcd,synod}.*}")).toEqual(["LICENSE", "bin/etcd.mjs", "bin/synod.mjs"]);
  expect(() => files("{LICENSE,bin/{etcd,moved}.*}")).toThrow("No file matches bin/moved.*");
});

it("CI accepts a test that kind cannot run, and no other skipped test", () =>
  inTemporaryDirectory(async (directory) => {
    const tests = `
      import { needs } from ${JSON.stringify(join(ROOT, "test/e2e/support/use-namespace.ts"))};
      test("tool", ({ skip }) => skip());
      describe("kind", () => {
        beforeEach(({ skip }) => needs("pod addresses", skip));
        test("route", () => {});
      });`;
    writeFileSync(join(directory, "a.test.js"), tests);
    const vitest =
      'SYNOD_E2E_CLUSTER=kind "$0" node_modules/vitest/vitest.mjs run --root "$1" --globals --reporter=json';
    const command = [
      "sh",
      "-c",
      `${vitest} --outputFile="$SYNOD_TEST_REPORT" >/dev/null`,
      process.execPath,
      directory,
    ] as const;
    expect(await runSuite({ name: "a", command }, true)).toMatchObject({
      failed: [expect.stringContaining("tool\nIt was skipped")],
      skipped: [expect.stringContaining("kind route")],
    });
  }));
