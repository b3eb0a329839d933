import { readdirSync } from "node:fs";
import { join } from "node:path";
import { defineConfig, type OxlintOverride } from "oxlint";

/**
 * Which folders of `src` a folder may import from; docs/architecture.md draws the same arrows. A new folder needs a row
 * here, and its name in the rows of those that use it.
 */
const MAY_IMPORT = {
  certificates: [],
  clock: [],
  codec: [],
  errors: [],
  ledger: ["errors"],
  scheduler: ["errors"],
  grpc: ["clock", "ledger", "scheduler"],
  input: ["errors"],
  paxos: ["codec"],
  state: ["codec", "errors"],
  scenario: ["codec", "paxos"],
  page: ["codec", "paxos", "scenario"],
  auth: ["errors"],
  storage: ["clock", "codec", "errors", "paxos"],
  transport: ["auth", "clock", "codec", "errors", "ledger", "paxos"],
  metrics: ["codec", "paxos", "state"],
  client: ["clock", "codec", "errors", "input", "paxos", "state", "auth"],
  bootstrap: ["errors", "paxos", "storage", "auth", "client"],
  backup: ["codec", "errors", "state", "storage"],
  access: [
    "certificates",
    "codec",
    "errors",
    "input",
    "paxos",
    "state",
    "storage",
    "client",
    "auth",
    "api",
    "scheduler",
  ],
  api: ["codec", "errors", "input", "paxos", "state", "storage", "client", "auth", "backup", "ledger", "scheduler"],
  etcd: [
    "certificates",
    "codec",
    "errors",
    "input",
    "state",
    "client",
    "api",
    "grpc",
    "etcd-snapshot",
    "ledger",
    "scheduler",
  ],
  "etcd-snapshot": ["codec", "errors", "state"],
  "etcd-import": ["codec", "errors", "state", "grpc", "etcd", "etcd-snapshot"],
  node: [
    "input",
    "scheduler",
    "ledger",
    "etcd",
    "access",
    "codec",
    "errors",
    "paxos",
    "state",
    "storage",
    "transport",
    "metrics",
    "api",
    "bootstrap",
    "auth",
    "client",
    "backup",
  ],
  "dev-cluster": [
    "ledger",
    "certificates",
    "access",
    "errors",
    "paxos",
    "storage",
    "bootstrap",
    "client",
    "api",
    "auth",
    "node",
    "page",
  ],
  controller: [
    "access",
    "ledger",
    "certificates",
    "clock",
    "errors",
    "paxos",
    "storage",
    "auth",
    "bootstrap",
    "client",
  ],
  cli: [
    "ledger",
    "access",
    "clock",
    "errors",
    "input",
    "storage",
    "client",
    "bootstrap",
    "dev-cluster",
    "node",
    "api",
    "paxos",
    "auth",
    "backup",
    "controller",
    "etcd-import",
    "etcd-snapshot",
  ],
  "testing/linearizability": ["codec"],
  "testing/simulator": [
    "codec",
    "errors",
    "paxos",
    "state",
    "storage",
    "transport",
    "node",
    "scenario",
    "testing/linearizability",
  ],
} as const satisfies Record<string, readonly string[]>;

type Folder = keyof typeof MAY_IMPORT;

const rooms = Object.keys(MAY_IMPORT).map((folder) => folder.split("/")[0]);
for (const entry of readdirSync(join(import.meta.dirname, "src"), { withFileTypes: true })) {
  if (entry.isDirectory() && !rooms.includes(entry.name))
    throw new Error(`src/${entry.name} has no row in MAY_IMPORT of oxlint.config.ts.`);
}

const ANY_PACKAGE = "^[^.]";

/**
 * Folders that run in browsers and in the simulator, each with the imports that it must not have: those of packages and
 * of Node.
 */
const PURE: Partial<Record<Folder, string>> = {
  codec: ANY_PACKAGE,
  errors: ANY_PACKAGE,
  paxos: ANY_PACKAGE,
  // All but sorted-btree, by its first letters: these patterns do not support look-ahead.
  state: "^([^.s]|s[^o])",
  scenario: ANY_PACKAGE,
  "testing/linearizability": ANY_PACKAGE,
};

