import { join } from "node:path";
import { defineConfig } from "vitest/config";

/** If set, results are also written to this folder as JSON, for CI. */
const report = process.env["SYNOD_TEST_REPORTS"];

const root = join(import.meta.dirname, "../..");

/** One file at a time: all tests share a cluster, and a fault on its node affects everything there. */
const shared = { root, fileParallelism: false, testTimeout: 300_000, hookTimeout: 300_000 };

/** The stress run is one of the long tests, unless SYNOD_STRESS=pods moves it here. */
const leftOut = process.env["SYNOD_STRESS"] === "pods" ? [] : ["test/e2e/stress.e2e.test.ts"];

// The end-to-end tests need a cluster, so they are not part of `npm test` and have their own configuration.
export default defineConfig({
  root,
  test: {
    reporters: report === undefined ? ["verbose"] : ["verbose", "json"],
    ...(report === undefined ? {} : { outputFile: { json: join(report, "end-to-end.json") } }),
    globalSetup: "./test/e2e/support/global-setup.ts",
    projects: [
      // First, because it tests installation on a cluster without the CRD. The others install the CRD.
      {
        extends: true,
        test: {
          name: "e2e install",
          include: ["test/e2e/install.e2e.test.ts"],
          ...shared,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: "e2e",
          include: ["test/e2e/*.e2e.test.ts"],
          exclude: ["test/e2e/install.e2e.test.ts", ...leftOut],
          ...shared,
          sequence: { groupOrder: 2 },
        },
      },
      {
        extends: true,
        test: { name: "chaos", include: ["test/e2e/chaos/*.e2e.test.ts"], ...shared, sequence: { groupOrder: 3 } },
      },
    ],
  },
});
