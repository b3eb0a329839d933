import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClusterTool, REPOSITORY } from "./cluster-tool.ts";
import { run } from "./run-command.ts";

/** The commit that last changed this file is the version to upgrade from. */
const BASE_FILE = "test/e2e/upgrade-base.txt";
/**
 * No commit in the history knows only version 1 of the state and can still be updated. So the previous release is the
 * base with version 2 switched off.
 */
const ONLY_VERSION_1: readonly { readonly file: string; readonly replace: string; readonly by: string }[] = [
  {
    file: "src/state/command-table.ts",
    replace: "export const NEWEST_STATE_VERSION = 2;",
    by: "export const NEWEST_STATE_VERSION: number = 1;",
  },
  {
    file: "src/paxos/ids.ts",
    replace: String.raw`/^[0-9a-f]{32}(?:-v([2-9]|[1-9]\d{1,2}))?$/`,
    by: "/^[0-9a-f]{32}$/",
  },
  {
    file: "src/storage/interface.ts",
    replace: "export const NEWEST_FOLDER_VERSION = 2;",
    by: "export const NEWEST_FOLDER_VERSION: number = 1;",
  },
  { file: "src/node/peers/peer-codec.ts", replace: "newest: 2,", by: "newest: 1," },
  {
    file: "src/bootstrap/cluster-id.ts",
    replace: 'toString("hex"), stateVersion)',
    by: 'toString("hex"), Math.min(stateVersion, 1))',
  },
];

const IMAGE = "localhost/synod:e2e-previous";

/** An earlier version of synod. */
export interface PreviousRelease {
  readonly commit: string;
  readonly image: string;
  /** A folder with the chart of that version. */
  readonly chart: string;
  /** Deletes the files of that version. */
  remove(): Promise<void>;
}

/** Checks out the previous version and builds its image. */
export async function preparePreviousRelease(node: ClusterTool): Promise<PreviousRelease> {
  const folder = await mkdtemp(join(tmpdir(), "synod-e2e-previous-"));
  const commit = await unpackPreviousRelease(folder);
  await node.build(IMAGE, folder);
  return { commit, image: IMAGE, chart: join(folder, "helm/synod"), remove: () => rm(folder, { recursive: true }) };
}

/** Writes the sources of the previous version to an existing folder, and resolves with their commit. */
export async function unpackPreviousRelease(folder: string, stateVersion: 1 | 2 = 1): Promise<string> {
  const commit = (await run("git", ["-C", REPOSITORY, "log", "-1", "--format=%H", "--", BASE_FILE])).trim();
  if (commit === "") throw new Error(`No commit has ${BASE_FILE}.`);
  const archive = join(folder, "sources.tar");
  await run("git", ["-C", REPOSITORY, "archive", "--output", archive, commit]);
  await run("tar", ["-xf", archive, "-C", folder]);
  await rm(archive);
  for (const { file, replace, by } of stateVersion === 1 ? ONLY_VERSION_1 : []) {
    const path = join(folder, file);
    const source = await readFile(path, "utf8");
    if (!source.includes(replace)) throw new Error(`${file} of ${commit} has no ${replace}`);
    await writeFile(
      path,
      source.replace(replace, () => by),
    );
  }
  return commit;
}
