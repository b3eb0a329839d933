import { type DispatcherOptions, KubeConfig } from "@kubernetes/client-node";
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { delimiter, dirname } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { decodeText } from "../../base/input/text-file.ts";

const NAMESPACE_FILE = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";

export interface Connection {
  readonly config: KubeConfig;
  /** The namespace of this pod, or of the current kubeconfig context. */
  readonly namespace: string;
}

const ANY_ANCHOR = { allowPartialTrustChain: true };

/** A KubeConfig that, like kubectl, trusts the cluster's CA even if it is an intermediate CA. */
class AnchoredKubeConfig extends KubeConfig {
  /** The library itself reads only UTF-8, and PowerShell writes UTF-16. */
  override loadFromFile(path: string): void {
    this.loadFromString(decodeText(readFileSync(path), path));
    this.makePathsAbsolute(dirname(path));
  }

  override createDispatcherOptions(...given: Parameters<KubeConfig["createDispatcherOptions"]>): DispatcherOptions {
    const options = super.createDispatcherOptions(...given);
    // Always give the Kubernetes library an HTTP agent, because the global one can go through a proxy.
    if (options.type === "none") return { type: "agent", connect: { ...ANY_ANCHOR } };
    Object.assign(options.type === "agent" ? options.connect : options.requestTls, ANY_ANCHOR);
    return options;
  }

  /** Trusts an intermediate CA for port forwarding too, which does not use `createDispatcherOptions`. */
  override applyToHTTPSOptions(options: Parameters<KubeConfig["applyToHTTPSOptions"]>[0]): Promise<void> {
    return super.applyToHTTPSOptions(Object.assign(options, ANY_ANCHOR));
  }
}

/**
 * Locates the API server, using the service account inside a pod, and otherwise `KUBECONFIG` or the kubeconfig file in
 * the home directory. Throws `SYNOD_ERR_BAD_REQUEST` if none of these can be read, or if it lacks `context`.
 */
export async function connectionFromEnvironment(context?: string): Promise<Connection> {
  const config = new AnchoredKubeConfig();
  const inPod = process.env["KUBERNETES_SERVICE_HOST"] !== undefined && process.env["KUBECONFIG"] === undefined;
  const listed = (process.env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  try {
    if (inPod) config.loadFromCluster();
    else if (listed.length === 0) config.loadFromDefault();
    for (const path of listed) {
      const part = new AnchoredKubeConfig();
      part.loadFromFile(path);
      config.mergeConfig(part);
    }
  } catch (error) {
    // The further lines of a YAML error quote the file, which can hold tokens.
    const [cause] = (error as Error).message.split("\n", 1);
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read the kubeconfig: ${cause}`);
  }
  // Detect a missing kubeconfig by the placeholder context that the Kubernetes library makes up in that case.
  if (config.getCurrentContext() === "loaded-context" && config.getCurrentCluster()?.server === "http://localhost:8080")
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      "There is no kubeconfig in ~/.kube/config, and KUBECONFIG is not set.",
    );
  if (context !== undefined) {
    if (config.getContextObject(context) === null)
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", `The kubeconfig has no context ${context}.`);
    config.setCurrentContext(context);
  }
  if (config.getCurrentCluster() === null)
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      "The kubeconfig has no current context. See `kubectl config get-contexts`.",
    );
  const ofContext = config.getContextObject(config.getCurrentContext())?.namespace;
  const namespace = inPod ? (await readFile(NAMESPACE_FILE, "utf8")).trim() : (ofContext ?? "default");
  return { config, namespace };
}
