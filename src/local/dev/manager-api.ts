import type { FastifyInstance } from "fastify";
import { SynodError } from "../../base/errors/synod-error.ts";
import { shellLine } from "../../console/commands.ts";
import { programAnywhere } from "./program-anywhere.ts";
import { serveLive } from "./live-server.ts";
import type { LocalCluster } from "../local-cluster.ts";
import type { LocalNode } from "../local-node.ts";
import { ACTIONS_BY_STATE, isNodeAction, NODE_ACTIONS } from "./manager-client.ts";

/** How long `GET /leader` waits: enough for several elections on this machine. */
const LEADER_MS = 10_000;

/**
 * Serves the manager's HTTP API on a free loopback port. Resolves with a function that closes it.
 *
 * - `GET /nodes` lists the nodes. `GET /leader` waits for a leader, and names it.
 * - `POST /nodes` starts a new node and adds it to the cluster; `POST /nodes/{name}/join` completes an interrupted add.
 * - `DELETE /nodes/{name}` removes a node.
 * - `POST /nodes/{name}/{action}` stops, kills, pauses, resumes or starts a node's process.
 *
 * The response is sent once the action completes. Every request needs the token from the link in cluster.json. `GET /`
 * serves the `LivePage`.
 */
export async function serveManager(cluster: LocalCluster): Promise<() => Promise<void>> {
  const server = await serveLive(cluster, {
    isPlayground: true,
    cluster: "local cluster",
    command: () => commandFor(cluster),
    actionsOf: ({ state }) => ACTIONS_BY_STATE[state],
    addRoutes: (app) => addRoutes(app, cluster),
  });
  cluster.setManagerLink(server.link, server.consoleLink);
  return () => server.close();
}

/**
 * The start of the CLI commands that the console shows. It names all nodes' endpoints, because the user's shell may be
 * in another directory, or have the endpoint of another cluster.
 */
function commandFor(cluster: LocalCluster): string {
  const endpoints = cluster.list().map(({ url }) => url);
  const credentials = cluster.credentials === undefined ? "" : `SYNOD_CREDENTIALS=${shellLine([cluster.credentials])} `;
  return `${credentials}${programAnywhere()} ${shellLine(["--endpoint", endpoints.join()])}`;
}

function addRoutes(app: FastifyInstance, cluster: LocalCluster): void {
  app.get("/nodes", async () => ({ nodes: cluster.list() }));
  app.get("/leader", () => cluster.waitForLeader(LEADER_MS));
  app.post("/nodes", () => cluster.add());
  app.post<{ Params: { name: string } }>("/nodes/:name/join", ({ params }) => cluster.join(params.name));
  app.delete<{ Params: { name: string }; Querystring: { force?: string } }>(
    "/nodes/:name",
    async ({ params, query }) => ({ nodes: await cluster.remove(params.name, { force: query.force === "true" }) }),
  );
  app.post<{ Params: { name: string; action: string } }>(
    "/nodes/:name/:action",
    async (request): Promise<LocalNode> => {
      const { name, action } = request.params;
      if (!isNodeAction(action))
        throw new SynodError(
          "SYNOD_ERR_NO_ROUTE",
          `Unknown action "${action}". The actions are ${NODE_ACTIONS.join(", ")}.`,
        );
      return cluster[action](name);
    },
  );
}
