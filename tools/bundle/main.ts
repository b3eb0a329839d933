// Writes the bundle to `dist`, unless it is fresh. Many processes may run this at once: one builds, and the others wait.
import { mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import synod from "../../package.json" with { type: "json" };
import { exitWith, ROOT } from "../programs.ts";
import { describeSources, isFresh, STAMP } from "./sources.cjs";

const DIST = dirname(STAMP);
const CACHE = join(ROOT, "node_modules/.cache");
/** A build that takes this long hangs, even on a busy machine. */
const LOCK_WAIT_MS = 300_000;
/** Processes that still run may load a chunk of an earlier build. A cluster to play with rarely lives this long. */
const KEEP_CHUNKS_MS = 24 * 3_600_000;

/** A process that starts meanwhile reads either the old file or the new one. */
function replace(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.tmp`, text);
  renameSync(`${path}.tmp`, path);
}

function deleteOldChunks(): void {
  for (const name of readdirSync(DIST)) {
    const path = join(DIST, name);
    if (/\.js(\.map)?$/.test(name) && statSync(path).mtimeMs < Date.now() - KEEP_CHUNKS_MS) rmSync(path);
  }
}

async function build(): Promise<void> {
  const sources = describeSources();
  const { bundle } = await import("./bundle.ts");
  const entries = Object.values(synod.exports).filter((entry) => typeof entry !== "string");
  const { files } = await bundle(entries, { main: "cli/main.ts" });
  rmSync(STAMP, { force: true });
  for (const [name, text] of files) replace(join(DIST, name), text);
  deleteOldChunks();
  replace(STAMP, sources);
}

async function buildUnlessFresh(): Promise<void> {
  mkdirSync(CACHE, { recursive: true });
  // The kernel releases SQLite's lock however the process ends.
  using lock = new DatabaseSync(join(CACHE, "synod-bundle.lock"), { timeout: LOCK_WAIT_MS });
  lock.exec("BEGIN EXCLUSIVE");
  if (!isFresh()) await build();
}

await buildUnlessFresh().catch(exitWith);
