import { cp, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { inTemporaryDirectory } from "../../../tools/programs.ts";
import { ROOT } from "../paths.ts";
import { kubernetesCluster } from "./cluster/chosen.ts";

/** Names the namespaces and the images, so that people who share a cluster recognise theirs. */
export const PREFIX = process.env["SYNOD_E2E_PREFIX"] ?? "e2e";
/** The image under test. */
export const IMAGE = `synod:${PREFIX}`;
/** The same image under its full name. To Kubernetes it is another one, so a roll-out needs no second build. */
export const SECOND_IMAGE = `docker.io/library/${IMAGE}`;
/** The next release; see test/support/next-release. */
export const NEXT_IMAGE = `localhost/${IMAGE}-next`;
export const MISSING_IMAGE = "localhost/synod-e2e-there-is-no-such-image:1";

/** Uses the full name, because builders complete a short one in different ways. */
export function buildImage(): Promise<void> {
  return kubernetesCluster.buildImage(SECOND_IMAGE, ROOT);
}

/** Builds the steps of a Dockerfile. They can copy the file or directory `source` by its base name. */
export function buildSmallImage(image: string, source: string, steps: readonly string[]): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    await cp(source, join(directory, basename(source)), { recursive: true, dereference: true });
    await writeFile(join(directory, "Dockerfile"), steps.join("\n"));
    await kubernetesCluster.buildImage(image, directory);
  });
}
