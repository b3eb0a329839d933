import { Command } from "commander";
import { shellLine } from "../console/commands.ts";
import { programAnywhere } from "../local/dev/program-anywhere.ts";
import type { KubernetesFlags } from "../kubernetes/connect-to-pods.ts";
import { withKubernetesOptions } from "./kubernetes-option.ts";
import { parseKubernetesName } from "./value-parsers.ts";

/** Shows a cluster running on Kubernetes in a local browser. */
export function viewCommand(): Command {
  const command = new Command("view")
    .description("watch a cluster on Kubernetes in a browser, with the permissions of your kubeconfig")
    .option("--kubernetes <name>", "name of the PaxosCluster", parseKubernetesName);
  return withKubernetesOptions(command).action(view);
}

async function view({ kubernetes, ...flags }: Partial<KubernetesFlags>, command: Command): Promise<void> {
  // Require --kubernetes by hand, because commander's check would miss it in `synod --kubernetes NAME view`.
  if (kubernetes === undefined) command.error("error: required option '--kubernetes <name>' not specified");
  const { connectToPods } = await import("../kubernetes/connect-to-pods.ts");
  const { serveLive } = await import("../local/dev/live-server.ts");
  const { POD_ACTIONS } = await import("../kubernetes/pod-nodes.ts");
  const nodes = await connectToPods({ ...flags, kubernetes });
  const account = flags.serviceAccount === undefined ? [] : ["--service-account", flags.serviceAccount];
  const target = ["--kubernetes", kubernetes, "--context", nodes.context, "-n", nodes.namespace, ...account];
  const server = await serveLive(nodes, {
    isPlayground: false,
    cluster: `${nodes.namespace}/${kubernetes} in ${nodes.context}`,
    command: () => `${programAnywhere()} ${shellLine(target)}`,
    actionsOf: ({ state }) => (state === "running" ? POD_ACTIONS : []),
    addRoutes: (app) => {
      app.get("/nodes", async () => ({ nodes: nodes.list() }));
      for (const action of POD_ACTIONS)
        app.post<{ Params: { name: string } }>(`/nodes/:name/${action}`, async ({ params }) => {
          await nodes.act(params.name, action);
          return {};
        });
    },
  });
  process.stdout.write(
    `Page:    ${server.link}\nConsole: ${server.consoleLink}\nPress Ctrl-C to quit. The cluster keeps running.\n`,
  );
  await new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => resolve());
  });
  await server.close();
  nodes.close();
}
