import { bootstrapBody, peersBody, resetBody } from "./bootstrap-body.ts";
import { jsonLine } from "../../net/json-line.ts";
import * as responses from "./openapi/member-responses.ts";
import { type Route, route } from "./routes.ts";
import { sendInSlice } from "./send-in-slice.ts";
import type { Service } from "../../api/service.ts";
import { noFields } from "./json-body.ts";

const MAX_BODY_BYTES = 64 * 1024;
const HEALTH = { "application/json": { schema: responses.health } };

/** The routes for this member itself: its status and its clients. */
export function statusRoutes(service: Service): readonly Route[] {
  return [
    route({
      id: "getStatus",
      summary: "Read this member's view of itself and the cluster",
      method: "GET",
      path: "/v1/status",
      access: "client",
      head: true,
      responds: responses.status,
      handler: () => service.status(),
    }),
    route({
      id: "getUsage",
      summary: "Count the requests of each client to this member",
      method: "GET",
      path: "/v1/usage",
      access: "client",
      responds: responses.usage,
      handler: (_input, { client }, reply) =>
        sendInSlice(reply, () => ({ member: service.identity().name, clients: client.load() })),
    }),
    route({
      id: "listWatches",
      summary: "List the open watches on this member",
      method: "GET",
      path: "/v1/watches",
      access: "client",
      responds: responses.watches,
      handler: (_input, { client }, reply) =>
        sendInSlice(reply, () => ({ member: service.identity().name, ...client.openWatches() })),
    }),
    route({
      id: "getPermissions",
      summary: "Read which keys the client may use",
      method: "GET",
      path: "/v1/permissions",
      access: "client",
      responds: responses.permissions,
      handler: (_input, request) => request.client.ownPermissions(),
    }),
  ];
}

/** The routes with which a member joins a cluster, and starts over. */
export function bootstrapRoutes(service: Service): readonly Route[] {
  return [
    route({
      id: "getIdentity",
      summary: "Read the name and the ids of this member",
      method: "GET",
      path: "/v1/bootstrap",
      internal: true,
      access: "client",
      responds: responses.identity,
      handler: () => service.identity(),
    }),
    route({
      id: "bootstrap",
      summary: "Give a new member its bootstrap record",
      method: "POST",
      path: "/v1/bootstrap",
      internal: true,
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      body: bootstrapBody,
      responds: responses.identity,
      handler: async ({ body }) => {
        await service.bootstrap(body.bootstrap, body.memberId);
        return service.identity();
      },
    }),
    route({
      id: "probePeers",
      summary: "Tell this member where its peers are",
      method: "POST",
      path: "/v1/peers",
      internal: true,
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      body: peersBody,
      responds: responses.probedPeers,
      handler: async ({ body }) => ({ unreachable: await service.probePeers(body.peers) }),
    }),
    route({
      id: "reset",
      summary: "Make a member that cannot vote delete its data and exit",
      method: "POST",
      path: "/v1/reset",
      internal: true,
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      body: resetBody,
      responds: responses.reset,
      handler: async ({ body }) => {
        const { name, id } = service.identity();
        await service.reset(body.memberId, body);
        return { name, reset: id };
      },
    }),
    route({
      id: "clearForks",
      summary: "Clear the alarms about forks",
      method: "POST",
      path: "/v1/forks/clear",
      internal: true,
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      body: noFields,
      bodyIsOptional: true,
      responds: responses.clearedForks,
      handler: async () => ({ cleared: await service.clearForks() }),
    }),
  ];
}

/** The routes that Kubernetes and Prometheus call. */
export function probeRoutes(service: Service): readonly Route[] {
  return [
    route({
      id: "getLiveness",
      summary: "Check that the process answers",
      method: "GET",
      path: "/healthz",
      access: "public",
      probe: true,
      head: true,
      responds: responses.liveness,
      handler: (_input, _request, reply) => {
        // Always pass the liveness probe, because a restart would bring back neither a quorum nor a disk.
        void reply.send({ live: true, reason: service.health().reason });
      },
    }),
    route({
      id: "getReadiness",
      summary: "Check that this member can serve requests",
      method: "GET",
      path: "/readyz",
      access: "public",
      probe: true,
      head: true,
      responds: {
        200: { description: "It is ready.", content: HEALTH },
        503: { description: "It is not ready.", content: HEALTH },
      },
      handler: (_input, _request, reply) => {
        const health = service.health();
        void reply
          .code(health.ready ? 200 : 503)
          .type("application/json; charset=utf-8")
          .send(jsonLine(health));
      },
    }),
    route({
      id: "getMetrics",
      summary: "Read the metrics",
      method: "GET",
      path: "/metrics",
      access: "public",
      probe: true,
      head: true,
      responds: { 200: { description: "The text format of Prometheus.", content: { "text/plain": {} } } },
      handler: async (_input, _request, reply) => {
        const { contentType, text } = await service.metrics();
        void reply.type(contentType);
        return text;
      },
    }),
  ];
}
