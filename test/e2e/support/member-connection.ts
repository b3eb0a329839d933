import { PodTunnel } from "../../../src/controller/kube/pod-tunnel.ts";
import type { V1Pod } from "@kubernetes/client-node";
import { podUrl } from "../../../src/controller/member-api/member-calls.ts";
import { MEMBER_PORT } from "../../../src/controller/resource/names.ts";
import { target } from "./target.ts";

/**
 * Gives `use` a URL of the member in a pod: its own if the node is this machine, and otherwise that of a tunnel. The
 * API server's proxy cannot be used, because it passes on no credentials.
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
