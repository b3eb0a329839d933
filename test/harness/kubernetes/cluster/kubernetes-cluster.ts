/** Something that only some clusters can do. */
export type Ability =
  /** This machine reaches the addresses of pods and Services, and pods reach it at the address of their node. */
  | "pod addresses"
  /** The network ignores NetworkPolicies, so only the tests drop packets. */
  | "open network"
  /** As on minikube, the class `by-name` keeps the files of a deleted claim, and only root can write to `root-only`. */
  | "minikube's volumes"
  /** The storage class `sized` gives file systems of exactly the requested size, and mounts them on this machine. */
  | "sized volumes";

/** A component of Kubernetes: the API server, or the kubelet of a node. */
export type Component = "apiserver" | { readonly kubeletOf: string };

/** Everything that the tests need from a Kubernetes cluster besides its API. */
export interface KubernetesCluster {
  /** The reason for each ability that this cluster lacks. A test that needs one is skipped with that reason. */
  readonly lacks: Readonly<Partial<Record<Ability, string>>>;
  /** Starts three nodes in three zones, unless the cluster runs. Resolves with the path of its kubeconfig. */
  up(): Promise<string>;
  /** Builds the Dockerfile of a directory, and loads the image into every node. Calls must not overlap. */
  buildImage(image: string, directory: string): Promise<void>;
  /** Loads an OCI or Docker archive into every node. The images keep the names that they have in it. */
  loadArchive(file: string): Promise<void>;
  /** Runs a command as root on a node, among the pods' processes, packets and files. Resolves with its output. */
  onNode(node: string, program: string, ...args: readonly string[]): Promise<string>;
  /** Stops a component until `start` is called. */
  stop(component: Component): Promise<void>;
  start(component: Component): Promise<void>;
  /** Cuts the power of a node. The first node by name must stay up, because it may run the control plane. */
  stopNode(node: string): Promise<void>;
  /** Boots a stopped node. It registers again if its Node was deleted. */
  bootNode(node: string): Promise<void>;
}

/** Options for a command that may have to download or build a lot. */
export const SLOW = { timeoutMs: 900_000 };
