import { globSync } from "node:fs";
import { posix } from "node:path";
import { defineConfig, type OxlintOverride } from "oxlint";

const BASICS = "base/codec base/errors";
const TIME = "base/time base/system";
const FAIRNESS = "net/ledger net/scheduler";
const KEYS = "security/cluster-key security/credentials";
const API = "api api/cluster";
const RULES = "security/access security/certificates";

/**
 * Which folders of `src` a folder may import from. A row covers its subfolders, unless they have their own. It may name
 * only rows above it, so there is no cycle. docs/explanation/architecture.md draws the same arrows.
 */
const MAY_IMPORT: Readonly<Record<string, string>> = {
  "base/codec": "",
  "base/errors": "",
  // Every folder may import the defaults and limits, which lie directly in `base`.
  base: "base/errors",
  "base/time": "",
  "base/text": "",
  "base/input": "base/errors",
  "net/scheduler": "base/errors",
  "base/system": "base/errors base/time",
  net: `base/errors ${TIME}`,
  "net/ledger": "base/errors net net/scheduler",
  "net/listener": "net net/ledger",
  paxos: "base/codec",
  "paxos-made-simple": "",
  // The seam: state-machine.ts, and the state that every machine extends.
  engine: BASICS,
  store: `${BASICS} engine`,
  "engine/storage": `${BASICS} ${TIME} base/input net paxos engine`,
  "api/cluster": "base/errors paxos engine/storage",
  "security/certificates": "base/errors net",
  "security/cluster-key": "base/errors",
  "security/credentials": "base/errors net security/cluster-key",
  "security/access": `${BASICS} base/input net/scheduler store api/cluster security/certificates
    security/cluster-key`,
  api: `${BASICS} base/input net/scheduler paxos engine store engine/storage api/cluster`,
  "api/calls": `base/errors base/time paxos engine/storage ${KEYS} api/cluster`,
  "engine/member": `${BASICS} base/time paxos engine engine/storage api/cluster`,
  "store/member": `${BASICS} paxos engine engine/member store api`,
  "engine/transport": `${BASICS} ${TIME} net/ledger paxos security/cluster-key net`,
  "server/metrics": `${BASICS} net/ledger paxos store/member store engine/storage api/cluster engine/member
    engine/transport`,
  "net/grpc": `base/errors ${TIME} ${FAIRNESS}`,
  "server/gate": `${BASICS} net/scheduler paxos engine store engine/storage ${RULES} security/cluster-key ${API}`,
  "server/http": `${BASICS} ${FAIRNESS} base/input base/system paxos store engine/storage security/certificates
    security/cluster-key ${API} server/gate net net/listener`,
  "engine/founding": "base/errors base/input net paxos engine/storage api/cluster",
  "engine/membership": "base/errors paxos engine/storage api/cluster api/calls engine/member",
  "server/service": `base/errors ${FAIRNESS} paxos engine store/member store engine/storage security/access security/cluster-key
    ${API} api/calls engine/member server/metrics engine/transport server/http engine/membership`,
  "server/process": `${BASICS} ${TIME} ${FAIRNESS} base/input paxos engine store/member store engine/storage ${KEYS} ${RULES} ${API} api/calls engine/member
    engine/transport server/gate server/http server/metrics engine/founding engine/membership
    server/service net`,
  "backup/files": `${BASICS} base/input base/time paxos engine store engine/storage security/access api`,
  "backup/archive": `${BASICS} base/text paxos engine store engine/storage api backup/files`,
  "backup/restore": `${BASICS} base/input base/system paxos engine store/member store engine/storage backup/files backup/archive ${API} api/calls engine/member
    engine/founding server/process base/text security/access security/credentials`,
  // etcd comes after the server, which therefore cannot import it.
  "etcd/snapshot": `${BASICS} store`,
  etcd: `${BASICS} ${FAIRNESS} base/input base/system engine store security/certificates ${API} net/grpc
    paxos server/metrics server/http api/calls engine/founding etcd/snapshot net net/listener`,
  "etcd/peer-port": "base/errors security/certificates security/credentials net",
  "etcd/process": `base/text base/errors base/input ${TIME} engine/storage engine/member engine/founding ${KEYS} ${RULES}
    ${API} api/calls server/gate server/http server/metrics server/service server/process etcd etcd/peer-port net`,
  node: "base/codec store engine/storage engine/member server/service server/process etcd/process",
  client: `${BASICS} ${TIME} base/input paxos engine store ${KEYS} ${API} api/calls net`,
  "backup/archiver": `base/errors base/time base/text store backup/files backup/archive ${KEYS} api api/calls server/process
    backup/restore client`,
  "backup/export": `base/input base/text backup/files backup/archive ${API} server/http client`,
  "backup/revert": `${BASICS} base/input base/text engine/storage store backup/files backup/archive ${API} backup/restore client backup/export`,
  "etcd/import": `${BASICS} base/input base/system base/text store engine/storage backup/files backup/archive net/grpc etcd
    etcd/snapshot backup/restore`,
  "backup/jobs": `base/errors base/system base/text store engine/storage engine/member api backup/files backup/archive
    backup/restore backup/revert etcd/import net/ledger`,
  local: `base/errors base/time paxos base/system engine/storage ${KEYS} ${RULES} ${API} api/calls server/process client`,
  controller: `base/errors base/input ${TIME} net/ledger paxos engine/storage ${KEYS} ${RULES} ${API} api/calls client net backup/jobs`,
  "simulation/linearizability": "base/codec",
  "simulation/scenario": "base/codec paxos",
  "simulation/simulator": `${BASICS} base/time paxos engine store/member store engine/storage backup/files backup/archive ${API} engine/member engine/transport
    engine/founding engine/membership backup/restore server/service simulation/scenario simulation/linearizability`,
  page: "base/codec paxos paxos-made-simple simulation/scenario",
  console: "",
  "console/server": `base/errors paxos base/time base/input store ${API} api/calls server/http client console`,
  dev: `base/errors paxos base/time net/ledger security/credentials ${API} api/calls server/http client local page console
    console/server`,
  pods: `base/errors base/input base/text ${TIME} security/credentials backup/restore backup/revert backup/jobs local
    controller`,
  "pods/recovery": `base/errors base/input base/text ${TIME} paxos ${API} backup/jobs controller pods`,
  chaos: `base/errors paxos ${TIME} base/input base/text ${API} api/calls client local controller simulation/linearizability
    dev pods`,
  "child-command": "base/time net net/ledger security/credentials client",
  "etcd/command": `base/errors base/input base/system paxos engine/storage ${KEYS} ${RULES} etcd engine/founding
    api/calls net/grpc server/process backup/restore etcd/import etcd/process node api/cluster net`,
  embedded: `base/errors base/input base/system security/cluster-key engine/member engine/founding server/process client
    etcd/process`,
  "replica/state": `${BASICS} base/input`,
  replica: `${BASICS} ${TIME} base/input engine engine/member server/service server/process embedded replica/state`,
  "replica/simulate": `${BASICS} base/input base/time engine engine/member replica replica/state simulation/scenario
    simulation/simulator`,
  testing: `base/errors base/input base/system paxos engine/storage ${API} api/calls server/process client
    local`,
  cli: `base/codec base/errors ${TIME} base/input net/ledger paxos store engine/storage backup/files backup/archive ${KEYS} security/access ${API} api/calls
    server/http etcd/snapshot engine/founding server/process backup/restore client controller replica
    engine/member etcd/peer-port local console console/server etcd/import etcd/command base/text dev pods chaos child-command
    pods/recovery backup/export backup/revert backup/archiver backup/jobs node etcd/process net etcd`,
};

