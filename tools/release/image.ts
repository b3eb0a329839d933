import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory, ROOT, run } from "../programs.ts";
import { type Image, imageFile, imageReference, imageRepository, type Plan } from "./plan.ts";
import { writeSbom } from "./sbom.ts";

export const OWN_ARCHITECTURE: string = process.arch === "x64" ? "amd64" : process.arch;

/** Builds one OCI archive with an image for each architecture. Those of other machines need QEMU. */
export async function buildImage(
  plan: Plan,
  image: Image,
  output: string,
  architectures: readonly string[],
): Promise<void> {
  const file = join(output, imageFile(plan, image));
  const index = `localhost/synod-release:${randomUUID()}`;
  await run("buildah", ["manifest", "create", index]);
  try {
    for (const architecture of architectures) {
      await inTemporaryDirectory(async (directory) => {
        const id = await buildFor(plan, image, architecture, join(directory, "id"));
        await run("buildah", ["manifest", "add", index, `containers-storage:${id}`]);
        // syft reads one image at a time.
        const single = `docker-archive:${join(directory, "image.tar")}`;
        await run("buildah", ["push", id, single]);
        await writeSbom(single, imageRepository(plan), plan.version, `${file}.${architecture}`);
      });
    }
    const archive = `oci-archive:${file}:${imageReference(plan, image)}`;
    await run("buildah", ["manifest", "push", "--all", "--format=oci", index, archive]);
  } finally {
    await run("buildah", ["manifest", "rm", index]);
  }
}

/** Returns the id of the image. */
async function buildFor(
  { version, source }: Plan,
  image: Image,
  architecture: string,
  idFile: string,
): Promise<string> {
  await run("buildah", [
    // With these, buildah also works inside a container.
    ...["build", "--isolation=chroot", "--network=host"],
    // The cache of layers can mistake one architecture for another.
    `--layers=${architecture === OWN_ARCHITECTURE}`,
    ...[`--target=${image}`, `--platform=linux/${architecture}`, `--iidfile=${idFile}`],
    `--label=org.opencontainers.image.version=${version}`,
    ...(source === null ? [] : [`--label=org.opencontainers.image.source=${source}`]),
    ROOT,
  ]);
  const id = (await readFile(idFile, "utf8")).replace("sha256:", "").trim();
  const built = await run("buildah", ["inspect", "--type=image", "--format={{.OCIv1.Architecture}}", id]);
  if (built !== architecture) throw new Error(`buildah built an image for ${built} instead of ${architecture}.`);
  return id;
}
