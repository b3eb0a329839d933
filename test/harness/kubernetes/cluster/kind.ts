import { homedir } from "node:os";
import { join } from "node:path";
import { KIND_NODE_IMAGE } from "../../../../tools/install/table.ts";
import { ZONE_LABEL } from "../../../../src/controller/resource/names.ts";
import { kubectl } from "../kubectl.ts";
import { run } from "../run-command.ts";
import { SLOW, type KubernetesCluster } from "./kubernetes-cluster.ts";

const NAME = "synod-e2e";
const CONTROL_PLANE = `${NAME}-control-plane`;
/** A file of its own, so that the user's current context stays as it is. */
const KUBECONFIG = join(homedir(), ".kube", NAME);
/** The kubelet runs the API server for as long as this file exists. */
const MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const HIDDEN_MANIFEST = "/etc/kubernetes/kube-apiserver.yaml";

const kind = (args: readonly string[], input = ""): Promise<string> =>
  run("kind", [...args, "--name", NAME], { ...SLOW, input });

/** Each node is a container with the node's name. */
const onNode: KubernetesCluster["onNode"] = (node, ...command) => run("docker", ["exec", node, ...command]);

/** A kind cluster of three nodes on Docker. This code follows kind's source, and has never run. */
export const kindCluster: KubernetesCluster = {
  lacks: {
    "pod addresses": "kind has no route between this machine and its pods",
    "open network": "kind enforces NetworkPolicies itself",
    "minikube's volumes": "kind has only one storage class",
    "sized volumes": "kind's volumes are directories without a size",
  },
  async up() {
    const clusters = await run("kind", ["get", "clusters"]);
    if (clusters.split("\n").includes(NAME)) await kind(["export", "kubeconfig", "--kubeconfig", KUBECONFIG]);
    else await create();
    return KUBECONFIG;
  },
  async buildImage(image, directory) {
    await run("docker", ["build", "--tag", image, directory], SLOW);
    await kind(["load", "docker-image", image]);
  },
  loadArchive: async (file) => void (await kind(["load", "image-archive", file])),
  onNode,
  async stop(component) {
    if (component !== "apiserver") await onNode(component.kubeletOf, "systemctl", "stop", "kubelet");
    else await onNode(CONTROL_PLANE, "sh", "-c", `pkill -KILL -x kube-apiserver && mv ${MANIFEST} ${HIDDEN_MANIFEST}`);
  },
  async start(component) {
    if (component !== "apiserver") await onNode(component.kubeletOf, "systemctl", "start", "kubelet");
    else await onNode(CONTROL_PLANE, "mv", HIDDEN_MANIFEST, MANIFEST);
  },
  stopNode: async (node) => void (await run("docker", ["kill", node])),
  bootNode: async (node) => void (await run("docker", ["start", node])),
};

async function create(): Promise<void> {
  const nodes = ["control-plane", "worker", "worker"].map((role, index) => ({
    role,
    labels: { [ZONE_LABEL]: `zone-${"abc"[index]}` },
  }));
  const config = JSON.stringify({ apiVersion: "kind.x-k8s.io/v1alpha4", kind: "Cluster", nodes });
  await kind(["create", "cluster", "--image", KIND_NODE_IMAGE, "--config", "-", "--kubeconfig", KUBECONFIG], config);
  const system = (args: readonly string[], input = ""): Promise<string> =>
    kubectl(["--kubeconfig", KUBECONFIG, "-n", "kube-system", ...args], { ...SLOW, input });
  // kind's own --wait does not wait for the workers.
  await system(["wait", "nodes", "--all", "--for=condition=Ready", "--timeout=300s"]);
  // Each of three members should get a node of its own.
  await system(["taint", "node", CONTROL_PLANE, "node-role.kubernetes.io/control-plane-"]);
  // A test replaces all pods in less than 30 s. With the default TTL, its clients would then know only stale addresses.
  const dns = await system(["get", "configmap/coredns", "-o", "json"]);
  await system(["replace", "-f", "-"], dns.replaceAll(/(ttl|cache) 30/g, "$1 5"));
  await system(["rollout", "restart", "deployment/coredns"]);
  await system(["rollout", "status", "deployment/coredns", "--timeout=300s"]);
}
