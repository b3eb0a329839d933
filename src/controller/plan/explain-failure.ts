import { asSentence } from "../../base/errors/synod-error.ts";
import { claimName } from "../resource/names.ts";
import type { ObservedPod } from "./observed.ts";
import type { Situation } from "./situation.ts";

/** The kubelet's reasons for a missing image. */
const WITHOUT_IMAGE = new Set(["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull"]);

/**
 * Why a pod fails, in one or two sentences: as the scheduler, the kubelet, the volume's provisioner or the crashed
 * member reports it. If there is no report, says where to look.
 */
export function explainFailure({ observed: { reports }, name: cluster }: Situation, pod: ObservedPod): string {
  const { name, ordinal, image, waiting, explanation } = pod;
  if (waiting !== null && WITHOUT_IMAGE.has(waiting)) return missingImage(image);
  const claim = claimName(cluster, ordinal);
  const volume = reports.get(`PersistentVolumeClaim/${claim}`);
  if (volume !== undefined) return `The claim ${claim} has no volume yet. ${asSentence(volume)}`;
  const reported = explanation ?? reports.get(`Pod/${name}`);
  return reported === undefined ? `Check "kubectl describe pod ${name}" and its log.` : asSentence(reported);
}

/**
 * Uses a fixed message, because the kubelet alternates between messages and each change causes a status write. It omits
 * the pod's name, so that pods with the same message can be reported together.
 */
function missingImage(image: string): string {
  return (
    `The nodes do not have the image ${image} and cannot pull it; "kubectl describe pod" says why. Load it, for ` +
    `example with "kind load docker-image ${image}" or "minikube image load ${image}", or push it to a registry that ` +
    `they can reach. If the registry needs a login, set imagePullSecrets.`
  );
}
