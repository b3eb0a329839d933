import { Command, InvalidArgumentError, Option } from "commander";
import { type RunningNode, runNodeProcess } from "../server/process/run.ts";
import { logLevelOption } from "./shared-options.ts";
import { parseAddress, parseKubernetesName } from "./value-parsers.ts";
import type { StartOptions } from "../controller/start.ts";

/**
 * How long a graceful shutdown may take: the step in progress, a renewal of the Lease and its release, at 5 s a
 * request. Kubernetes kills the pod after 30 s.
 */
const STOP_MS = 25_000;

export function controllerCommand(): Command {
  return new Command("controller")
    .description("run the Kubernetes operator, which manages PaxosClusters")
    .addOption(
      new Option("-n, --namespace <name>", "manage the clusters of this namespace (default: the controller's own)")
        .argParser(parseKubernetesName)
        .conflicts("allNamespaces"),
    )
    .option("--all-namespaces", "manage the clusters of all namespaces")
    .option("--listen <host:port>", "address for health checks and metrics", parseAddress, "[::]:7480")
    .option(
      "--lease-name <name>",
      "Lease that elects the one active controller",
      parseKubernetesName,
      "synod-controller",
    )
    .option("--lease-namespace <name>", "namespace of the Lease (default: the controller's own)", parseKubernetesName)
    .option(
      "--allow <privileges>",
      "comma-separated privileges that every PaxosCluster may use, such as extraVolumes.hostPath",
      (text) => text.split(",").map(parsePrivilege),
    )
    .option(
      "--metrics-namespace <names>",
      "comma-separated namespaces whose Prometheus may connect to the members",
      (text) => text.split(",").map(parseKubernetesName),
    )
    .option("--identity <name>", "unique name of this process in the Lease (default: host name and a random suffix)")
    .addOption(logLevelOption())
    .action(run);
}

function parsePrivilege(text: string): string {
  if (/^(connectConfigMaps|[a-zA-Z]+\.[a-zA-Z]+)$/.test(text)) return text;
  throw new InvalidArgumentError("Give names such as extraVolumes.hostPath, separated by commas.");
}

async function run(flags: StartOptions): Promise<void> {
  const { startController } = await import("../controller/start.ts");
  const start = async (): Promise<RunningNode> => {
    const controller = await startController(flags);
    return { url: controller.url, stop: () => controller.stop(), stopTimeoutMs: () => STOP_MS };
  };
  await runNodeProcess(start, {
    name: flags.identity ?? "controller",
    stopWithParent: false,
  });
}
