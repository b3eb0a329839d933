import { type Answer, run } from "./helm.ts";

/** Runs kubectl on the cluster of the current context. */
export function kubectl(args: readonly string[], input?: object | string): Answer {
  const text = input === undefined || typeof input === "string" ? (input ?? "") : JSON.stringify(input);
  return run("kubectl", ["--request-timeout=30s", ...args], text);
}

/** Whether tests may use the cluster of the current context. They replace its CRD, so the user must ask for it. */
export const HAS_CLUSTER =
  process.env["SYNOD_USE_KUBECTL_CONTEXT"] === "1" &&
  run("kubectl", ["--request-timeout=5s", "get", "--raw", "/readyz"]).ok;