/** Globals that would let time, randomness or the machine leak into deterministic code. */
const IMPURE = `process setTimeout setInterval setImmediate queueMicrotask performance crypto Date fetch require
  globalThis global`.split(/\s+/);
const ANY_PACKAGE = "^[^.]";

/** Imports and globals that a folder must not use. `imports` is a regular expression, which cannot look ahead. */
interface Ban {
  readonly message: string;
  readonly imports?: string;
  readonly allowTypeImports?: boolean;
  readonly globals?: readonly string[];
}

const PURE: Ban = {
  message: "This folder knows no clock, chance, timer or Node (rule 27, pure core).",
  imports: ANY_PACKAGE,
  globals: [...IMPURE, "Buffer"],
};
const PLAN: Ban = {
  message: "The plan is a pure function: time and chance come with what is observed.",
  imports: ANY_PACKAGE,
  allowTypeImports: true,
  globals: IMPURE,
};
const BANS: Readonly<Record<string, Ban>> = {
  base: PURE,
  "base/input": { message: "Input is checked before it reaches the log." },
  "base/text": { message: "This folder formats text for people." },
  "base/system": { message: "This folder is the way to the real clock and the machine." },
  paxos: PURE,
  store: PURE,
  // All packages but sorted-btree, by its first letters.
  "engine/state": { ...PURE, imports: "^([^.s]|s[^o])" },
  "store/member": { ...PURE, globals: IMPURE },
  "engine/member": {
    message: "A member is deterministic: its clock, randomness, disk and links come from `MemberParts`.",
    imports: `${ANY_PACKAGE}|/storage/(disk/|open)|/api/(random-ids|cluster/cluster-id)`,
    globals: IMPURE,
  },
  "engine/founding": {
    message: "The simulator runs this code: time and calls come from `JoinerParts`.",
    globals: IMPURE,
  },
  client: {
    message: "The fake timers of a user's tests replace this. Use the client's clock, or base/system/system-clock.ts.",
    globals: ["setTimeout", "setInterval", "setImmediate", "queueMicrotask", "performance"],
  },
  "client/admin": { message: "The library does not include this folder." },
  "controller/manifests": PLAN,
  "controller/plan": PLAN,
  "controller/resource": PLAN,
  "simulation/linearizability": PURE,
  "simulation/scenario": PURE,
  "simulation/simulator": { message: "The same seed must lead to the same run.", globals: IMPURE },
  "replica/simulate": {
    message: "The store's simulation sets tiny bounds, which would reach the real replicas of a user's process.",
    imports: "/simulator/(simulation\\.ts|main\\.ts|command/|lifetime/)",
  },
  page: { message: "src/page may import only preact and reveal.js.", imports: "^([^.pr]|p[^r]|r[^e])" },
};

