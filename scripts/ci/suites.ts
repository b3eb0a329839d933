/** Slow tests that run together. All paths are glob patterns, separated by white space. */
export interface Suite {
  readonly name: string;
  /** The time that the suite adds to a run on two cores. */
  readonly minutes: number;
  readonly tests: string;
  /** A change of these files, or of the tests themselves, makes the suite run. */
  readonly subject: string;
}

const long = (names: string): string => names.replaceAll(/\S+/g, "test/$&.long.test.ts");
const e2e = (names: string): string => names.replaceAll(/\S+/g, "test/e2e/$&.e2e.test.ts");

/** The suites that take turns. A test file that is not listed here always runs. */
export const SUITES: readonly Suite[] = [
  {
    name: "planted bugs",
    minutes: 5,
    tests: long("simulation/plants/* simulation/simulator/{simulation,upgrade,streaming,command/*}"),
    subject: "src/{base/codec,paxos,state,storage,member,server/founding,simulation}/** test/simulation/plants/*",
  },
  {
    name: "chart",
    minutes: 6,
    tests: `${long("chart/*")} ${e2e("chart kustomize crd subchart cluster-wide")}`,
    subject: "{helm/synod,k8s,test/chart}/** src/controller/{chart-jobs/*,resource/*}",
  },
  {
    name: "etcd's API",
    minutes: 3,
    tests: long("server/{etcd,grpc}/**/*"),
    subject: "{src,test}/server/{etcd,grpc}/** src/{cli/import,server/membership,state/users}/* src/**/roster-*",
  },
  {
    name: "etcd's command line",
    minutes: 0.7,
    tests: long("cli/etcd/*"),
    subject: "{src,test}/cli/etcd/* bin/* src/server/process/{etcd-*,*-peers.ts,recover-*} src/**/force-new-*",
  },
  {
    name: "controller",
    minutes: 5,
    tests: e2e("first-start rolling scale quiet controllers leader"),
    subject: "src/controller/** src/cli/view/* test/e2e/{support,cluster}/*",
  },
  {
    name: "nodes",
    minutes: 3,
    tests: e2e("nodes"),
    subject: "src/controller/*/{*nodes,spread,placement}.ts src/client/connect*.ts test/e2e/cluster/*",
  },
  {
    name: "disks",
    minutes: 3,
    tests: long("storage/* process/{bit-flips,missing-sync,full-disk,data-folder,fenced-member,copies}"),
    subject: "src/{base/codec,storage,member/snapshots}/** src/state/{snapshot*,restorer.ts}",
  },
  {
    name: "page",
    minutes: 2.2,
    tests: long("page/*"),
    subject:
      "{src,test}/page/** src/simulation/scenario/* src/cli/dev/live-* docs/{lessons,missions,talk}/* docs/reference/glossary.md",
  },
  {
    name: "console",
    minutes: 1,
    tests: long("console/*"),
    subject: "{src,test}/console/** src/cli/inspect/* src/cli/dev/{console-routes,live-server,link-token}.ts",
  },
  {
    name: "security",
    minutes: 2.5,
    tests: `${long("security/**/* process/{keys,encrypted-links}")} ${e2e("secure")}`,
    subject: "src/{security,server/gate,controller/credentials}/**",
  },
  {
    name: "etcd's passwords in pods",
    minutes: 2,
    tests: e2e("etcd-password"),
    subject: "src/server/etcd/users/root-password.ts src/cli/backup/restore-etcd-snapshot.ts",
  },
  {
    name: "TLA+ model",
    minutes: 6,
    tests: long("docs/tla/*"),
    subject: "docs/tla/*.{tla,cfg,ts}",
  },
  {
    name: "membership and upgrades",
    minutes: 3,
    tests: `${long("process/{membership,upgrade,new-addresses,machines,catch-up}")} ${e2e("upgrade")}`,
    subject: "src/{paxos,*/membership,server/transport,client/admin,client/bootstrap}/* src/base/codec/formats.ts",
  },
  {
    name: "founding",
    minutes: 2,
    tests: long("server/{founding,peer-port}/*"),
    subject: `{src,test}/server/{founding,peer-port}/* src/server/process/{join-peers,peer-*}.ts deploy/*
      src/security/certificates/* src/server/http/accept-tls.ts src/cli/etcd/peer-options.ts`,
  },
  {
    name: "release",
    minutes: 3.5,
    tests: `${long("package/installed")} ${e2e("release")}`,
    subject: `scripts/release/* package.json build.mjs tsconfig*.json Dockerfile .dockerignore src/index.ts
      src/{testing,embedded}/* docs/how-to/testing.md`,
  },
  {
    name: "OpenAPI",
    minutes: 1,
    tests: long("server/http/openapi/*"),
    subject: "docs/openapi.json src/{server/http,base/input}/** test/server/http/openapi/*",
  },
  {
    name: "client package",
    minutes: 0.5,
    tests: long("package/client"),
    subject: "src/{client,api,base,security/credentials}/** src/index.ts scripts/{client-package,reference}/*",
  },
  {
    name: "stress",
    minutes: 3.5,
    tests: long("stress/* process/{floods,turns,client-memory,waiting-requests,greedy-clients,memory}"),
    subject: "test/stress/* src/{base/ledger,base/scheduler,server/http,state/transactions,member/writes}/*",
  },
  {
    name: "examples and local cluster",
    minutes: 4,
    tests: `${long("examples/* cli/dev/* cli/run/terminal.process process/locks")} ${e2e("examples")}`,
    subject: "examples/** src/{embedded,cli/dev,cli/run,client,client/coordination}/*",
  },
  {
    name: "client",
    minutes: 1,
    tests: long("client/*"),
    subject: "src/{client,client/coordination,client/values,client/watches}/* docs/how-to/client.md",
  },
  {
    name: "snippets of the docs",
    minutes: 1.5,
    tests: long("docs/snippets/*"),
    subject: "README.md site/home.md docs/{tutorials,how-to}/* src/cli/{*,kv/*} test/docs/snippets/*",
  },
  {
    name: "site",
    minutes: 1,
    tests: long("docs/site/*"),
    subject: "site/{*,src/*} scripts/site/* docs/{README.md,explanation/*} src/page/{build.mjs,styles/tokens.css}",
  },
  {
    name: "embedded members",
    minutes: 0.5,
    tests: long("embedded/*"),
    subject: "src/{embedded,server/process,server/founding,security/credentials}/*",
  },
  {
    name: "local chaos",
    minutes: 2,
    tests: long("cli/chaos/*"),
    subject: "src/{cli/chaos,simulation/linearizability}/*",
  },
  {
    name: "backups",
    minutes: 2,
    tests: `${long("storage/backup/* process/{backup,bootstrap-from-backup,recover}")} ${e2e("backup")}`,
    subject: "src/**/*{backup,restore}* src/{*/backup,server/recovery}/* docs/how-to/backups.md",
  },
  {
    name: "monitoring",
    minutes: 2.5,
    tests: `${long("monitoring/*")} ${e2e("monitoring")}`,
    subject: "helm/**/{dashboards,rules,metrics}/* src/server/{metrics,health}/* src/controller/*{metrics,gauges}.ts",
  },
  {
    name: "stress in pods",
    minutes: 3,
    tests: e2e("stress"),
    subject: "src/member/memory/* src/server/process/size-heap.ts",
  },
];
