import { about, boolean, integer, nonEmptyText, object } from "../../base/input/checks.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { noFields } from "./json-body.ts";
import { addition, members } from "./openapi/member-responses.ts";
import { decimal, flag } from "./parameters.ts";
import { readAddress } from "./request-fields.ts";
import { type Route, route } from "./routes.ts";
import type { Service } from "../../api/service.ts";
import type { ChangePlan } from "../../engine/cluster/membership-interface.ts";
import { readMemberId } from "../../engine/storage/directory/origin.ts";

const MAX_BODY_BYTES = 4 * 1024;

interface PlanFields {
  readonly configuration?: number | undefined;
  readonly force?: boolean;
}

const MEMBER = { id: about("The id or the name of the member.", nonEmptyText) };
const FORCE = "Proceeds even if the new configuration would have no live majority.";
const PLAN = {
  configuration: about("Refuses the change unless this is still the configuration.", integer),
  force: about(FORCE, boolean),
};
const PLAN_QUERY = { configuration: decimal(PLAN.configuration), force: about(FORCE, flag) };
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
    route({
      id: "listMembers",
      summary: "List the members",
      method: "GET",
      path: "/v1/members",
      access: "client",
      head: true,
      responds: members,
      handler: () => membership.members(),
    }),
    route({
      id: "addMember",
      summary: "Add a new member as a learner",
      method: "POST",
      path: "/v1/members",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      body: addBody,
      responds: addition,
      handler: ({ body: { address, id, ...plan } }) =>
        membership.add({ address, ...(id === undefined ? {} : { id }) }, planOf(plan)),
    }),
    route({
      id: "promoteMember",
      summary: "Make a learner a voter",
      method: "POST",
      path: "/v1/members/:id/promote",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      params: MEMBER,
      body: promoteBody,
      bodyIsOptional: true,
      responds: members,
      handler: ({ id, body: { replaces, ...plan } }) =>
        membership.promote(id, { ...planOf(plan), ...(replaces === undefined ? {} : { replaces }) }),
    }),
    route({
      id: "removeMember",
      summary: "Remove a member",
      method: "DELETE",
      path: "/v1/members/:id",
      access: "clusterKey",
      params: MEMBER,
      query: PLAN_QUERY,
      responds: members,
      handler: ({ id, ...plan }) => membership.remove(id, planOf(plan)),
    }),
    route({
      id: "transferLeadership",
      summary: "Make a voter the leader",
      method: "POST",
      path: "/v1/members/:id/transfer-leadership",
      access: "clusterKey",
      bodyLimit: MAX_BODY_BYTES,
      params: MEMBER,
      body: noFields,
      bodyIsOptional: true,
      responds: members,
      handler: ({ id }) => membership.transferLeadership(id),
    }),
  ];
}

function planOf({ configuration, force = false }: PlanFields): ChangePlan {
  return configuration === undefined ? { force } : { force, plannedFrom: configuration };
}
