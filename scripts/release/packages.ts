import { copyFile, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryFolder, ROOT, run } from "../programs.ts";
import { packageFile, packageName, PACKAGES, type Plan } from "./plan.ts";
import { writeSbom } from "./sbom.ts";

export async function buildPackages(plan: Plan, output: string): Promise<void> {
  for (const [name, path] of Object.entries(PACKAGES)) {
    const file = join(output, packageFile(plan, name));
    // The compiler keeps the output of sources that no longer exist.
    await rm(join(ROOT, path, "dist"), { recursive: true, force: true });
    await pack(join(ROOT, path), file);
    await rewriteManifest(plan, file);
    await writeSbom(`file:${join(ROOT, path, "package-lock.json")}`, packageName(plan, name), plan.version, file);
  }
}

function pack(cwd: string, file: string): Promise<void> {
  return inTemporaryFolder(async (folder) => {
    await run("npm", ["pack", "--pack-destination", folder], { cwd });
    const [packed = ""] = await readdir(folder);
    await copyFile(join(folder, packed), file);
  });
}

/** Gives the package its scope, and the repository that npm compares with the provenance. */
function rewriteManifest(plan: Plan, file: string): Promise<void> {
  return inTemporaryFolder(async (folder) => {
    await run("tar", ["-xzf", file, "--strip-components=1", "-C", folder]);
    const path = join(folder, "package.json");
    // The scripts work only in a clone.
    const { scripts: _scripts, devDependencies: _tools, ...manifest } = JSON.parse(await readFile(path, "utf8"));
    manifest.name = packageName(plan, manifest.name);
    if (plan.source !== null) manifest.repository = { type: "git", url: `git+${plan.source}.git` };
    await writeFile(path, `${JSON.stringify(manifest, null, 2)}\n`);
    await pack(folder, file);
  });
}
