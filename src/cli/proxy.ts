import http from "node:http";

const PROXY_VARIABLES = ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY"];

/**
 * Makes this process connect to members directly, even if the environment names a proxy and tells Node.js to use it
 * (NODE_USE_ENV_PROXY). A corporate proxy can reach neither this machine nor the network of the cluster. The
 * environment is left unchanged for commands that synod runs.
 */
export function avoidProxy(): void {
  const proxy = PROXY_VARIABLES.map((name) => process.env[name]).find((value) => value !== undefined && value !== "");
  if (proxy === undefined) return;
  http.setGlobalProxyFromEnv({ http_proxy: proxy, no_proxy: "*" });
}