/** No other folder may import the store's simulation, so no real member can get tiny bounds. */
const TINY_BOUNDS = {
  regex: "/bound\\.ts$",
  importNames: ["withBounds"],
  message: "Only the simulator may change the internal bounds.",
};

const UNFIT_IN_NODE = [
  { name: "fetch", message: "It can go through a proxy. Use security/credentials/fetch-with.ts." },
  // Their types come with those of `using`.
  ...["DisposableStack", "AsyncDisposableStack", "SuppressedError"].map((name) => ({
    name,
    message: "Node.js 22 lacks it.",
  })),
];

const TESTS = {
  regex: "^(\\.\\.?/)+test/",
  message: "Only tests may import from test/. Move what others need to tools/harness.",
};

const SOURCES = globSync("*/**/*.{ts,tsx}", { cwd: `${import.meta.dirname}/src` });
const FOLDERS = [...new Set(SOURCES.map((file) => posix.dirname(file.replaceAll("\\", "/"))))];

/** The nearest of `folder` and its parents that `table` has; "." if there is none. */
function rowOf(folder: string, table: object): string {
  return folder in table || folder === "." ? folder : rowOf(posix.dirname(folder), table);
}

function allowedFor(row: string): string[] {
  return MAY_IMPORT[row]?.match(/\S+/g) ?? [];
}

/** The engine serves any state machine. So no chain of rows may lead from it to the store, not even for a type. */
function requireNoStore(row: string, chain: readonly string[] = []): void {
  const path = [...chain, row];
  if (/^store\b/.test(row)) throw new Error(`The engine must not reach the store: ${path.join(" imports ")}.`);
  for (const next of allowedFor(row)) if (!path.includes(next)) requireNoStore(next, path);
}
for (const row of Object.keys(MAY_IMPORT)) if (/^engine\b/.test(row)) requireNoStore(row);

