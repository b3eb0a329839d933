import { basename, join } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** `npm run test:all` reads the results from this file. */
const report = process.env["SYNOD_TEST_REPORT"];

const root = join(import.meta.dirname, "../..");

/** These files touch only their own namespaces, and tolerate busy neighbours. The longest ones come first. */
const SIDE_BY_SIDE = [
  ...["subchart", "upgrade", "gitops", "secure", "rolling", "examples", "etcd-password"],
  ...["backup", "quiet", "first-start", "scale", "controllers"],
].map((name) => `test/e2e/${name}.e2e.test.ts`);

/** The faults come last, because they can leave the cluster in disorder. */
const CHAOS = "test/e2e/{chaos,month}/*.e2e.test.ts";

/** Keeps the order of the list, so that no long file starts last. */
class AsListed extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => SIDE_BY_SIDE.indexOf(`test/e2e/${basename(moduleId)}`);
    return files.toSorted((a, b) => rank(a) - rank(b) || a.moduleId.localeCompare(b.moduleId));
  }
}

const GROUPS = [
  { name: "alone", include: ["test/e2e/*.e2e.test.ts"], exclude: SIDE_BY_SIDE, maxWorkers: 1 },
  // A third file would saturate two cores, and bring the tests close to their deadlines.
  { name: "side by side", include: SIDE_BY_SIDE, maxWorkers: 2 },
  { name: "chaos", include: [CHAOS], maxWorkers: 1 },
];

// The end-to-end tests need a cluster, so they are not part of `npm test` and have their own configuration.
export default defineConfig({
  root,
  test: {
    reporters: report === undefined ? ["verbose"] : ["verbose", "json"],
    ...(report === undefined ? {} : { outputFile: { json: report } }),
    globalSetup: "./test/e2e/support/global-setup.ts",
    sequence: { sequencer: AsListed },
    projects: GROUPS.map((group, index) => ({
      extends: false,
      test: {
        ...group,
        root,
        // Each step has a bound of its own, which says what is late. Those of an upgrade add up to 860 s.
        testTimeout: 900_000,
        hookTimeout: 300_000,
        expect: { poll: { timeout: 120_000 } },
        sequence: { groupOrder: index + 1 },
      },
    })),
  },
});
