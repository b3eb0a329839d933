import type { V1EnvVar, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import { audienceOf } from "../resource/access.ts";
import { namesOf } from "../resource/names.ts";

export const CREDENTIALS_MOUNT: Readonly<V1VolumeMount> = {
  name: "synod",
  mountPath: "/var/run/synod",
  readOnly: true,
};
export const CREDENTIALS_ENV: Readonly<V1EnvVar> = { name: "SYNOD_CREDENTIALS", value: CREDENTIALS_MOUNT.mountPath };

/**
 * A client's credentials volume: the cluster's CA, and a token for this cluster only. The kubelet keeps both up to
 * date.
 */
export function credentialsVolume(cluster: string, namespace: string): V1Volume {
  return {
    name: CREDENTIALS_MOUNT.name,
    projected: {
      sources: [
        { configMap: { name: namesOf(cluster).connectConfigMap } },
        { serviceAccountToken: { audience: audienceOf(cluster, namespace), path: "token" } },
      ],
    },
  };
}