function forbiddenFolders(folder: string): { regex: string; message: string } {
  const rows = Object.keys(MAY_IMPORT);
  const row = rowOf(folder, MAY_IMPORT);
  if (row === ".") throw new Error(`src/${folder} has no row in MAY_IMPORT of oxlint.config.ts.`);
  const allowed = allowedFor(row);
  const wrong = allowed.find((other) => !rows.slice(0, rows.indexOf(row)).includes(other));
  if (wrong !== undefined) throw new Error(`The row ${row} of MAY_IMPORT names ${wrong}, which is not a row above it.`);
  const paths = [".", ...FOLDERS]
    .filter((other) => ![row, "base", ...allowed].includes(rowOf(other, MAY_IMPORT)))
    .map((other) => posix.relative(folder, other).replaceAll(".", "\\."));
  return {
    regex: `^(\\./)?(${paths.join("|")})/[^/]+$`,
    message: `src/${row} may import only: ${allowed.join(", ") || "nothing"}. See oxlint.config.ts.`,
  };
}

/** A path that leaves a folder and enters it again would escape `forbiddenFolders`. */
function detours(folder: string): { regex: string; message: string } {
  const names = `src/${folder}`.split("/").toReversed();
  const paths = names.map((name, index) => `(\\.\\./){${index + 1}}${name}/`);
  return { regex: `^(${paths.join("|")})|\\w/\\.\\./`, message: "Import by the shortest path." };
}

function rulesOf(folder: string): OxlintOverride {
  const { message = "", imports, allowTypeImports = false, globals } = BANS[rowOf(folder, BANS)] ?? {};
  const banned = imports === undefined ? [] : [{ regex: imports, message, allowTypeImports }];
  const tinyBounds = folder === "simulation/simulator" ? [] : [TINY_BOUNDS];
  return {
    files: [`src/${folder}/*.{ts,tsx}`],
    rules: {
      "no-restricted-imports": [
        "error",
        { patterns: [forbiddenFolders(folder), detours(folder), ...banned, ...tinyBounds, TESTS] },
      ],
      ...(folder !== "paxos" && { "max-lines": ["error", { max: 600 }] }),
      "no-restricted-globals": [
        "error",
        ...(/^(page|console(?!\/server))/.test(folder) ? [] : UNFIT_IN_NODE),
        ...(globals ?? []).map((name) => ({ name, message })),
      ],
      ...(globals && {
        "no-restricted-properties": ["error", { object: "Math", property: "random", message }],
      }),
    },
  };
}

export default defineConfig({
  categories: { correctness: "error", suspicious: "error" },
  plugins: ["typescript", "unicorn", "oxc", "import", "promise"],
  rules: {
    "no-restricted-imports": ["error", { patterns: [TESTS] }],
    "no-var": "error",
    "prefer-const": "error",
    eqeqeq: "error",
    "max-lines-per-function": ["error", { max: 80, skipComments: true, skipBlankLines: true }],
    "typescript/no-explicit-any": "error",
    "typescript/no-non-null-assertion": "error",
    "import/no-cycle": ["error", { ignoreTypes: false }],
    "no-shadow": "off",
    "no-await-in-loop": "off",
    "unicorn/no-array-sort": "off",
    "unicorn/no-array-reverse": "off",
    "promise/always-return": "off",
    "unicorn/consistent-function-scoping": "off",
    "oxc/no-async-endpoint-handlers": "off",
    "unicorn/no-useless-spread": "off",
    "unicorn/require-post-message-target-origin": "off",
    "no-control-regex": "off",
    "import/no-named-as-default": "off",
    "import/no-named-as-default-member": "off",
    "no-new": "off",
    // Transactions have the branches `then` and `else`. A list is not a function, so `await` does not call it.
    "unicorn/no-thenable": "off",
  },
  ignorePatterns: ["dist", "node_modules", ".synod"],
  overrides: [
    ...FOLDERS.map(rulesOf),
    {
      files: [
        "src/simulation/simulator/main.ts",
        "src/simulation/simulator/drain-promises.ts",
        "src/simulation/simulator/command/**",
      ],
      rules: { "no-restricted-globals": "off" },
    },
    { files: ["test/**", "bench/**"], rules: { "max-lines-per-function": "off" } },
  ],
});
