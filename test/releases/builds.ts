import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { homedir } from "node:os";
import { join } from "node:path";
import { SynodClient } from "../../src/index.ts";
import { VERSION } from "../../src/server/process/version.ts";
import { ROOT, run } from "../../tools/programs.ts";
import { type Release, RELEASES } from "../../tools/release/table.ts";
import { SYNOD } from "../harness/process/separate-members.ts";

/** Has a built copy of each release, named by its commit. */
const CACHE = process.env["SYNOD_RELEASES"] ?? join(homedir(), ".cache", "synod-releases");

/** One version of synod, ready to run. */
export interface Build {
  readonly version: string;
  /** Its sources, with the chart and the Dockerfile. */
  readonly directory: string;
  /** The command `synod`. */
  readonly synod: readonly string[];
  /** It has the types of this clone, so the compiler does not notice a method that an older release lacks. */
  readonly SynodClient: typeof SynodClient;
}

export const THIS_BUILD: Build = { version: VERSION, directory: ROOT, synod: SYNOD, SynodClient };

/** Builds the newest release, unless it is in the cache. That needs Git's history and npm's registry. */
export async function buildRelease(): Promise<Build> {
  const release = RELEASES.at(-1) as Release;
  const directory = join(CACHE, release.commit);
  if (!existsSync(directory)) await buildCommit(release.commit, directory);
  return {
    version: release.version,
    directory,
    synod: [process.execPath, join(directory, "bin/synod.mjs")],
    // With `import`, vitest would transform the bundle.
    SynodClient: createRequire(import.meta.url)(join(directory, "dist/index.js")).SynodClient,
  };
}

/** The directory appears only when it is complete, so a build may be interrupted, or run twice at once. */
async function buildCommit(commit: string, directory: string): Promise<void> {
  await mkdir(CACHE, { recursive: true });
  const cwd = await mkdtemp(`${directory}-`);
  try {
    await run("git", ["archive", "--output", join(cwd, "sources.tar"), commit], { cwd: ROOT }).catch((cause) => {
      throw new Error(`Git cannot read commit ${commit}. In a shallow clone, run \`git fetch --unshallow\`.`, {
        cause,
      });
    });
    await run("tar", ["-xf", "sources.tar"], { cwd });
    // The build needs no install scripts, and those of release 0.2.0 would download another Node.js.
    await run("npm", ["ci", "--include=dev", "--ignore-scripts", "--no-audit"], { cwd });
    await run("npm", ["run", "prepare"], { cwd });
    await rename(cwd, directory).catch((error: unknown) => {
      if (!existsSync(directory)) throw error;
    });
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
