import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { requireFixtures } from "./fixtures.ts";
import { ROOT, run } from "../programs.ts";
import { buildChart } from "./chart.ts";
import { buildImage } from "./image.ts";
import { buildPackages } from "./packages.ts";
import { IMAGES, type Plan, PLAN_FILE, planRelease, releaseNotes } from "./plan.ts";

export const CHECKSUMS = "SHA256SUMS";

/** Builds all artifacts into `output`, in place of an earlier build. */
export async function build(output: string, architectures: readonly string[]): Promise<void> {
  await clear(output);
  const { version } = JSON.parse(await readFile(join(ROOT, "package.json"), "utf8"));
  const plan = planRelease(version, process.env);
  const notes = releaseNotes(plan, await readFile(join(ROOT, "CHANGELOG.md"), "utf8"));
  requireFixtures(version);
  await writeFile(join(output, PLAN_FILE), `${JSON.stringify(plan, null, 2)}\n`);
  await writeFile(join(output, "NOTES.md"), notes);
  console.log("Building the chart");
  await buildChart(plan, output);
  console.log("Building the npm packages");
  await buildPackages(plan, output);
  console.log(`Building the images for ${architectures.join(" and ")}`);
  for (const image of IMAGES) await buildImage(plan, image, output, architectures);
  const checksums = await run("sha256sum", await readdir(output), { cwd: output });
  await writeFile(join(output, CHECKSUMS), `${checksums}\n`);
  console.log(`${checksums}\nThese files are in ${output}. Nothing was published.`);
}

async function clear(output: string): Promise<void> {
  await mkdir(output, { recursive: true });
  const names = await readdir(output);
  const other = names.find((name) => !/^(release\.json|NOTES\.md|SHA256SUMS)$|\.(npm|chart|image)\.t/.test(name));
  if (other !== undefined) throw new Error(`${output} has ${other}, which is no artifact. Choose another directory.`);
  for (const name of names) await rm(join(output, name));
}

/** Returns the plan of a finished build. Throws if one of its files has changed. */
export async function readBuild(directory: string): Promise<Plan> {
  await readFile(join(directory, CHECKSUMS)).catch(() => {
    throw new Error(`${directory} has no finished build. Run \`npm run release -- --dry-run\` first.`);
  });
  await run("sha256sum", ["--check", CHECKSUMS], { cwd: directory });
  return JSON.parse(await readFile(join(directory, PLAN_FILE), "utf8"));
}
