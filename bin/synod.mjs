#!/usr/bin/env node
// Starts the command line with a Node.js that is new enough. This file itself must run on old versions, from 12 up: it
// has no build step, no dependencies and no new syntax.
import { ChildProcess, spawnSync } from "child_process";
import { existsSync } from "fs";
import module, { createRequire } from "module";
import { dirname, join, sep } from "path";
import { fileURLToPath, pathToFileURL } from "url";

const OLDEST = "26.10";
const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** Uses the sources in a clone, and the compiled files in an installed package, where Node.js does not strip types. */
function findMain() {
  const source = join(root, "src", "cli", "main.ts");
  const installed = root.split(sep).includes("node_modules");
  return !installed && existsSync(source) ? source : join(root, "dist", "cli", "main.js");
}

function rankOf(version) {
  const [major, minor] = String(version).replace(/^v/, "").split(".");
  return Number(major) * 1000 + Number(minor);
}

/**
 * In a clone, Node.js strips the types of 300 files at each start. It keeps the result in this folder, unless
 * NODE_COMPILE_CACHE names another. A folder that other users of the machine can write to would let them run code
 * here.
 */
function keepStrippedTypes() {
  module.enableCompileCache(join(root, "node_modules", ".cache", "synod"));
}

/** The binaries of the npm packages `node` and `node-<platform>-<cpu>`, if this package can resolve them. */
function packagedNodes() {
  const require = createRequire(import.meta.url);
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
    const answer = spawnSync(path, ["--version"], { encoding: "utf8" });
    if (answer.status === 0 && rankOf(answer.stdout) >= rankOf(OLDEST)) return path;
  }
  return null;
}

/**
 * Runs this file again in a child process with the same terminal, environment, signals and exit code. The child stops
 * when this process dies: see src/cli/launcher.ts.
 */
function runWith(node) {
  process.env.SYNOD_LAUNCHER_PID = String(process.pid);
  // The function `spawn` would damage variables that are not UTF-8.
  const child = new ChildProcess();
  child.spawn({ file: node, args: [node].concat(process.argv.slice(1)), stdio: "inherit" });
  const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"];
  const forward = (signal) => child.kill(signal);
  for (const signal of signals) process.on(signal, forward);
  child.on("error", (error) => fail("cannot start " + node + ": " + error.message));
  child.on("exit", (code, signal) => {
    for (const name of signals) process.removeListener(name, forward);
    if (signal) process.kill(process.pid, signal);
    else process.exit(code);
  });
}

function fail(message) {
  process.stderr.write("SYNOD_ERR_NODE_VERSION: " + message + "\n");
  process.exit(1);
}

// Without a listener, SIGUSR1 opens a debugger.
process.on("SIGUSR1", () => {});
if (rankOf(process.version) >= rankOf(OLDEST)) {
  const main = findMain();
  if (main.endsWith(".ts")) keepStrippedTypes();
  import(pathToFileURL(main).href);
} else {
  const node = findNode();
  if (node) runWith(node);
  else
    fail(
      "synod needs Node.js " +
        OLDEST +
        " or newer, and this is " +
        process.version +
        ". Install a newer Node.js. In a clone, `npm install` provides one, if install scripts are allowed.",
    );
}
