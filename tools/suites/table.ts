import { globSync } from "node:fs";
import { ROOT } from "../programs.ts";

/** Tests that one command runs. The command writes vitest's JSON report to the file SYNOD_TEST_REPORT. */
export interface Suite {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
}

/**
 * Throws if a pattern, or one choice in its braces, matches nothing. A moved test would otherwise silently drop out.
 */
export function files(...patterns: string[]): string[] {
  const found = patterns.flatMap((pattern) => {
    const [braces, choices = ""] = /\{([^{}]*)\}/.exec(pattern) ?? [];
    if (braces !== undefined) return files(...choices.split(",").map((choice) => pattern.replace(braces, choice)));
    const matches = globSync(pattern, { cwd: ROOT });
    if (matches.length === 0) throw new Error(`No file matches ${pattern} in tools/suites/table.ts.`);
    return matches;
  });
  return [...new Set(found)].toSorted();
}

const QUICK: Suite = { name: "quick", command: ["npm", "test"] };

const long = (name: string, ...patterns: string[]): Suite => ({
  name,
  command: [
    "npx",
    "--no-install",
    "vitest",
    "run",
    ...files(...patterns.map((pattern) => `test/${pattern}.long.test.ts`)),
  ],
});

const KUBERNETES = ["npm", "run", "test:e2e", "--"] as const;
const CONFORMANCE = ["npm", "run", "check", "conformance", "--"] as const;

/** etcd's own tests of keys, transactions, leases and watches. Each tries several kinds of clusters. */
const CONFORMANCE_SLICE = "^Test(KV(Get|Delete)|TxnSucc|LeaseGrantRevoke|Watch)$";

/** The second tier, which `.ci/run` runs. It should take about half an hour on two cores. */
export const CI_SUITES: readonly Suite[] = [
  QUICK,
  long(
    "units",
    "controller/{reconcile/*,plan/{lost-volumes,member-states}}",
    "engine/member/{quota/*,health/member-health,slow-cluster}",
    "simulation/{plants/patches,simulator/{lifetime,full-disk-and-partition,streaming}}",
    "{base/input,client/coordination,controller/backup-jobs,backup/restore,store,store/owners,store/member/watches}/*",
    "{cli/keys,cli/targets,page/recording,etcd/peer-port/routes}",
  ),
  // `npm test` already kills and pauses real members, and `month` below changes the membership under load.
  long(
    "faults",
    "process/{sync-order,handover,missing-sync,resources}",
    "etcd/command/bootstrap",
    "client/unready-member",
    "security/access/closed-by-default",
  ),
  long("floods", "stress/small-units"),
  long("workloads", "workloads/{clients,limit-errors,state}"),
  long("package", "package/{job-queue,old-node}"),
  long("age", "age/restart"),
  // `page/page` occupies one of the two workers for as long as the other three files take together.
  long("page-archive", "page/{page,live}", "backup/lifetime", "kv/revert/revert"),
  long(
    "tools",
    "chart/{subchart,argo-cd,notes,kustomizations,demo}",
    "monitoring/{rules,faults,panels,chart}",
    "tools/*",
    "docs/other-languages/use",
  ),
  long("compose", "docker/compose"),
  {
    // These tests run one at a time. Each has ten seconds, and on a slow machine two clusters take that long to start.
    name: "conformance",
    command: [...CONFORMANCE, "common", "--only=synod", `--run=${CONFORMANCE_SLICE}`],
  },
  {
    // `month` also upgrades, archives and restores, so the files `upgrade` and `backup` run only in the third tier.
    name: "kubernetes",
    command: [...KUBERNETES, ...files("test/e2e/{install,gitops,chaos/command,month/month}.e2e.test.ts")],
  },
];

const DIRECTORIES = new Set(files("test/**/*.long.test.ts").map((file) => file.split("/")[1] as string));

/** The third tier. The long tests of each directory in `test` are a suite, so none can be forgotten. */
export const ALL_SUITES: readonly Suite[] = [
  QUICK,
  ...[...DIRECTORIES].map((directory) => long(directory, `${directory}/**/*`)),
  { name: "conformance", command: [...CONFORMANCE, "--jobs=2"] },
  { name: "kubernetes", command: KUBERNETES },
];
