import { globSync } from "node:fs";
import { posix } from "node:path";
import { defineConfig, type OxlintOverride } from "oxlint";
import { PRIVATE_MODULES } from "./tools/lint/plugin.ts";

/** The directories that each directory of `src` may import. A row may name only rows above it, so there is no cycle. */
const MAY_IMPORT: Readonly<Record<string, string>> = {
  base: "",
  net: "base",
  security: "base net",
  "paxos-made-simple": "",
  paxos: "base",
  engine: "base net security paxos",
  store: "base paxos engine",
  api: "base net paxos engine store",
  server: "base net security paxos engine store api",
  client: "base net security paxos engine store api",
  backup: "base net security paxos engine store api server client",
  kv: "base store api server client backup",
  etcd: "base net security paxos engine store api server backup",
  simulation: "base paxos engine store api server backup",
  replica: "base security engine server client etcd simulation",
  page: "paxos-made-simple paxos simulation",
  console: "base paxos engine store api server client",
  local: "base net security paxos engine api server client page console",
  controller: "base net security paxos engine store api client backup kv etcd",
  kubernetes: "base security paxos engine api backup kv local controller",
  chaos: "base paxos engine api client simulation local controller kubernetes",
  cli: "base net security paxos engine store api server client backup kv etcd replica console local controller kubernetes chaos",
};

/** The layers of `src/engine/member`, the lowest first. Each directory or file may import only those before it. */
const MEMBER_LAYERS = `status.ts request-timeouts.ts memory-plan.ts time apply peers member-parts.ts context.ts
  reads snapshots health quota writes disk forks admin
  leader-timers.ts components.ts sweeper.ts ticker.ts member.ts boot.ts graceful-shutdown.ts`.split(/\s+/);
const MEMBER = "engine/member";

/** Globals that would let time, randomness or the machine leak into deterministic code. */
const IMPURE = `process setTimeout setInterval setImmediate queueMicrotask performance crypto Date fetch require
  globalThis global`.split(/\s+/);
const ANY_PACKAGE = "^[^.]";
/** Our own code that touches the real clock, a socket or a disk. */
const THE_WORLD = "/(system|net|transport|calls)/|/storage/(disk/|open)|/(random-ids|cluster-id)\\.ts";

/** Imports and globals that a directory must not use. `imports` is a regular expression, which cannot look ahead. */
interface Ban {
  readonly message: string;
  readonly imports?: string;
  readonly allowTypeImports?: boolean;
  readonly globals?: readonly string[];
}

