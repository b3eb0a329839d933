import { copyFile, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import lock from "../../package-lock.json" with { type: "json" };
import synod from "../../package.json" with { type: "json" };
import { shippedManifest } from "../bundle/externals.ts";
import { inTemporaryDirectory, ROOT, run } from "../programs.ts";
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
  await inTemporaryDirectory(async (directory) => {
    const whole = join(directory, "synod.tgz");
    await pack(ROOT, whole);
    await release("synod", whole, await writeBundleLock(directory, whole, await installedBesideBundle()));
    await release("synod-client", await packClient(directory), await writeClientLock(directory));
    const replica = await packReplica(directory);
    await release("synod-replica", replica, await writeBundleLock(directory, replica, []));
  });
}

/** The paths in the lock file of the externals, and of all that they need. */
function installedBesideBundle(): Promise<string[]> {
  return inTemporaryDirectory(async (cwd) => {
    await writeFile(join(cwd, "package.json"), JSON.stringify(shippedManifest(synod)));
    await writeFile(join(cwd, "package-lock.json"), JSON.stringify(lock));
    await run("npm", ["prune", "--package-lock-only", "--ignore-scripts", "--no-audit"], { cwd });
    return Object.keys(JSON.parse(await readFile(join(cwd, "package-lock.json"), "utf8")).packages);
  });
}

/** Writes a lock file for a tarball. It names the bundled libraries and the `installed` ones. */
async function writeBundleLock(directory: string, tarball: string, installed: readonly string[]): Promise<string> {
  const files = await run("tar", ["-tzf", tarball]);
  const packages = Object.entries(lock.packages).filter(([path, entry]) => {
    const name = path.replace(/.*node_modules\//, "").replace("/", "+");
    return installed.includes(path) || files.includes(`/dist/licenses/${name}@${entry.version}/`);
  });
  return writeLock(directory, packages);
}

function writeClientLock(directory: string): Promise<string> {
  return writeLock(directory, [["node_modules/ws", lock.packages["node_modules/ws"]]]);
}

/** Writes this part of the lock file, and returns its path. */
async function writeLock(directory: string, entries: readonly [string, object][]): Promise<string> {
  const file = join(directory, "package-lock.json");
  const packages = Object.fromEntries(entries.map(([path, entry]) => [path, { ...entry, dev: false }]));
  await writeFile(file, JSON.stringify({ lockfileVersion: lock.lockfileVersion, packages }));
  return file;
}

function pack(cwd: string, file: string): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    await run("npm", ["pack", "--pack-destination", directory], { cwd });
    const [packed = ""] = await readdir(directory);
    await copyFile(join(directory, packed), file);
  });
}

/** Gives the package its scope, and the repository that npm compares with the provenance. */
function rewriteManifest(plan: Plan, tarball: string, file: string): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    await run("tar", ["-xzf", tarball, "--strip-components=1", "-C", directory]);
    const path = join(directory, "package.json");
    const packed = JSON.parse(await readFile(path, "utf8"));
    const manifest = packed.name === synod.name ? shippedManifest(packed) : packed;
    manifest.name = packageName(plan, manifest.name);
    if (plan.source !== null) manifest.repository = { type: "git", url: `git+${plan.source}.git` };
    await writeFile(path, `${JSON.stringify(manifest, null, 2)}\n`);
    await pack(directory, file);
  });
}
