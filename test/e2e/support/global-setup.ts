import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { prepareCluster } from "../../harness/kubernetes/prepare.ts";
import { buildSmallImage, NEXT_IMAGE, SECOND_IMAGE } from "../../harness/kubernetes/images.ts";
import { ROOT } from "../../harness/paths.ts";

/** Builds all images before the first test, because a build stalls the disk under the members of other tests. */
export async function setup({ vitest }: TestProject): Promise<void> {
  await prepareCluster();
  if (vitest.state.getPaths().some((path) => path.endsWith("/upgrade.e2e.test.ts"))) await buildNextImage();
}

/** Adds one small layer to the image under test. */
function buildNextImage(): Promise<void> {
  const target = "/opt/synod/next-release";
  return buildSmallImage(NEXT_IMAGE, join(ROOT, "test/support/next-release"), [
    `FROM ${SECOND_IMAGE}`,
    `COPY --chown=65532 next-release/*.ts ${target}/`,
    `ENV SYNOD_TEST_HOOK=${target}/hook.ts`,
  ]);
}
