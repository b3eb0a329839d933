import type { V1Pod } from "@kubernetes/client-node";
import { kubernetesCluster } from "../../harness/kubernetes/cluster/chosen.ts";

/** The path of a process's cgroup contains the id of its container. Any process may end while this runs. */
const SCRIPT = `for id in $(grep -lsF "$2" /proc/[0-9]*/cgroup | cut -d/ -f3); do kill -s "$1" "$id"; echo "$id"; done`;

/** Signals the processes of a pod's first container, without the API server. Resolves with false if there are none. */
export async function signalPod({ metadata, spec, status }: V1Pod, signal: "STOP" | "CONT" | "KILL"): Promise<boolean> {
  const container = /[0-9a-f]{64}$/.exec(status?.containerStatuses?.[0]?.containerID ?? "")?.[0];
  if (container === undefined) throw new Error(`${metadata?.name} has no container`);
  return (await kubernetesCluster.onNode(spec?.nodeName ?? "", "sh", "-c", SCRIPT, "sh", signal, container)) !== "";
}

/** Freezes pods. Resolves with a function that resumes those that the kubelet has not killed meanwhile. */
export async function freeze(...pods: readonly V1Pod[]): Promise<() => Promise<unknown>> {
  const found = await Promise.all(pods.map((pod) => signalPod(pod, "STOP")));
  if (found.includes(false)) throw new Error("there is no process to freeze");
  return () => Promise.all(pods.map((pod) => signalPod(pod, "CONT")));
}