const PURE: Ban = {
  message: "This directory knows no clock, chance, timer or Node (rule 27, pure core).",
  imports: `${ANY_PACKAGE}|${THE_WORLD}`,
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
  "base/text": { message: "This directory formats text for people." },
  "base/system": { message: "This directory is the way to the real clock and the machine." },
  paxos: PURE,
  store: PURE,
  // All packages but sorted-btree, by its first letters.
  "engine/state": { ...PURE, imports: `^([^.s]|s[^o])|${THE_WORLD}` },
  "store/member": { ...PURE, globals: IMPURE },
  "engine/member": {
    message: "A member is deterministic: its clock, randomness, disk and links come from `MemberParts`.",
    imports: `${ANY_PACKAGE}|${THE_WORLD}`,
    globals: IMPURE,
  },
  "engine/bootstrap": {
    message: "The simulator runs this code: time and calls come from `JoinerParts`.",
    globals: IMPURE,
  },
  client: {
    message: "The fake timers of a user's tests replace this. Use the client's clock, or base/system/system-clock.ts.",
    globals: ["setTimeout", "setInterval", "setImmediate", "queueMicrotask", "performance"],
  },
  "client/admin": { message: "The library does not include this directory." },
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

/** No other directory may import the store's simulation, so no real member can get tiny bounds. */
const TINY_BOUNDS = {
  regex: "/bound\\.ts$",
  importNames: ["withBounds"],
  message: "Only the simulator may change the internal bounds.",
};

const UNDOCUMENTED = "Use only documented APIs, and no FFI: any release may change the rest.";
const UNDOCUMENTED_IMPORTS = [
  { regex: PRIVATE_MODULES, message: UNDOCUMENTED },
  { regex: "^(node:)?(v8|process)$", importNames: ["setFlagsFromString", "binding", "dlopen"], message: UNDOCUMENTED },
];
const UNDOCUMENTED_PROPERTIES = [
  { object: "process", property: "binding" },
  ...["dlopen", "setFlagsFromString", "getOwnPropertySymbols"].map((property) => ({
    property,
  })),
].map((use) => ({ ...use, message: UNDOCUMENTED }));

const UNFIT_IN_NODE = [
  { name: "fetch", message: "It can go through a proxy. Use security/credentials/authenticated-fetch.ts." },
];

const TESTS = {
  regex: "^(\\.\\.?/)+test/",
  message: "Only tests and benchmarks may import from test/. See test/README.md.",
};

const TESTS_EXCEPT_SHARED = {
  group: ["**/test/**", "!**/test/harness/**", "!**/test/stress/**"],
  message: "Of test/, benchmarks may import only harness/ and stress/.",
};

const VITEST = { regex: "^vitest", message: "Benchmarks use the harness too, and run without vitest." };

const BENCH = { regex: "^(\\.\\./)+bench/", message: "bench imports this directory, so that would be a cycle." };

const SOURCES = globSync("*/**/*.{ts,tsx}", { cwd: `${import.meta.dirname}/src` });
const DIRECTORIES = [...new Set(SOURCES.map((file) => posix.dirname(file.replaceAll("\\", "/"))))];

/** The nearest of `directory` and its parents that `table` has; "." if there is none. */
function rowOf(directory: string, table: object): string {
  return directory in table || directory === "." ? directory : rowOf(posix.dirname(directory), table);
}

function forbiddenDirectories(directory: string): { regex: string; message: string } {
  const rows = Object.keys(MAY_IMPORT);
  const row = rowOf(directory, MAY_IMPORT);
  if (row === ".") throw new Error(`src/${directory} has no row in MAY_IMPORT of oxlint.config.ts.`);
  const allowed: string[] = MAY_IMPORT[row]?.match(/\S+/g) ?? [];
  const wrong = allowed.find((other) => !rows.slice(0, rows.indexOf(row)).includes(other));
  if (wrong !== undefined) throw new Error(`The row ${row} of MAY_IMPORT names ${wrong}, which is not a row above it.`);
  const forbidden = rows.filter((other) => !allowed.includes(other));
  return {
    regex: `^(\\.\\./){${directory.split("/").length}}((${forbidden.join("|")})/|index\\.ts)`,
    message: `src/${row} may import only: ${allowed.join(", ") || "nothing"}. See oxlint.config.ts.`,
  };
}

/** A path that leaves a directory and enters it again would escape `forbiddenDirectories`. */
function detours(directory: string): { regex: string; message: string } {
  const names = `src/${directory}`.split("/").toReversed();
  const paths = names.map((name, index) => `(\\.\\./){${index + 1}}${name}/`);
  return { regex: `^(${paths.join("|")})|\\w/\\.\\./`, message: "Import by the shortest path." };
}

/** Bans the layers above that of `path`, which is a directory of a member or a file beside them. */
function higherLayers(path: string): { regex: string; message: string }[] {
  if (!path.startsWith(`${MEMBER}/`)) return [];
  const layer = path.split("/")[2] as string;
  if (!MEMBER_LAYERS.includes(layer)) throw new Error(`src/${path} is missing in MEMBER_LAYERS of oxlint.config.ts.`);
  const higher = MEMBER_LAYERS.slice(MEMBER_LAYERS.indexOf(layer) + 1).join("|");
  const regex = `^${layer.endsWith(".ts") ? "\\." : "\\.\\."}/(${higher})(/|$)`;
  return [{ regex, message: `${layer} may import only the layers below it. See MEMBER_LAYERS in oxlint.config.ts.` }];
}

/** The rules for the files of `directory`, or for one of them. */
function rulesOf(directory: string, file?: string): OxlintOverride {
  const { message = "", imports, allowTypeImports = false, globals } = BANS[rowOf(directory, BANS)] ?? {};
  const banned = imports === undefined ? [] : [{ regex: imports, message, allowTypeImports }];
  const tinyBounds = directory === "simulation/simulator" ? [] : [TINY_BOUNDS];
  return {
    files: [`src/${directory}/${file ?? "*.{ts,tsx}"}`],
    rules: {
      "no-restricted-imports": [
        "error",
        {
          patterns: [
            forbiddenDirectories(directory),
            detours(directory),
            ...higherLayers(file === undefined ? directory : `${directory}/${file}`),
            ...banned,
            ...tinyBounds,
            ...UNDOCUMENTED_IMPORTS,
            TESTS,
          ],
        },
      ],
      "max-lines": ["error", { max: 600 }],
      "no-restricted-globals": [
        "error",
        ...(/^(page|console(?!\/server))/.test(directory) ? [] : UNFIT_IN_NODE),
        ...(globals ?? []).map((name) => ({ name, message })),
      ],
      ...(globals && {
        "no-restricted-properties": [
          "error",
          ...UNDOCUMENTED_PROPERTIES,
          { object: "Math", property: "random", message },
        ],
      }),
    },
  };
}

export default defineConfig({
  categories: { correctness: "error", suspicious: "error" },
  plugins: ["typescript", "unicorn", "oxc", "import", "promise"],
  jsPlugins: ["./tools/lint/plugin.ts"],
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
    // The override of a directory replaces the options of these rules, so `rulesOf` repeats them.
    {
      files: ["src/**", "bin/**"],
      rules: {
        "synod/documented-apis": "error",
        "unicorn/no-abusive-eslint-disable": "error",
        "no-restricted-imports": ["error", { patterns: [...UNDOCUMENTED_IMPORTS, TESTS] }],
        "no-restricted-properties": ["error", ...UNDOCUMENTED_PROPERTIES],
      },
    },
    // This file replaces `process.stderr`, and says why.
    { files: ["src/cli/standard-streams.ts"], rules: { "synod/documented-apis": "off" } },
    ...DIRECTORIES.map((directory) => rulesOf(directory)),
    ...globSync("*.ts", { cwd: `${import.meta.dirname}/src/${MEMBER}` }).map((file) => rulesOf(MEMBER, file)),
    {
      files: [
        "src/simulation/simulator/main.ts",
        "src/simulation/simulator/drain-promises.ts",
        "src/simulation/simulator/command/**",
      ],
      rules: { "no-restricted-globals": "off" },
    },
    { files: ["tools/**"], rules: { "no-restricted-imports": ["error", { patterns: [TESTS, BENCH] }] } },
    { files: ["bench/**"], rules: { "no-restricted-imports": ["error", { patterns: [TESTS_EXCEPT_SHARED] }] } },
    { files: ["test/harness/**"], rules: { "no-restricted-imports": ["error", { patterns: [VITEST, BENCH] }] } },
    { files: ["test/**", "bench/**"], rules: { "max-lines-per-function": "off" } },
  ],
});
