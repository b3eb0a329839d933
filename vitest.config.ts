import { globSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { addToolsToPath } from "./scripts/tools/path.ts";

addToolsToPath();

/** CI wants the results as JSON too: `quick.json` or `long.json` in this folder. */
const reports = process.env["SYNOD_TEST_REPORTS"];
const reportName = process.argv.slice(2).includes("long") ? "long" : "quick";

/** Many tests run the command line from its sources. With this, Node.js strips their types only once. */
process.env["NODE_COMPILE_CACHE"] ??= join(import.meta.dirname, "node_modules", ".cache", "synod");

/** Tests that replace or count something global cannot share a worker. */
const touchGlobals = globSync("test/**/*.test.ts", { cwd: import.meta.dirname }).filter((file) =>
  /vi\.(useFakeTimers|stub|spyOn|mock)|getActiveResourcesInfo/.test(
    readFileSync(join(import.meta.dirname, file), "utf8"),
  ),
);

/** Each of these files gets a process of its own. The unit tests share workers, which load each module only once. */
const processes = ["test/process/**/*.test.ts", "test/**/*.process.test.ts", ...touchGlobals];

/** Unit tests that never run `synod`, and so need not wait for its bundle. */
const pure = ["test/{base/codec,member,paxos,state}/**/*.test.ts", "test/controller/{manifests,plan}/*.test.ts"];
const globalSetup = "test/support/bundle-programs.ts";

/** Many tests wait for sockets or processes, so two cores can serve three workers. */
const unitWorkers = Math.max(3, availableParallelism());

/** Tests that take minutes in total: `npm test` leaves them to `npm run test:all`. */
const long = ["test/**/*.long.test.ts"];

/** Tests on a real Kubernetes: `npm run test:e2e`, see test/e2e/vitest.config.ts. */
const endToEnd = ["test/e2e/**/*.e2e.test.ts"];

/** A test that takes this long hangs. It is generous because a machine can be slow, or busy with something else. */
const HANGS_MS = 4 * 60_000;

const timeouts = { testTimeout: HANGS_MS, hookTimeout: HANGS_MS, expect: { poll: { timeout: HANGS_MS / 2 } } };

/** Starts the longest files first, so that none of them runs alone at the end. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      /fresh-seeds|(plants|faults|bit-flips|page|installed)\.long/.test(moduleId) ? 0 : 1;
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

// Tests on real processes share the machine with what they start, so they run after the others, two files at a time.
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    reporters: reports === undefined ? ["default"] : ["default", "json"],
    ...(reports === undefined ? {} : { outputFile: { json: join(reports, `${reportName}.json`) } }),
    projects: [
      {
        test: {
          name: "unit",
          include: ["test/**/*.test.ts"],
          exclude: [...processes, ...long, ...endToEnd, ...pure],
          isolate: false,
          globalSetup,
          maxWorkers: unitWorkers,
          ...timeouts,
        },
      },
      {
        test: {
          name: "unit-pure",
          include: pure,
          exclude: [...processes, ...long],
          isolate: false,
          maxWorkers: unitWorkers,
          ...timeouts,
        },
      },
      {
        test: {
          name: "process",
          include: processes,
          exclude: [...long, ...endToEnd],
          globalSetup,
          maxWorkers: 2,
          sequence: { groupOrder: 1 },
          ...timeouts,
        },
      },
      {
        test: {
          name: "long",
          include: long,
          exclude: ["test/docs/tla/**", "test/stress/**"],
          globalSetup,
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
          ...timeouts,
        },
      },
      // The model checker keeps all cores busy for minutes.
      { test: { name: "long-model", include: ["test/docs/tla/*.long.test.ts"], sequence: { groupOrder: 3 } } },
      // The stress run needs the machine for itself.
      { test: { name: "long-stress", include: ["test/stress/*.long.test.ts"], sequence: { groupOrder: 4 } } },
    ],
  },
});
