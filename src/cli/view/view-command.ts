import { Command } from "commander";

interface Flags {
  readonly kubernetes: string;
  readonly namespace?: string;
}

/** Shows a cluster on Kubernetes in a browser of this machine. */
export function viewCommand(): Command {
  return new Command("view")
    .description("watch a cluster on Kubernetes in a browser, with the rights of your kubeconfig")
    .requiredOption("--kubernetes <name>", "name of the PaxosCluster")
    .option("--namespace <name>", "namespace of the cluster (default: the current namespace)")
    .action(view);
}

async function view({ kubernetes, namespace }: Flags): Promise<void> {
  const { connectionFromEnvironment } = await import("../../controller/kube/kube-config.ts");
  const { serveLive } = await import("../../dev-cluster/live-server.ts");
  const { POD_ACTIONS, PodNodes } = await import("./pod-nodes.ts");
  const connection = await connectionFromEnvironment();
  const nodes = new PodNodes(connection.config, namespace ?? connection.namespace, kubernetes);
  await nodes.open();
  const server = await serveLive(nodes, {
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
  process.stdout.write(`${server.link}\nPress Ctrl-C to quit. The cluster keeps running.\n`);
  await new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => resolve());
  });
  await server.close();
  nodes.close();
}
