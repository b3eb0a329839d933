import type { V1ConfigMap } from "@kubernetes/client-node";
import { setDefaultCredentials } from "../security/credentials/credentials.ts";
import { KubeClient } from "../controller/kube/client.ts";
import { connectionFromEnvironment } from "../controller/kube/kube-config.ts";
import { audienceOf } from "../controller/resource/access.ts";
import { clientHost, namesOf } from "../controller/resource/names.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { PodNodes } from "./pod-nodes.ts";

/** The lifetime of the ServiceAccount token: the shortest that Kubernetes allows. */
const TOKEN_SECONDS = 600;
const RENEW_AFTER_MS = (TOKEN_SECONDS * 1_000) / 2;

/**
 * Opens tunnels to the members, and makes all requests from this process use the cluster's CA and a token. Throws
 * `SYNOD_ERR_KUBERNETES` if the user of the kubeconfig lacks the necessary permissions, and `SYNOD_ERR_UNREACHABLE` if
 * there is no such cluster yet.
 */
export async function connectToPods(flags: KubernetesFlags): Promise<PodNodes> {
  const { config, namespace: current } = await connectionFromEnvironment(flags.context);
  const { kubernetes: name, namespace = current, serviceAccount = "default" } = flags;
  const client = new KubeClient(config);
  const connect = await client.get<V1ConfigMap>({ kind: "ConfigMap", namespace, name: namesOf(name).connectConfigMap });
  const ca = connect?.data?.["ca.crt"];
  if (ca === undefined)
    throw new SynodError(
      "SYNOD_ERR_UNREACHABLE",
      `The controller has published no CA for a cluster ${name} in the namespace ${namespace}. See \`kubectl describe synod\`.`,
    );
  // Compute the token's audience here. If it came from the connect ConfigMap, an attacker who edits that could get a
  // token that the API server accepts.
  const audience = audienceOf(name, namespace);
  const [account = "", home = namespace] = serviceAccount.split("/").reverse();
  const token = await renewing(() => client.token({ namespace: home, name: account }, audience, TOKEN_SECONDS));
  setDefaultCredentials({ ca, token, servername: clientHost({ metadata: { name, namespace } }) });
  const nodes = new PodNodes(config, namespace, name);
  await nodes.open();
  return nodes;
}

/** The value for --endpoint. Throws `SYNOD_ERR_UNREACHABLE` if no member is running. */
export function endpointsOf(nodes: PodNodes): string {
  const urls = nodes.reachable().map(({ url }) => url);
  if (urls.length === 0)
    throw new SynodError("SYNOD_ERR_UNREACHABLE", "No pod of the cluster is running. See `kubectl describe synod`.");
  return urls.join(",");
}

/**
 * Returns a function that caches a token and renews it when it gets old. Requests the first token at once, so that a
 * missing permission gets a clear error.
 */
async function renewing(request: () => Promise<string>): Promise<() => Promise<string>> {
  const fresh = async () => ({ atMs: Date.now(), token: await request() });
  let latest = await fresh();
  return async () => {
    if (Date.now() - latest.atMs >= RENEW_AFTER_MS) latest = await fresh();
    return latest.token;
  };
}

export interface KubernetesFlags {
  /** The name of a PaxosCluster. */
  readonly kubernetes: string;
  readonly namespace?: string;
  readonly context?: string;
  readonly serviceAccount?: string;
}