/** Globals that would let time, randomness or the machine leak into pure code. */
const IMPURE = [
  "process",
  "setTimeout",
  "setInterval",
  "setImmediate",
  "queueMicrotask",
  "performance",
  "crypto",
  "Date",
];

interface ImportPattern {
  readonly regex: string;
  readonly message: string;
  readonly allowTypeImports?: boolean;
}

const WITHOUT_NODE: ImportPattern = {
  regex: "^(node:|[^.pr]|p[^r]|r[^e])",
  message: "src/page may import only preact and reveal.js.",
};

/** `depth` is the least number of steps from the importing files up to `src`. */
function importsOf(folder: Folder, depth = 1): ImportPattern {
  const allowed: readonly string[] = MAY_IMPORT[folder];
  const others = Object.keys(MAY_IMPORT).filter((other) => other !== folder && !allowed.includes(other));
  // From one folder of `testing`, the other one is only one step up.
  const paths = others.map((other) => other.replace("testing/", "(?:testing/)?"));
  return {
    regex: `^(?:\\.\\./){${depth},}(${paths.join("|")})/`,
    message: `src/${folder} may import only: ${allowed.join(", ") || "nothing"}. See oxlint.config.ts.`,
  };
}

function restrict(files: string[], imports: ImportPattern[], impure: readonly string[], why: string): OxlintOverride {
  return {
    files,
    rules: {
      "no-restricted-imports": ["error", { patterns: imports }],
      ...(impure.length === 0
        ? {}
        : {
            "no-restricted-globals": ["error", ...impure.map((name) => ({ name, message: why }))],
            "no-restricted-properties": ["error", { object: "Math", property: "random", message: why }],
          }),
    },
  };
}

const folders = (Object.keys(MAY_IMPORT) as Folder[]).map((folder) => {
  const forbidden = PURE[folder];
  const files = [`src/${folder}/**/*.{ts,tsx}`];
  // It runs in browsers, where there are clocks and randomness, but no Node.
  if (folder === "page") return restrict(files, [importsOf(folder), WITHOUT_NODE], [], "");
  if (forbidden === undefined) return restrict(files, [importsOf(folder)], [], "");
  const why = `src/${folder} knows no clock, chance, timer or Node (rule 27, pure core).`;
  return restrict(
    files,
    [importsOf(folder), { regex: forbidden, message: why }],
    [...IMPURE, "Buffer", "require", "globalThis"],
    why,
  );
});

export default defineConfig({
  categories: { correctness: "error", suspicious: "error" },
  plugins: ["typescript", "unicorn", "oxc", "import", "promise"],
  rules: {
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
    ...folders,
    // From here, "../auth" is src/etcd/auth and not src/auth.
    restrict(["src/etcd/*/*.ts"], [importsOf("etcd", 2)], [], ""),
    restrict(
      ["src/controller/plan/**/*.ts", "src/controller/manifests/**/*.ts", "src/controller/resource/**/*.ts"],
      [
        importsOf("controller"),
        {
          regex: ANY_PACKAGE,
          message: "The plan and the manifests are pure: no Node modules, no packages.",
          allowTypeImports: true,
        },
      ],
      IMPURE.filter((name) => name !== "queueMicrotask"),
      "The plan is a pure function: time and chance come with what is observed.",
    ),
    restrict(
      ["src/testing/simulator/**/*.ts"],
      [importsOf("testing/simulator")],
      IMPURE,
      "A simulation knows only its world's clock, timers and randomness: the same seed must lead to the same run.",
    ),
    {
      files: [
        "src/testing/simulator/main.ts",
        "src/testing/simulator/drain-promises.ts",
        "src/testing/simulator/command/**",
      ],
      rules: { "no-restricted-globals": "off" },
    },
    { files: ["test/**", "bench/**"], rules: { "max-lines-per-function": "off" } },
  ],
});
