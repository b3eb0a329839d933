import { MEMBER_PORT } from "../../../src/base/defaults.ts";
import { PodTunnel } from "../../../src/controller/kube/pod-tunnel.ts";
import type { V1Pod } from "@kubernetes/client-node";
import { podUrl } from "../../../src/controller/member-api/member-calls.ts";
import { kubernetesCluster } from "./cluster/chosen.ts";
import { Api } from "./api.ts";

/**
 * Calls `use` with the URL of a pod's member: direct if this machine reaches it, and through a tunnel otherwise. The
 * API server's proxy does not work here, because it does not forward credentials.
 */
export async function withMemberUrl<T>({ metadata, status }: V1Pod, use: (url: string) => Promise<T>): Promise<T> {
  const { name = "", namespace = "" } = metadata ?? {};
  if (status?.podIP === undefined) throw new Error(`${name} has no address`);
  if (kubernetesCluster.lacks["pod addresses"] === undefined) return use(podUrl({ name, ip: status.podIP }));
  const tunnel = await PodTunnel.open(new Api().config, namespace, name, MEMBER_PORT);
  try {
    return await use(tunnel.url);
  } finally {
    tunnel.close();
  }
}
