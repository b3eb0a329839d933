import type { TestProject } from "vitest/node";
import { buildNextImage } from "./images.ts";
import { prepareCluster } from "./prepare.ts";

/** Builds all images before the first test, because a build stalls the disk under the members of other tests. */
export async function setup({ vitest }: TestProject): Promise<void> {
  await prepareCluster();
  if (vitest.state.getPaths().some((path) => path.endsWith("/upgrade.e2e.test.ts"))) await buildNextImage();
}
