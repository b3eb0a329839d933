import type { FastifyRequest } from "fastify";
import { type MemberId, isMemberId } from "../paxos/ids.ts";
import { type Body, readBody } from "./json-body.ts";
import { badRequest, QueryParameters, readAddress, refuseParameters } from "./request-fields.ts";
import type { Route } from "./routes.ts";
import type { ChangePlan, Service } from "./service.ts";

const MAX_BODY_BYTES = 4 * 1024;

/**
 * The routes that list and change the members. The response is sent once the change is done (rule 16a, change done).
 */
export function membershipRoutes({ membership }: Service): readonly Route[] {
  return [
    {
      method: "GET",
      path: "/v1/members",
      access: "client",
      head: true,
      handler: (request) => {
        refuseParameters(request.raw.url);
        return membership.members();
      },
    },
    {
      method: "POST",
      path: "/v1/members",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: (request) => {
        const body = readBody(request.body, ["address", "id", "configuration", "force"]);
        return membership.add(readNewcomer(body), readPlan(body));
      },
    },
    {
      method: "POST",
      path: "/v1/members/:id/promote",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: (request) => {
        const body = readBody(request.body, ["replaces", "configuration", "force"]);
        return membership.promote(readId(request), { ...readPlan(body), ...readReplaced(body) });
      },
    },
    {
      method: "DELETE",
      path: "/v1/members/:id",
      access: "clusterKey",
      handler: (request) => membership.remove(readId(request), readPlanOfDelete(request)),
    },
    {
      method: "POST",
      path: "/v1/members/:id/transfer-leadership",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: (request) => {
        readBody(request.body, []);
        return membership.transferLeadership(readId(request));
      },
    },
  ];
}

/** The id or name of a member, from the path. */
function readId({ params }: FastifyRequest): string {
  const { id } = params as { readonly id: string };
  if (id === "") throw badRequest("The path must contain a member's id or name.");
  return id;
}

function readPlan({ configuration, force = false }: Body): ChangePlan {
  if (typeof force !== "boolean") throw badRequest("force must be true or false.");
  if (configuration === undefined) return { force };
  if (typeof configuration !== "number" || !Number.isSafeInteger(configuration) || configuration < 0) {
    throw badRequest("configuration must be the number from the response to GET /v1/members.");
  }
  return { force, plannedFrom: configuration };
}

function readReplaced({ replaces }: Body): { readonly replaces?: string } {
  if (replaces === undefined) return {};
  if (typeof replaces !== "string") throw badRequest("replaces must be a member's id or name.");
  return { replaces };
}

/** DELETE takes its conditions as query parameters. A body is refused, as a condition in it would be ignored. */
function readPlanOfDelete({ raw, body }: FastifyRequest): ChangePlan {
  const query = new QueryParameters(raw.url ?? "", ["configuration", "force"]);
  const plannedFrom = query.integer("configuration");
  const force = query.text("force");
  if (force !== undefined && force !== "true" && force !== "false") throw badRequest("force must be true or false.");
  if (body !== undefined && body !== null)
    throw badRequest("DELETE takes no body. Pass configuration and force as query parameters.");
  return { force: force === "true", ...(plannedFrom === undefined ? {} : { plannedFrom }) };
}

function readNewcomer({ address: given, id }: Body): { address: string; id?: MemberId } {
  const address = readAddress(given, "address");
  if (id === undefined) return { address };
  if (typeof id !== "string" || !isMemberId(id)) throw badRequest("id must be 32 lowercase hex digits.");
  return { address, id };
}
