import { resolve } from "node:path";
import { DEFAULT_DEV_DIRECTORY as DIRECTORY } from "../base/defaults.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { pause } from "../base/time/clock.ts";
import type { LocalNode } from "../local/local-node.ts";
import { readClusterFile } from "../local/cluster-file.ts";
import { callManager } from "../local/dev/manager-client.ts";
import type { Target } from "./target.ts";

/** How long a member stays down. That is about what Kubernetes takes to replace a pod. */
const DOWN_MS = 1_500;

/** The cluster of `synod dev`. Throws `SYNOD_ERR_UNREACHABLE` if it does not run. */
export async function localTarget(): Promise<Target> {
  readClusterFile(DIRECTORY, "name a PaxosCluster with --kubernetes");
  let nodes: readonly LocalNode[] = [];
  const refresh = async (): Promise<readonly LocalNode[]> =>
    (nodes = (JSON.parse(await callManager(DIRECTORY, "GET", "/nodes")) as { nodes: LocalNode[] }).nodes);
  const runs = ({ state }: LocalNode): boolean => state === "running";
  await refresh();
  return {
    description: `the local cluster in ${resolve(DIRECTORY)}`,
    tunnelled: false,
    nameFault: (method, whom) => `${method} ${whom}`,
    nodes: () => nodes,
    boots: async () => new Map((await refresh()).filter(runs).map(({ name, pid }) => [name, String(pid)])),
    findings: async () => (await refresh()).flatMap((node) => (runs(node) ? [] : `${node.name} is ${node.state}.`)),
    async takeDown(member, method, hurry) {
      await callManager(DIRECTORY, "POST", `/nodes/${member}/${method}`);
      await pause(systemClock, DOWN_MS, hurry);
      await callManager(DIRECTORY, "POST", `/nodes/${member}/start`);
    },
    [Symbol.dispose]() {},
  };
}
