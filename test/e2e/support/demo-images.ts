import { join } from "node:path";
import { buildSmallImage, PREFIX, SECOND_IMAGE } from "../../harness/kubernetes/images.ts";
import { findTool } from "../../../tools/install/path.ts";

export const PROMETHEUS = findTool("prometheus");
export const DEMO_IMAGES = {
  prometheus: `localhost/${PREFIX}-prometheus:1`,
  grafana: `localhost/${PREFIX}-grafana-stand-in:1`,
};

/** Both have the user of the official image. */
export async function buildDemoImages(): Promise<void> {
  const prometheus = ["FROM scratch", "COPY --chmod=755 prometheus /server", "USER nobody", 'ENTRYPOINT ["/server"]'];
  await buildSmallImage(DEMO_IMAGES.prometheus, PROMETHEUS as string, prometheus);
  await buildSmallImage(DEMO_IMAGES.grafana, join(import.meta.dirname, "grafana-stand-in.ts"), [
    `FROM ${SECOND_IMAGE}`,
    "COPY --chmod=644 grafana-stand-in.ts /main.mts",
    "USER 472",
    'ENTRYPOINT ["node", "/main.mts"]',
  ]);
}
