import { run } from "../run-command.ts";
import { type Component, SLOW, type KubernetesCluster } from "./kubernetes-cluster.ts";

/**
 * A cluster whose nodes are processes of this machine. The program `tool` runs it; docs/contributing/end-to-end.md
 * lists its commands.
 */
export function toolCluster(tool: string): KubernetesCluster {
  const call = async (...args: readonly string[]): Promise<void> => void (await run(tool, args, SLOW));
  return {
    lacks: {},
    async up() {
      await run(tool, ["up"], { ...SLOW, env: { CLUSTER_NODES: "3" } });
      const kubeconfig = /KUBECONFIG=(\S+)/.exec(await run(tool, ["env"]))?.[1];
      if (kubeconfig === undefined) throw new Error(`"${tool} env" prints no KUBECONFIG.`);
      return kubeconfig;
    },
    buildImage: (image, directory) => call("build", image, directory),
    loadArchive: (file) => call("load", file),
    onNode: (_node, program, ...args) => run(program, args),
    stop: (component) => call("stop", nameOf(component)),
    start: (component) => call("start", nameOf(component)),
    stopNode: (node) => call("node-stop", node),
    bootNode: (node) => call("node-start", node),
  };
}

function nameOf(component: Component): string {
  if (component === "apiserver") return component;
  return component.kubeletOf === "node-1" ? "kubelet" : component.kubeletOf.replace("node", "kubelet");
}
