import { type Command, Option } from "commander";
import type { KubernetesFlags } from "../kubernetes/connect-to-pods.ts";
import { takesEndpoint } from "./early-endpoint.ts";
import type { EndpointFlags } from "./shared-options.ts";
import { parseKubernetesName } from "./value-parsers.ts";

export function kubeconfigOptions(): readonly Option[] {
  return [
    new Option("--context <name>", "context of the kubeconfig (default: the current context)"),
    new Option("-n, --namespace <name>", "namespace of that cluster (default: the current namespace)").argParser(
      parseKubernetesName,
    ),
  ];
}

/** Adds the options that go with --kubernetes. */
export function withKubernetesOptions(command: Command): Command {
  for (const option of kubeconfigOptions()) command.addOption(option);
  return command.option(
    "--service-account <name>",
    "use a token of this ServiceAccount; NAMESPACE/NAME for one in another namespace (default: default)",
    (text) =>
      text
        .split(/(?<=^[^/]*)\//)
        .map(parseKubernetesName)
        .join("/"),
  );
}

/** Adds --kubernetes as the alternative to --endpoint. */
export function withCluster(command: Command): Command {
  const description = "connect to this PaxosCluster; your kubeconfig requests the token";
  return withKubernetesOptions(command.option("--kubernetes <name>", description, parseKubernetesName));
}

/** Lets every command with --endpoint take --kubernetes instead, before or after the command's name. */
export function acceptKubernetes(program: Command, finished: AbortSignal | undefined): void {
  withCluster(program).hook("preAction", async (_program, command) => {
    const isTunneled = takesEndpoint(command);
    const { endpoint: _, ...early } = program.opts<Partial<KubernetesFlags> & EndpointFlags>();
    if (isTunneled) handDown(early, command);
    const { kubernetes, ...flags } = (isTunneled ? command : program).opts<Partial<KubernetesFlags>>();
    if (kubernetes === undefined) {
      if ((flags.namespace ?? flags.context ?? flags.serviceAccount) !== undefined)
        program.error("error: --namespace, --context and --service-account need --kubernetes");
      return;
    }
    if (!isTunneled && command.options.some(({ long }) => long === "--kubernetes"))
      return handDown({ kubernetes, ...flags }, command);
    if (!isTunneled) command.error(`error: '${command.name()}' does not work with --kubernetes`);
    if (["cli", "early"].includes(command.getOptionValueSource("endpoint") ?? ""))
      command.error("error: give either --kubernetes or --endpoint, not both");
    const { connectToPods, endpointsOf } = await import("../kubernetes/connect-to-pods.ts");
    const nodes = await connectToPods({ ...flags, kubernetes });
    finished?.addEventListener("abort", () => nodes.close());
    command.setOptionValueWithSource("endpoint", endpointsOf(nodes), "kubernetes");
  });
}

/** Passes the Kubernetes options from before the command's name to a command that declares them itself. */
function handDown(flags: Partial<KubernetesFlags>, command: Command): void {
  for (const [name, value] of Object.entries(flags)) {
    if (command.getOptionValue(name) !== undefined)
      command.error("error: give an option either before or after the command, not both");
    command.setOptionValue(name, value);
  }
}
