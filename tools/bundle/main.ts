// Writes the bundle to `dist`, unless it is fresh. Many processes may run this at once: one builds, and the others wait.
// This directory is plain JavaScript, for whichever Node.js runs npm.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describeSources, isFresh, ROOT, STAMP } from "./sources.cjs";

const DIST = dirname(STAMP);
const CACHE = join(ROOT, "node_modules/.cache");
/** A build that takes this long hangs, even on a busy machine. */
const LOCK_WAIT_MS = 300_000;
/** Processes that still run may load a chunk of an earlier build. A cluster to play with rarely lives this long. */
const KEEP_CHUNKS_MS = 24 * 3_600_000;

/** The kernel releases SQLite's lock however the process ends. Node.js 20 has no SQLite, but only npm builds with it. */
function lock() {
  const sqlite = process.getBuiltinModule?.("node:sqlite");
  mkdirSync(CACHE, { recursive: true });
  const database = sqlite && new sqlite.DatabaseSync(join(CACHE, "synod-bundle.lock"), { timeout: LOCK_WAIT_MS });
  database?.exec("BEGIN EXCLUSIVE");
  return () => database?.close();
}

/** A process that starts meanwhile reads either the old file or the new one. */
function replace(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.tmp`, text);
  renameSync(`${path}.tmp`, path);
}

function deleteOldChunks() {
  for (const name of readdirSync(DIST)) {
    const path = join(DIST, name);
    if (/\.js(\.map)?$/.test(name) && statSync(path).mtimeMs < Date.now() - KEEP_CHUNKS_MS) rmSync(path);
  }
}

async function build() {
  const sources = describeSources();
  const { bundle } = await import("./bundle.ts");
  const { exports } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const entries = Object.values(exports).filter((entry) => typeof entry !== "string");
  const { files } = await bundle(entries, { main: "cli/main.ts" });
  rmSync(STAMP, { force: true });
  for (const [name, text] of files) replace(join(DIST, name), text);
  deleteOldChunks();
  replace(STAMP, sources);
}

try {
  const unlock = lock();
  if (!isFresh()) await build();
  unlock();
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
