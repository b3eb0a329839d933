import { PodTunnel } from "../../../src/controller/kube/pod-tunnel.ts";
import type { V1Pod } from "@kubernetes/client-node";
import { podUrl } from "../../../src/controller/member-api/member-calls.ts";
import { MEMBER_PORT } from "../../../src/controller/resource/names.ts";
import { target } from "./target.ts";

/**
 * Calls `use` with the URL of a pod's member: direct if the node is this machine, and through a tunnel otherwise. The
 * API server's proxy does not work here, because it does not forward credentials.
 */
export async function withMemberUrl<T>({ metadata, status }: V1Pod, use: (url: string) => Promise<T>): Promise<T> {
  const { name = "", namespace = "" } = metadata ?? {};
  if (status?.podIP === undefined) throw new Error(`${name} has no address`);
  const { api, node } = await target();
  if (node !== null) return use(podUrl({ name, ip: status.podIP }));
  const tunnel = await PodTunnel.open(api.config, namespace, name, MEMBER_PORT);
  try {
    return await use(tunnel.url);
  } finally {
    tunnel.close();
  }
}
