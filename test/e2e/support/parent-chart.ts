import { cp, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { clientPod } from "../../harness/kubernetes/client-pod.ts";
import { CHART } from "../../harness/kubernetes/helm.ts";
import { IMAGE } from "../../harness/kubernetes/images.ts";

/** Writes a chart with synod as a dependency. Its pod `app` cannot start before the cluster `shop-synod` exists. */
export async function writeParentChart(directory: string, namespace: string): Promise<void> {
  await cp(CHART, join(directory, "charts/synod"), { recursive: true });
  await writeFile(join(directory, "Chart.yaml"), JSON.stringify({ apiVersion: "v2", name: "shop", version: "1.0.0" }));
  await mkdir(join(directory, "templates"));
  const objects = clientPod(namespace, IMAGE, { name: "shop-synod", namespace });
  await writeFile(
    join(directory, "templates/app.yaml"),
    objects.map((object) => JSON.stringify(object)).join("\n---\n"),
  );
}
