import { addToolsToPath } from "../../../scripts/tools/path.ts";
import { testCluster } from "../cluster/chosen.ts";
import { CHART, helm, KUBE_VERSION } from "./helm.ts";
import { buildImage } from "./images.ts";
import { kubectl } from "./kubectl.ts";

export const CRD = "crd/paxosclusters.synod.dev";

/** Starts the cluster, and gives it the CRD and the image. This process and its children use it from now on. */
export async function prepareCluster(): Promise<void> {
  addToolsToPath();
  process.env["KUBECONFIG"] = await testCluster.up();
  await applyCrd();
  await buildImage();
}

/** No release installs a CRD that exists. So tests that run side by side do not compete for it. */
export async function applyCrd(): Promise<void> {
  const only = ["--show-only", "templates/crd/paxosclusters.yaml"];
  const input = await helm(["template", "synod", CHART, "--kube-version", KUBE_VERSION, ...only]);
  await kubectl(["apply", "--server-side", "--force-conflicts", "-f", "-"], { input });
}
