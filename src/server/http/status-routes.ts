import { ERRORS } from "../../base/errors/table.ts";
import { readBootstrapBody, readPeersBody, readResetBody } from "./bootstrap-body.ts";
import type { Route } from "./routes.ts";
import type { Service } from "../../api/service.ts";

const MAX_BODY_BYTES = 64 * 1024;

/** The routes for this member itself: its status, its identity, its bootstrap and its reset. */
export function statusRoutes(service: Service): readonly Route[] {
  return [
    {
      method: "GET",
      path: "/v1/status",
      access: "client",
      head: true,
      handler: () => service.status(),
    },
    {
      method: "GET",
      path: "/v1/usage",
      access: "client",
      handler: (request) => ({ member: service.identity().name, clients: request.caller.load() }),
    },
    {
      method: "GET",
      path: "/v1/errors",
      access: "client",
      handler: () => ({ errors: Object.entries(ERRORS).map(([code, kind]) => ({ code, ...kind })) }),
    },
    {
      method: "GET",
      path: "/v1/bootstrap",
      access: "client",
      handler: () => service.identity(),
    },
    {
      method: "POST",
      path: "/v1/bootstrap",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: async (request) => {
        const { bootstrap, memberId } = readBootstrapBody(request.body);
        await service.bootstrap(bootstrap, memberId);
        return service.identity();
      },
    },
    {
      method: "POST",
      path: "/v1/peers",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: async (request) => ({ unreachable: await service.probePeers(readPeersBody(request.body)) }),
    },
    {
      method: "POST",
      path: "/v1/reset",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: async (request) => {
        const { name, id } = service.identity();
        await service.reset(readResetBody(request.body));
        return { name, reset: id };
      },
    },
  ];
}

/** The routes that Kubernetes and Prometheus call. */
export function probeRoutes(service: Service): readonly Route[] {
  return [
    {
      method: "GET",
      path: "/healthz",
      access: "public",
      probe: true,
      head: true,
      handler: (_request, reply) => {
        // A process that answers is live. A restart would bring back neither a quorum nor a disk.
        void reply.send({ live: true, reason: service.health().reason });
      },
    },
    {
      method: "GET",
      path: "/readyz",
      access: "public",
      probe: true,
      head: true,
      handler: (_request, reply) => {
        const health = service.health();
        void reply.code(health.ready ? 200 : 503).send(health);
      },
    },
    {
      method: "GET",
      path: "/metrics",
      access: "public",
      probe: true,
      head: true,
      handler: async (_request, reply) => {
        const { contentType, text } = await service.metrics();
        void reply.type(contentType);
        return text;
      },
    },
  ];
}
