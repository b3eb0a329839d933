import type { FastifyRequest } from "fastify";
import { badRequest, boolean, integer, nonEmptyText, object } from "../../base/input/checks.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { readMemberId } from "./bootstrap-body.ts";
import { noFields, readBody } from "./json-body.ts";
import { readAddress } from "./request-fields.ts";
import type { Route } from "./routes.ts";
import type { ChangePlan, Service } from "../../api/service.ts";

const MAX_BODY_BYTES = 4 * 1024;

interface PlanFields {
  readonly configuration?: number | undefined;
  readonly force?: boolean;
}

const PLAN = { configuration: integer, force: boolean };
const addBody = object<PlanFields & { address: string; id?: MemberId }>(
  { address: readAddress, id: readMemberId, ...PLAN },
  ["address"],
);
const promoteBody = object<PlanFields & { replaces?: string }>({ replaces: nonEmptyText, ...PLAN });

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
      handler: () => membership.members(),
    },
    {
      method: "POST",
      path: "/v1/members",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: (request) => {
        const { address, id, ...plan } = readBody(request.body, addBody);
        return membership.add({ address, ...(id === undefined ? {} : { id }) }, planOf(plan));
      },
    },
    {
      method: "POST",
      path: "/v1/members/:id/promote",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: (request) => {
        const { replaces, ...plan } = readBody(request.body, promoteBody);
        return membership.promote(readId(request), {
          ...planOf(plan),
          ...(replaces === undefined ? {} : { replaces }),
        });
      },
    },
    {
      method: "DELETE",
      path: "/v1/members/:id",
      access: "clusterKey",
      query: ["configuration", "force"],
      handler: (request, _reply, parameters) => {
        const force = parameters.choice("force", "true", "false") === "true";
        return membership.remove(
          readId(request),
          planOf({ configuration: parameters.integer("configuration"), force }),
        );
      },
    },
    {
      method: "POST",
      path: "/v1/members/:id/transfer-leadership",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      handler: (request) => {
        readBody(request.body, noFields);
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

function planOf({ configuration, force = false }: PlanFields): ChangePlan {
  return configuration === undefined ? { force } : { force, plannedFrom: configuration };
}
