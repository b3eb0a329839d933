import { setTimeout as pause } from "node:timers/promises";
import { kubernetesCluster } from "../../harness/kubernetes/cluster/chosen.ts";
import { signalPod } from "../support/signals.ts";
import { until } from "../../harness/kubernetes/until.ts";
import type { Fault } from "./fault.ts";

const API_SERVER_DOWN_MS = 10_000;

export const PART_FAULTS: readonly Fault[] = [
  {
    name: "kill the API server, then the leader's process",
    boundMs: 90_000,
    maxGapMs: 15_000,
    async inject({ cluster, heals }) {
      const leader = await cluster.leader();
      const restarts = (): number => cluster.pod(leader).status?.containerStatuses?.[0]?.restartCount ?? 0;
      const before = restarts();
      heals(async () => {
        await kubernetesCluster.start("apiserver");
        await until("the API server answers", 60_000, async () =>
          (await cluster.kubectl("get", "--raw", "/readyz")) === "ok" ? null : "it does not",
        );
        await cluster.view.until(`${leader} was started again`, 60_000, () =>
          restarts() > before ? null : "it was not",
        );
      });
      await kubernetesCluster.stop("apiserver");
      // The kubelet restarts the container without the API server.
      await signalPod(cluster.pod(leader), "KILL");
      await pause(API_SERVER_DOWN_MS);
    },
  },
  {
    name: "stop the kubelet until its node is not ready",
    boundMs: 120_000,
    maxGapMs: 5_000,
    async inject({ cluster, load, heals }) {
      const kubeletOf = cluster.pods[0]?.spec?.nodeName ?? "";
      const host = `node/${kubeletOf}`;
      heals(async () => {
        await kubernetesCluster.start({ kubeletOf });
        await cluster.kubectl("wait", host, "--for=condition=Ready", "--timeout=90s");
      });
      await kubernetesCluster.stop({ kubeletOf });
      await cluster.kubectl("wait", host, "--for=condition=Ready=Unknown", "--timeout=120s");
      await load.acknowledged(20, 10_000);
    },
  },
];
