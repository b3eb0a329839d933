import { addToolsToPath } from "../../../tools/install/path.ts";
import { kubernetesCluster } from "./cluster/chosen.ts";
import { CHART } from "./helm.ts";
import { buildImage } from "./images.ts";
import { kubectl } from "./kubectl.ts";

export const CRD = "crd/paxosclusters.synod.dev";

/** Starts the cluster, and gives it the CRD and the image. This process and its children use it from now on. */
export async function prepareCluster(): Promise<void> {
  addToolsToPath();
  process.env["KUBECONFIG"] = await kubernetesCluster.up();
  await applyCrd();
  await buildImage();
}

/** `helm template` leaves the CRD out. */
export async function applyCrd(): Promise<void> {
  await kubectl(["apply", "--server-side", "--force-conflicts", "-f", `${CHART}/crds`]);
}
