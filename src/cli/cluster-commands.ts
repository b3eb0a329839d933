import { Command } from "commander";
import { parseKubernetesName, parseMs } from "./values.ts";

interface JobFlags {
  readonly namespace?: string;
  readonly timeout: number;
}

/** The Helm chart's jobs run this: Helm cannot apply a resource whose kind is introduced by the same release. */
export function applyClusterCommand(): Command {
  return job("apply-cluster")
    .description("apply a PaxosCluster as soon as its CRD is installed")
    .requiredOption(
      "--file <file>",
      "YAML or JSON file with one PaxosCluster; fields that it leaves out keep their value",
    )
    .option("--take-over", "apply it even if the cluster belongs to another Helm release")
    .option("--wait", "wait until the cluster is ready")
    .action(apply);
}

export function deleteClusterCommand(): Command {
  return job("delete-cluster")
    .description("delete a PaxosCluster and wait until it is gone; its volumes stay, unless its spec says otherwise")
    .argument("<name>", "name of the PaxosCluster", parseKubernetesName)
    .option("--release <name>", "delete it only if it belongs to this Helm release", parseKubernetesName)
    .option(
      "--job <name>",
      "delete it only if Helm created this Job, and not kubectl from rendered manifests",
      parseKubernetesName,
    )
    .action(remove);
}

function job(name: string): Command {
  return new Command(name)
    .option("--namespace <name>", "namespace of the cluster (default: the current namespace)", parseKubernetesName)
    .option("--timeout <ms>", "how long to wait for each step", parseMs, 120_000);
}

async function apply({
  file,
  wait,
  takeOver,
  ...flags
}: JobFlags & { readonly file: string; readonly wait?: true; readonly takeOver?: true }): Promise<void> {
  const { applyCluster, awaitReady, readCluster } = await import("../controller/cluster-job.ts");
  const { options, namespace } = await connect(flags);
  const cluster = await applyCluster(options, await readCluster(file, namespace), { takeOver: takeOver === true });
  const name = `${cluster.metadata.namespace}/${cluster.metadata.name}`;
  process.stdout.write(`${name} applied\n`);
  if (wait !== true) return;
  await awaitReady(options, cluster);
  process.stdout.write(`${name} is ready\n`);
}

async function remove(
  name: string,
  { release, job, ...flags }: JobFlags & { readonly release?: string; readonly job?: string },
): Promise<void> {
  const { deleteCluster } = await import("../controller/cluster-job.ts");
  const { options, namespace } = await connect(flags);
  const outcome = await deleteCluster(options, { namespace, name }, { release, job });
  const said = {
    gone: "deleted",
    foreign: `not deleted: it does not belong to the release ${release}`,
    notUninstalled: `not deleted: Helm did not start this job. To delete the cluster, run "kubectl delete synod ${name}"`,
  };
  process.stdout.write(`${namespace}/${name} ${said[outcome]}\n`);
}

async function connect({ namespace, timeout }: JobFlags) {
  const { KubeClient } = await import("../controller/kube/client.ts");
  const { systemClock } = await import("../base/system/system-clock.ts");
  const { connectionFromEnvironment } = await import("../controller/kube/kube-config.ts");
  const { config, namespace: own } = await connectionFromEnvironment();
  return {
    options: { client: new KubeClient(config), clock: systemClock, timeoutMs: timeout },
    namespace: namespace ?? own,
  };
}
