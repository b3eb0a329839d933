import { copyFile, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import lock from "../../package-lock.json" with { type: "json" };
import { inTemporaryFolder, ROOT, run } from "../programs.ts";
import { packageFile, packageName, type Plan } from "./plan.ts";
import { writeSbom } from "./sbom.ts";

export async function buildPackages(plan: Plan, output: string): Promise<void> {
  // The job that publishes a release loads this file too, but it has not installed the bundler.
  const { packClient } = await import("../client-package/build.ts");
  const { packReplica } = await import("../replica-package/build.ts");
  const release = async (name: string, tarball: string, lockFile: string): Promise<void> => {
    const file = join(output, packageFile(plan, name));
    await rewriteManifest(plan, tarball, file);
    await writeSbom(`file:${lockFile}`, packageName(plan, name), plan.version, file);
  };
  await inTemporaryFolder(async (folder) => {
    await pack(ROOT, join(folder, "synod.tgz"));
    await release("synod", join(folder, "synod.tgz"), await writeBundleLock(folder, join(folder, "synod.tgz")));
    await release("synod-client", await packClient(folder), await writeClientLock(folder));
    const replica = await packReplica(folder);
    await release("synod-replica", replica, await writeBundleLock(folder, replica));
  });
}

/** The libraries in the bundle are development dependencies, which a list of software would leave out. */
async function writeBundleLock(folder: string, tarball: string): Promise<string> {
  const files = await run("tar", ["-tzf", tarball]);
  const { dependencies } = JSON.parse(await run("tar", ["-xzOf", tarball, "package/package.json"]));
  const packages = Object.entries(lock.packages).filter(([path, entry]) => {
    const name = path.replace(/.*node_modules\//, "").replace("/", "+");
    const isInstalled = dependencies !== undefined && !("dev" in entry);
    return isInstalled || files.includes(`/dist/licenses/${name}@${entry.version}/`);
  });
  return writeLock(folder, packages);
}

function writeClientLock(folder: string): Promise<string> {
  return writeLock(folder, [["node_modules/ws", lock.packages["node_modules/ws"]]]);
}

/** Writes this part of the lock file, and returns its path. */
async function writeLock(folder: string, entries: readonly [string, object][]): Promise<string> {
  const file = join(folder, "package-lock.json");
  const packages = Object.fromEntries(entries.map(([path, entry]) => [path, { ...entry, dev: false }]));
  await writeFile(file, JSON.stringify({ lockfileVersion: lock.lockfileVersion, packages }));
  return file;
}

function pack(cwd: string, file: string): Promise<void> {
  return inTemporaryFolder(async (folder) => {
    await run("npm", ["pack", "--pack-destination", folder], { cwd });
    const [packed = ""] = await readdir(folder);
    await copyFile(join(folder, packed), file);
  });
}

/** Gives the package its scope, and the repository that npm compares with the provenance. */
function rewriteManifest(plan: Plan, tarball: string, file: string): Promise<void> {
  return inTemporaryFolder(async (folder) => {
    await run("tar", ["-xzf", tarball, "--strip-components=1", "-C", folder]);
    const path = join(folder, "package.json");
    // The scripts work only in a clone.
    const { scripts: _scripts, devDependencies: _tools, ...manifest } = JSON.parse(await readFile(path, "utf8"));
    manifest.name = packageName(plan, manifest.name);
    if (plan.source !== null) manifest.repository = { type: "git", url: `git+${plan.source}.git` };
    await writeFile(path, `${JSON.stringify(manifest, null, 2)}\n`);
    await pack(folder, file);
  });
}
