import http from "node:http";

/**
 * Under NODE_USE_ENV_PROXY, Node's own agent uses the proxy of the environment. A corporate proxy can reach neither
 * this machine nor the network of the cluster. The environment is left unchanged for commands that synod runs.
 */
export function avoidProxy(): void {
  http.globalAgent = new http.Agent();
}
