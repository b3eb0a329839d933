import type { V1Pod } from "@kubernetes/client-node";
import { kubernetesCluster } from "../../harness/kubernetes/cluster/chosen.ts";

/** The iptables chain of the tests. It comes before all other rules. */
const CHAIN = "TEST-CHAOS";

/** Which packets of a pod are dropped. */
export type Cut =
  /** All of them, including those from and to the API server and DNS. */
  | "whole"
  /** Its messages. Its TCP acknowledgements still arrive, so connections stay open. */
  | "mute"
  /** Messages to it. */
  | "deaf";

async function iptables(node: string, ...args: readonly string[]): Promise<void> {
  // -w: another process may briefly hold the lock.
  await kubernetesCluster.onNode(node, "iptables", "-w", "10", ...args);
}

/** Drops packets of a pod, but not those of the kubelet's probes. Resolves with a function that ends it. */
export async function cutOff(pod: V1Pod, cut: Cut): Promise<() => Promise<void>> {
  const podIp = pod.status?.podIP ?? "";
  const message = ["-p", "tcp", "--tcp-flags", "PSH", "PSH"];
  const rules = {
    whole: [
      ["-s", podIp],
      ["-d", podIp],
    ],
    mute: [[...message, "-s", podIp]],
    deaf: [[...message, "-d", podIp]],
  }[cut].map((match) => [...match, "-j", "DROP"]);
  // The kubelet may send its probes from any address of its node.
  const probes = ["-s", podIp, "-m", "addrtype", "--dst-type", "LOCAL", "-p", "tcp", "--sport", "7400", "-j", "RETURN"];
  return addRules([pod], [probes, ...rules]);
}

/** Appends iptables rules on the nodes of these pods. Resolves with a function that removes them. */
export async function addRules(
  pods: readonly V1Pod[],
  all: readonly (readonly string[])[],
): Promise<() => Promise<void>> {
  const nodes = new Set(pods.map(({ spec }) => spec?.nodeName ?? ""));
  for (const node of nodes) await makeChain(node);
  for (const node of nodes) for (const rule of all) await iptables(node, "-A", CHAIN, ...rule);
  return async () => {
    for (const node of nodes) for (const rule of all) await iptables(node, "-D", CHAIN, ...rule);
  };
}

async function makeChain(node: string): Promise<void> {
  await iptables(node, "-N", CHAIN).catch(() => {});
  for (const from of ["FORWARD", "INPUT"]) {
    await iptables(node, "-C", from, "-j", CHAIN).catch(() => iptables(node, "-I", from, "1", "-j", CHAIN));
  }
}
