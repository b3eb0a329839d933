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

/** For tests that tolerate a busy machine. Many of them wait for timers or processes, so two cores can serve three. */
function crowded(name: string, ...patterns: string[]): Suite {
  return { name, command: [...long(name, ...patterns).command, "--maxWorkers=3"] };
}

const KUBERNETES = ["npm", "run", "test:e2e", "--"] as const;
const CONFORMANCE = ["npm", "run", "check", "conformance", "--"] as const;

/** etcd's own tests of transactions, leases and watches. Each tries several kinds of clusters. */
const CONFORMANCE_SLICE = "^Test(TxnSucc|LeaseGrantRevoke|Watch)$";

/** The second tier, which `.ci/run` runs. It should take about half an hour on two cores. */
export const CI_SUITES: readonly Suite[] = [
  QUICK,
  crowded(
    "units",
    "{base/input,client/coordination,store,store/owners,store/member/watches}/*",
    "{backup/restore,controller/backup-jobs,controller/reconcile,engine/member/quota}/*",
    "backup/{archiver/archiver,files/bucket-overwrites,files/bucket-settings}.process",
    "budgets/{budgets,downloads}",
    "cli/{apply,export,history,keys,kv,lock,lost-answers,targets,secure.process,child-command/run-while-held.process}",
    "client/{readiness-check,whole-results}",
    "console/{crowded,reads}",
    "controller/{controller,plan/lost-volumes,plan/member-states}",
    "engine/member/{disk/repair,forks/copied-state,forks/fork-guard,forks/state-hash-check,writes/log-time-announcer}",
    "engine/{member/health/member-health,member/slow-cluster,storage/corruption,transport/transport}",
    "{etcd/peer-port/routes,local/testing/cluster.process,net/listener/openings.process,paxos/random}",
    "page/{missions,recording}",
    "replica/{replica.process,simulate/mistakes,simulate/simulate,simulate/time}",
    "security/access/{anonymous,authors,open-newcomer,secured-data}.process",
    "simulation/simulator/{disk-corruption,full-disk-and-partition,lifetime,streaming,workload}",
    "simulation/plants/patches",
    "store/member/{locks/lock-queue,short-memory}",
  ),
  long("releases", "releases/{fixtures.process,upgrade,state-version,locks,partitions}"),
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
  long("package", "package/{bundle.process,old-node}"),
  long("age", "age/restart"),
  long("page-archive", "page/live", "backup/lifetime", "kv/revert/revert"),
  long(
    "tools",
    "chart/{subchart,argo-cd,notes,kustomizations,demo}",
    "monitoring/{rules,faults,panels,chart}",
    "tools/*",
    "docs/other-languages/use",
  ),
  {
    // These tests run one at a time. Each has ten seconds, and on a slow machine two clusters take that long to start.
    name: "conformance",
    command: [...CONFORMANCE, "common", "--only=synod", `--run=${CONFORMANCE_SLICE}`],
  },
  {
    // `month` also deletes pods, upgrades, archives and restores, so the files for those run only in the third tier.
    name: "kubernetes",
    command: [...KUBERNETES, ...files("test/e2e/{install,month/month}.e2e.test.ts")],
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
