// The commands of the Helm chart's jobs.
import { Command, InvalidArgumentError } from "commander";
import { toMs } from "../base/time/clock.ts";
import type { Job } from "../controller/chart-jobs/poll.ts";
import { parseKubernetesName, parseSeconds } from "./value-parsers.ts";

interface Flags {
  readonly timeout: number;
  readonly namespace?: string;
  readonly spec?: string;
  readonly demo?: string;
}

export function upgradeCrdCommand(): Command {
  return new Command("upgrade-crd")
    .description("replace the installed CRD of the PaxosCluster, unless it is newer")
    .argument("<file>", "JSON file with the CRD")
    .option("--timeout <duration>", "how long to retry", parseSeconds, 20)
    .action(async (file: string, flags: Flags) => {
      const { readCrd, upgradeCrd } = await import("../controller/chart-jobs/upgrade-crd.ts");
      const crd = await readCrd(file);
      await upgradeCrd((await connect(flags)).job, crd);
    });
}

export function awaitClusterCommand(): Command {
  return new Command("await-cluster")
    .description("wait until a PaxosCluster has rolled out its spec, unless it is stopped or paused")
    .argument("<name>", "name of the PaxosCluster", parseKubernetesName)
    .option("-n, --namespace <name>", "namespace of the cluster (default: the current namespace)", parseKubernetesName)
    .option("--timeout <duration>", "how long to wait", parseSeconds, 300)
    .option("--demo <release>", "for the Helm chart: also wait for the demo of this release", parseKubernetesName)
    .option(
      "--spec <json>",
      "for the Helm chart: first apply the parts of this spec that Helm 3 has missed",
      requireJson,
    )
    .action(async (name: string, flags: Flags) => {
      const { awaitCluster } = await import("../controller/chart-jobs/await-cluster.ts");
      const { job, namespace } = await connect(flags);
      await awaitCluster(job, namespace, name, flags);
    });
}

function requireJson(text: string): string {
  try {
    JSON.parse(text);
    return text;
  } catch {
    throw new InvalidArgumentError("It must be JSON.");
  }
}

async function connect({ namespace, timeout }: Flags): Promise<{ job: Job; namespace: string }> {
  const { KubeClient } = await import("../controller/kube/client.ts");
  const { systemClock } = await import("../base/system/system-clock.ts");
  const { connectionFromEnvironment } = await import("../controller/kube/kube-config.ts");
  const { config, namespace: own } = await connectionFromEnvironment();
  const log = (line: string): void => void process.stdout.write(`${line}\n`);
  return {
    job: { client: new KubeClient(config), clock: systemClock, timeoutMs: toMs(timeout), log },
    namespace: namespace ?? own,
  };
}
