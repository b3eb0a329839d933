import type { ResetOptions } from "../../api/types.ts";
import { about, boolean, badRequest, described, integer, listOf, mapped, object } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { type MemberId, slot } from "../../paxos/ids.ts";
import { MAX_REMOVED, type MemberInfo } from "../../paxos/configuration.ts";
import type { PeerAddress } from "../../api/service.ts";
import type { BootstrapRecord } from "../../engine/storage/interface.ts";
import { readAddress } from "./request-fields.ts";
import {
  type Origin,
  readId,
  readOrigin,
  readMemberId,
  readMemberName,
} from "../../engine/storage/directory/origin.ts";

const member = object<MemberInfo>(
  {
    id: readMemberId,
    name: readMemberName,
    address: readAddress,
  },
  ["id", "name", "address"],
);
const members = listOf(member, MAX_MEMBERS);

const configuration = object<{ voters: MemberInfo[]; learners: MemberInfo[]; removed?: MemberId[] }>(
  {
    voters: described({ ...members.schema, minItems: 1 }, members),
    learners: members,
    removed: listOf(readMemberId, MAX_REMOVED),
  },
  ["voters", "learners"],
);
const record = object<{
  cluster: string;
  origin: Origin;
  configuration: ReturnType<typeof configuration>;
  configurationSlot?: number;
}>({ cluster: readId, origin: readOrigin, configuration, configurationSlot: integer }, [
  "cluster",
  "origin",
  "configuration",
]);
const addressed = object({ memberId: readMemberId, bootstrap: record }, ["memberId", "bootstrap"]);

const peer = object<PeerAddress>({ id: readMemberId, address: readAddress }, ["id", "address"]);
export const peersBody = object<{ peers: PeerAddress[] }>({ peers: listOf(peer, 2 * MAX_MEMBERS) }, ["peers"]);
export const resetBody = object<{ memberId: MemberId } & ResetOptions>(
  {
    memberId: readMemberId,
    discardFork: about("Deletes the data even if it is one side of a fork.", boolean),
    force: about("A fenced member does not check that a quorum serves without it.", boolean),
  },
  ["memberId"],
);

export const bootstrapBody = mapped(addressed, ({ memberId, bootstrap }) => {
  // `configurationSlot` defaults to 0, because the bootstrap record of a cluster's first configuration omits it.
  const { cluster, origin, configuration: given, configurationSlot = 0 } = bootstrap;
  const configuration = { voters: given.voters, learners: given.learners, removed: given.removed ?? [] };
  checkSizes(configuration);
  return { bootstrap: { cluster, origin, configuration, configurationSlot: slot(configurationSlot) }, memberId };
});

/** Ids must be unique, and so must the names of voters. A learner can have the name of the voter that it replaces. */
function checkSizes({ voters, learners, removed }: BootstrapRecord["configuration"]): void {
  if (voters.length < 1) throw badRequest("bootstrap.configuration needs at least one voter.");
  const memberIds = [...voters, ...learners].map((member) => member.id);
  if (new Set([...memberIds, ...removed]).size !== memberIds.length + removed.length) {
    throw badRequest("Two members in bootstrap.configuration have the same id.");
  }
  if (new Set(voters.map((voter) => voter.name)).size !== voters.length)
    throw badRequest("Two voters in bootstrap.configuration have the same name.");
}
