import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { exitWith, ROOT, run } from "../programs.ts";
import { addToolsToPath } from "../install/path.ts";
import { build, readBuild } from "./build.ts";
import { OWN_ARCHITECTURE } from "./image.ts";
import { tryChart, tryPackages, waitForNpm } from "./install.ts";
import { chartFile, chartRegistry, imageReference, IMAGES, packageFile, packageName, PACKAGES } from "./plan.ts";
import { publish } from "./publish.ts";

const USAGE = `Choose one step. docs/contributing/releasing.md explains them.

npm run release -- --dry-run   builds all artifacts, and publishes nothing
npm run release -- --publish   uploads the artifacts of that build
npm run release -- --verify    checks the provenance of what was published
npm run release -- --install   installs what was published, on the cluster of kubectl's context

  --directory PATH        where the artifacts are (default: .release)
  --arch amd64,arm64   the architectures of the image (default: ${OWN_ARCHITECTURE})`;

async function verify(directory: string): Promise<void> {
  const plan = await readBuild(directory);
  if (plan.source === null) throw new Error("This build names no repository, so it has no provenance.");
  const files = [chartFile(plan), ...PACKAGES.map((name) => packageFile(plan, name))];
  for (const subject of [
    ...files,
    ...IMAGES.map((image) => `oci://${imageReference(plan, image)}`),
    `oci://${chartRegistry(plan)}/synod:${plan.version}`,
  ]) {
    await run("gh", ["attestation", "verify", subject, "--repo", new URL(plan.source).pathname.slice(1)], {
      cwd: directory,
    });
    console.log(`${subject} comes from ${plan.source}.`);
  }
}

async function install(directory: string): Promise<void> {
  const plan = await readBuild(directory);
  await tryPackages(plan, (name) =>
    plan.npmScope === null
      ? join(directory, packageFile(plan, name))
      : waitForNpm(`${packageName(plan, name)}@${plan.version}`),
  );
  console.log("The npm packages work.");
  await tryChart(plan, `oci://${chartRegistry(plan)}/synod`, "synod-release");
  console.log("The chart and the image work. They still run in the namespace synod-release.");
}

async function main(): Promise<void> {
  const flag = { type: "boolean" } as const;
  const { directory, arch, ...steps } = parseArgs({
    options: {
      ...{ "dry-run": flag, publish: flag, verify: flag, install: flag, help: flag },
      directory: { type: "string", default: join(ROOT, ".release") },
      arch: { type: "string", default: OWN_ARCHITECTURE },
    },
  }).values;
  if (steps.help) return console.log(USAGE);
  if (Object.keys(steps).length !== 1) throw new Error(USAGE);
  addToolsToPath();
  if (steps["dry-run"]) await build(resolve(directory), arch.split(","));
  if (steps.publish) await publish(resolve(directory));
  if (steps.verify) await verify(resolve(directory));
  if (steps.install) await install(resolve(directory));
}

await main().catch(exitWith);
