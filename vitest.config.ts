import { globSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { NODE_FLAGS } from "./src/server/process/size-heap.ts";
import { pathWithTools } from "./tools/install/path.ts";

/** `npm run test:all` reads the results from this file. */
const report = process.env["SYNOD_TEST_REPORT"];

/** Tests start many processes. With this, Node.js compiles their code only once. */
process.env["NODE_COMPILE_CACHE"] ??= join(import.meta.dirname, "node_modules", ".cache", "synod");

/** Without a region or keys, the AWS SDK would ask the metadata service of the machine's cloud. */
process.env["AWS_EC2_METADATA_DISABLED"] = "true";

const sources = globSync("test/**/*.test.ts", { cwd: import.meta.dirname }).map((file) => ({
  file,
  text: readFileSync(join(import.meta.dirname, file), "utf8"),
}));
const filesWith = (pattern: RegExp): string[] =>
  sources.filter(({ text }) => pattern.test(text)).map(({ file }) => file);

/** Tests that replace or count something global cannot share a worker. */
const touchGlobals = filesWith(/vi\.(useFakeTimers|stub|spyOn)|getActiveResourcesInfo/);

/** Only these need Vite to load their modules. Node.js loads the others itself, which saves about 30% of the CPU time. */
const mockModules = filesWith(/vi\.(mock|resetModules)\(/);

/** Each of these files gets a process of its own. The unit tests share workers, which load each module only once. */
const processes = ["test/process/**/*.test.ts", "test/**/*.process.test.ts", ...touchGlobals];

const globalSetup = "test/support/build-first.ts";

/** Many tests wait for sockets or processes, so two cores can serve three workers. */
const quickWorkers = Math.max(3, availableParallelism());

/** Tests that are slow, or need a tool or root. `npm test` leaves them to `.ci/run` and `npm run test:all`. */
const long = ["test/**/*.long.test.ts"];

/** Tests on a real Kubernetes: `npm run test:e2e`, see test/e2e/vitest.config.ts. */
const endToEnd = ["test/e2e/**/*.e2e.test.ts"];

/** A test that takes this long hangs. It is generous because a machine can be slow, or busy with something else. */
const HANGS_MS = 4 * 60_000;

const common = {
  globalSetup,
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: [...NODE_FLAGS],
  setupFiles: "test/harness/seed-fast-check.ts",
  testTimeout: HANGS_MS,
  hookTimeout: HANGS_MS,
  expect: { poll: { timeout: HANGS_MS / 2 } },
};

/** Only the long tests find the tools, so `npm test` runs the same tests on every machine. */
const withTools = { ...common, env: { PATH: pathWithTools() } };

const alone = [
  // The model checker, the stress run and the simulator's search each keep all cores busy.
  "test/{docs/tla/*,stress/*,simulation/simulator/seeds}.long.test.ts",
  // These limit CPU time, which grows while another test uses the same cores.
  "test/{package/start-up,replica/simulate/seeds}.long.test.ts",
];

const quick = { ...common, maxWorkers: quickWorkers, sequence: { groupOrder: 0 } };
const slow = { ...withTools, maxWorkers: 2, sequence: { groupOrder: 1 } };
const withVite = { experimental: {} };
const isLong = (file: string): boolean => file.endsWith(".long.test.ts");

export default defineConfig({
  test: {
    reporters: report === undefined ? ["default"] : ["default", "json"],
    ...(report === undefined ? {} : { outputFile: { json: report } }),
    projects: [
      {
        ...quick,
        name: "unit",
        include: ["test/**/*.test.ts"],
        exclude: [...processes, ...mockModules, ...long, ...endToEnd],
        isolate: false,
      },
      { ...quick, name: "process", include: processes, exclude: [...mockModules, ...long, ...endToEnd] },
      { ...quick, ...withVite, name: "mocks", include: mockModules, exclude: [...long, ...endToEnd] },
      { ...slow, name: "long", include: long, exclude: [...mockModules, ...alone] },
      { ...slow, ...withVite, name: "long-mocks", include: mockModules.filter(isLong) },
      { ...slow, name: "long-alone", include: alone, maxWorkers: 1, sequence: { groupOrder: 2 } },
    ].map((test) => ({ test })),
  },
});
