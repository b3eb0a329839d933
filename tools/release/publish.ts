import { hash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory, run } from "../programs.ts";
import { readBuild } from "./build.ts";
import {
  chartFile,
  chartRegistry,
  type Image,
  imageFile,
  imageReference,
  imageRepository,
  IMAGES,
  packageFile,
  packageName,
  PACKAGES,
  type Plan,
} from "./plan.ts";

/** Uploads a finished build. Prints the digests of the images and the chart, in the format of `sha256sum`. */
export async function publish(directory: string): Promise<void> {
  const plan = await readBuild(directory);
  if (plan.source === null) throw new Error("This build names no registry. Build it with GITHUB_REPOSITORY set.");
  // The image goes first, because the chart names it. npm goes last, because it takes each version only once.
  for (const image of IMAGES) console.log(`${await pushImage(plan, image, directory)}  ${imageRepository(plan)}`);
  console.log(`${await pushChart(plan, directory)}  ${chartRegistry(plan)}/synod`);
  if (plan.npmScope === null) return console.error("Nothing goes to npm, because NPM_SCOPE was not set for the build.");
  for (const name of PACKAGES) await pushPackage(plan, name, join(directory, packageFile(plan, name)));
}

const manifestOf = (place: string): Promise<string> => run("skopeo", ["inspect", "--raw", place]);

/** A registry may deny access to a package that does not exist yet. Any other failure leaves the question open. */
function nullIfAbsent(error: Error): null {
  if (/manifest unknown|name unknown|denied|forbidden/i.test(error.message)) return null;
  throw error;
}

function pushImage(plan: Plan, image: Image, directory: string): Promise<string> {
  return inTemporaryDirectory(async (scratch) => {
    const digest = join(scratch, "digest");
    const [from, to] = [
      `oci-archive:${join(directory, imageFile(plan, image))}`,
      `docker://${imageReference(plan, image)}`,
    ];
    // Each build has other bytes, and the registry would let them replace those of the release.
    const published = await manifestOf(to).catch(nullIfAbsent);
    if (published !== null && published !== (await manifestOf(from))) {
      throw new Error(
        `Another build has published ${imageReference(plan, image)}. Nothing was changed. Use a new version.`,
      );
    }
    await run("skopeo", ["copy", "--all", "--preserve-digests", `--digestfile=${digest}`, from, to]);
    return (await readFile(digest, "utf8")).replace("sha256:", "").trim();
  });
}

async function pushChart(plan: Plan, directory: string): Promise<string> {
  await run("helm", ["push", join(directory, chartFile(plan)), `oci://${chartRegistry(plan)}`]);
  return hash("sha256", await manifestOf(`docker://${chartRegistry(plan)}/synod:${plan.version}`));
}

/** Does nothing if npm has these bytes already, so that a job that failed later can run again. */
async function pushPackage(plan: Plan, name: string, file: string): Promise<void> {
  const spec = `${packageName(plan, name)}@${plan.version}`;
  const published = await run("npm", ["view", spec, "dist.integrity"]).catch(() => null);
  if (published === `sha512-${hash("sha512", await readFile(file), "base64")}`) return;
  await run("npm", ["publish", file, "--access=public", `--tag=${plan.version.includes("-") ? "next" : "latest"}`]);
}
