import { MAX_ADDRESS_LENGTH } from "../../base/system/host-port.ts";
import { badRequest, type Check, integer, listOf, matching, object } from "../../base/input/checks.ts";
import { isClusterId, isMemberId, isMemberName, type MemberId, slot } from "../../paxos/ids.ts";
import { MAX_MEMBERS, MAX_REMOVED, type MemberInfo } from "../../paxos/configuration.ts";
import type { PeerAddress } from "../../api/service.ts";
import type { BootstrapRecord } from "../../storage/interface.ts";
import { readBody } from "./json-body.ts";
import { readAddress } from "./request-fields.ts";

function textThat<T extends string>(expected: string, isValid: (text: string) => boolean): Check<T> {
  return matching(expected, (value) => typeof value === "string" && value.isWellFormed() && isValid(value));
}

export const readMemberId = textThat<MemberId>("32 lowercase hex digits", isMemberId);

const member = object<MemberInfo>(
  {
    id: readMemberId,
    name: textThat('1 to 64 letters, digits, ".", "_" or "-", with a letter or digit at each end', isMemberName),
    address: textThat("host:port", (address) => address !== "" && address.length <= MAX_ADDRESS_LENGTH),
  },
  ["id", "name", "address"],
);
const members = listOf(member, MAX_MEMBERS);

const configuration = object<{ voters: MemberInfo[]; learners: MemberInfo[]; removed?: MemberId[] }>(
  { voters: members, learners: members, removed: listOf(readMemberId, MAX_REMOVED) },
  ["voters", "learners"],
);
const record = object<{ cluster: string; configuration: ReturnType<typeof configuration>; configurationSlot?: number }>(
  { cluster: textThat("32 lowercase hex digits", isClusterId), configuration, configurationSlot: integer },
  ["cluster", "configuration"],
);
const bootstrapBody = object({ memberId: readMemberId, bootstrap: record }, ["memberId", "bootstrap"]);

const peer = object<PeerAddress>({ id: readMemberId, address: readAddress }, ["id", "address"]);
const peersBody = object<{ peers: PeerAddress[] }>({ peers: listOf(peer, 2 * MAX_MEMBERS) }, ["peers"]);
const resetBody = object({ memberId: readMemberId }, ["memberId"]);

/** Reads the body of `POST /v1/bootstrap`: `{memberId, bootstrap}`. Throws `SYNOD_ERR_BAD_REQUEST` with the reason. */
export function readBootstrapBody(body: unknown): { bootstrap: BootstrapRecord; memberId: MemberId } {
  const { memberId, bootstrap } = readBody(body, bootstrapBody);
  // The first configuration of a cluster has no slot in the record. It counts as slot 0.
  const { cluster, configuration: given, configurationSlot = 0 } = bootstrap;
  const configuration = { voters: given.voters, learners: given.learners, removed: given.removed ?? [] };
  checkSizes(configuration);
  return { bootstrap: { cluster, configuration, configurationSlot: slot(configurationSlot) }, memberId };
}

/** Reads the body of `POST /v1/peers`: `{peers: [{id, address}, …]}`. */
export function readPeersBody(body: unknown): readonly PeerAddress[] {
  return readBody(body, peersBody).peers;
}

/** Reads the body of `POST /v1/reset`: `{memberId}`. */
export function readResetBody(body: unknown): MemberId {
  return readBody(body, resetBody).memberId;
}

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
