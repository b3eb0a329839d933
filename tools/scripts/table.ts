export interface Task {
  readonly does: string;
  /** Commands that run in this order, until one fails. Their words need no quotes. */
  readonly steps: readonly string[];
  /** The arguments that the last step takes and checks. Without this field, the task takes none. */
  readonly takes?: string;
}

const OPTIONS = "[-- OPTIONS]";
const BUNDLE = "node tools/bundle/main.ts";
const PAGE = "node tools/web/page.ts";
const SITE = "node tools/site/main.ts";

/** The same sources always give the same files here, so it is safe to run them all. */
const FROM_SOURCES = {
  reference: { does: "writes the reference pages and openapi.json", steps: ["node tools/reference/main.ts"] },
  limits: { does: "writes the tables of limits", steps: ["node tools/reference/limits.ts"] },
  drawings: { does: "draws the pictures of scenarios", steps: ["node tools/web/drawings.ts"] },
  dashboards: { does: "writes Grafana's dashboards", steps: ["node tools/dashboards/write.ts"] },
  k8s: { does: "writes the CRD and the plain manifests; needs Helm", steps: ["node tools/k8s/generate.ts"] },
};

/** The scripts of package.json whose first argument names a task. The task "" runs if it names none. */
export const TASKS: Readonly<Record<string, Readonly<Record<string, Task>>>> = {
  talk: {
    "": { does: "serves the talk with a local cluster", steps: ["node bin/synod.mjs dev --talk"], takes: OPTIONS },
    pdf: { does: "prints the talk; needs Chromium", steps: [PAGE, "node tools/print-talk.ts"] },
  },
  build: {
    "": { does: "builds all of dist", steps: ["node tools/build.ts"] },
    page: { does: "builds only the page and the talk", steps: [PAGE] },
    console: { does: "builds only the console", steps: ["node tools/web/console.ts"] },
  },
  generate: {
    "": { does: "runs all but film and budgets", steps: Object.values(FROM_SOURCES).flatMap(({ steps }) => steps) },
    ...FROM_SOURCES,
    film: { does: "records the README's film; needs Chromium and ffmpeg", steps: [PAGE, "node tools/record-page.ts"] },
    budgets: {
      does: "writes the budgets for syncs and messages",
      steps: ["SYNOD_BUDGETS=write vitest run test/budgets/budgets.long.test.ts"],
    },
  },
  site: {
    "": { does: "builds the documentation site", steps: [SITE] },
    preview: { does: "builds and serves it", steps: [SITE, "npm --prefix site run preview"] },
  },
  release: {
    "": { does: "builds, publishes or checks a release", steps: ["node tools/release/main.ts"], takes: "-- OPTIONS" },
    "set-version": {
      does: "writes the version into all files",
      steps: ["node tools/release/set-version.ts"],
      takes: "VERSION",
    },
    fixtures: {
      does: "saves the data, messages and HTTP routes that later releases must read",
      steps: ["node test/fixtures/main.ts"],
    },
    "pack-client": { does: "packs synod-client", steps: ["node tools/client-package/main.ts"], takes: "[DIRECTORY]" },
    "pack-replica": {
      does: "packs synod-replica",
      steps: ["node tools/replica-package/main.ts"],
      takes: "[DIRECTORY]",
    },
  },
  check: {
    paxos: {
      does: "checks Paxos on one screen",
      steps: ["vitest run --config test/paxos-made-simple/vitest.config.ts"],
    },
    model: {
      does: "checks the TLA+ model; needs Java",
      steps: ["node test/docs/tla/check-model.ts"],
      takes: "[NAME…]",
    },
    mutants: { does: "tests the tests", steps: ["node test/mutants/main.ts"], takes: OPTIONS },
    stress: { does: "searches for requests that harm a cluster", steps: ["node test/stress/main.ts"], takes: OPTIONS },
    conformance: {
      does: "runs other projects' tests of etcd's API",
      steps: ["node test/conformance/main.ts"],
      takes: OPTIONS,
    },
  },
  bench: {
    "": { does: "compares synod with etcd", steps: [BUNDLE, "node bench/run.ts"], takes: OPTIONS },
    features: {
      does: "times each feature at two sizes",
      steps: ["node tools/build.ts", "node bench/features/main.ts"],
      takes: "[-- --only PATTERN] [-- --publish]",
    },
    replica: {
      does: "compares a user's machine with the embedded store",
      steps: [BUNDLE, "node bench/replica.ts"],
      takes: OPTIONS,
    },
    handover: { does: "times changes of leader on Kubernetes", steps: ["node bench/handover.ts"] },
    publish: { does: "puts a run into the docs", steps: ["node bench/report/publish.ts"], takes: "[FILE]" },
  },
};

/** The task that the arguments of a script name, and the arguments that remain. Null if they fit no task. */
export function findTask(script: string, args: readonly string[]): { task: Task; rest: readonly string[] } | null {
  const [name, ...rest] = /^[^-]/.test(args[0] ?? "") ? args : ["", ...args];
  const task = Object.entries(TASKS[script] ?? {}).find(([each]) => each === name)?.[1];
  return task === undefined || (task.takes === undefined && rest.length > 0) ? null : { task, rest };
}
