#!/usr/bin/env node
// Starts the command line with a Node.js that is new enough. This file itself must run on old versions, from 12 up: it
// has no build step, no dependencies and no new syntax.
import { createRequire } from "module";

// An `import` of a built-in module would also load all that the module loads only on demand.
const require = createRequire(import.meta.url);
const { existsSync, mkdirSync, statSync } = require("fs");
const { dirname, join } = require("path");

const RANGE = require("../package.json").engines.node;
const root = dirname(require.resolve("../package.json"));

/** A compile cache is code. So it lies beside the code, and only the owner of that may use it. */
function useCompileCache() {
  const directory = join(root, ".cache");
  try {
    if (statSync(root).uid !== process.getuid()) return;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    require("module").enableCompileCache(directory);
  } catch {
    // A read-only package, or Windows, starts a little slower.
  }
}

/** A clone builds its bundle again when a source has changed. A package and an image have no sources. */
function refreshBundle() {
  const directory = join(root, "tools", "bundle");
  if (!existsSync(directory)) return;
  if (require(join(directory, "sources.cjs")).isFresh()) return;
  // The loaders and agents of this command are not meant for the bundler.
  const env = Object.assign({}, process.env, { NODE_OPTIONS: "--no-warnings" });
  const { status } = require("child_process").spawnSync(process.execPath, [join(directory, "main.ts")], {
    env,
    stdio: ["ignore", 2, 2],
  });
  if (status === 0) return;
  const advice = "Correct the error above, or run `npm install` there as a user who may write to it.";
  fail("SYNOD_ERR_BUILD", "The sources in " + root + " have changed, and they could not be built. " + advice);
}

/** As in src/base/system/platform.ts, which an old Node.js cannot load. */
function isSupported(version) {
  const [major, minor] = version.match(/\d+/g).map(Number);
  const oldest = RANGE.split("||").map((release) => release.match(/\d+/g).map(Number));
  return oldest.some((first) => major === first[0] && minor >= first[1]) || oldest.every((first) => major > first[0]);
}

/** The binaries of the npm packages `node` and `node-<platform>-<cpu>`, if this package can resolve them. */
function packagedNodes() {
  const platform = process.platform === "win32" ? "win" : process.platform;
  const binary = process.platform === "win32" ? "node.exe" : "node";
  const names = ["node", "node-" + platform + "-" + process.arch, "node-bin-" + platform + "-" + process.arch];
  const found = [];
  for (const name of names) {
    try {
      found.push(join(dirname(require.resolve(name + "/package.json")), "bin", binary));
    } catch (error) {
      if (error.code !== "MODULE_NOT_FOUND") throw error;
    }
  }
  return found;
}

function findNode() {
  for (const path of packagedNodes()) {
    if (!existsSync(path)) continue;
    const answer = require("child_process").spawnSync(path, ["--version"], { encoding: "utf8" });
    if (answer.status === 0 && isSupported(answer.stdout)) return path;
  }
  return null;
}

/**
 * Runs this file again in a child process with the same terminal, environment, signals and exit code. The child stops
 * when this process dies: see src/cli/run-program.ts.
 */
function runWith(node) {
  process.env.SYNOD_LAUNCHER_PID = String(process.pid);
  const child = require("child_process").spawn(node, process.argv.slice(1), { stdio: "inherit" });
  const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"];
  const forward = (signal) => child.kill(signal);
  for (const signal of signals) process.on(signal, forward);
  child.on("error", (error) => fail("SYNOD_ERR_NODE_VERSION", "cannot start " + node + ": " + error.message));
  child.on("exit", (code, signal) => {
    for (const name of signals) process.removeListener(name, forward);
    if (signal) process.kill(process.pid, signal);
    else process.exit(code);
  });
}

function fail(code, message) {
  process.stderr.write(code + ": " + message + "\n");
  process.exit(1);
}

// Without a listener, SIGUSR1 opens a debugger.
process.on("SIGUSR1", () => {});
if (isSupported(process.version)) {
  useCompileCache();
  refreshBundle();
  // oxlint-disable-next-line import/no-unassigned-import -- loading it runs the program
  require("../dist/main.js");
} else {
  const node = findNode();
  if (node) runWith(node);
  else
    fail(
      "SYNOD_ERR_NODE_VERSION",
      "synod needs Node.js " +
        RANGE +
        ", and this is " +
        process.version +
        ". Install a newer Node.js. In a clone, `npm install --ignore-scripts=false` provides one.",
    );
}
