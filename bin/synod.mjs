#!/usr/bin/env node
// Starts the command line. An old Node.js must be able to parse this file, so that check-node.cjs can refuse it.
/* oxlint-disable import/no-unassigned-import -- loading these files runs them */
import { createRequire } from "module";

// An `import` of a built-in module would also load all that the module loads only on demand.
const require = createRequire(import.meta.url);
require("./check-node.cjs");
const { existsSync, mkdirSync, statSync } = require("fs");
const { dirname, join } = require("path");

const root = dirname(import.meta.dirname);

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
  const env = { ...process.env, NODE_OPTIONS: "" };
  const { status } = require("child_process").spawnSync(process.execPath, [join(directory, "main.ts")], {
    env,
    stdio: ["ignore", 2, 2],
  });
  if (status === 0) return;
  const advice = "Correct the error above, or run `npm install` there as a user who may write to it.";
  console.error(`SYNOD_ERR_BUILD: The sources in ${root} have changed, and they could not be built. ${advice}`);
  process.exit(1);
}

// Without a listener, SIGUSR1 opens a debugger.
process.on("SIGUSR1", () => {});
useCompileCache();
refreshBundle();
require("../dist/main.js");
