import { MAX_ADDRESS_LENGTH } from "../client/host-port.ts";
import { isClusterId, isMemberId, isMemberName, type MemberId, slot, type Slot } from "../paxos/ids.ts";
import { MAX_MEMBERS, MAX_REMOVED, type MemberInfo } from "../paxos/configuration.ts";
import type { PeerAddress } from "./service.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import { badRequest, readAddress } from "./request-fields.ts";

/** Reads the body of `POST /v1/bootstrap`: `{memberId, bootstrap}`. Throws `SYNOD_ERR_BAD_REQUEST` with the reason. */
export function readBootstrapBody(body: unknown): { bootstrap: BootstrapRecord; memberId: MemberId } {
  const { memberId, bootstrap } = fields(body, "The body");
  const { cluster, configuration, configurationSlot } = fields(bootstrap, "bootstrap");
  if (typeof cluster !== "string" || !isClusterId(cluster)) {
    throw badRequest("bootstrap.cluster must be 32 lowercase hex digits.");
  }
  const { voters, learners, removed } = fields(configuration, "bootstrap.configuration");
  const read = {
    voters: readMembers(voters, "voters"),
    learners: readMembers(learners, "learners"),
    removed: readRemoved(removed),
  };
  checkSizes(read);
  return {
    bootstrap: { cluster, configuration: read, configurationSlot: readSlot(configurationSlot) },
    memberId: readMemberId(memberId, "memberId"),
  };
}

/**
 * Reads the body of `POST /v1/peers`: `{peers: [{id, address}, …]}`. The list is limited to the maximum cluster size.
 */
export function readPeersBody(body: unknown): readonly PeerAddress[] {
  const { peers } = fields(body, "The body");
  if (!Array.isArray(peers) || peers.length > 2 * MAX_MEMBERS)
    throw badRequest(`peers must be a list of at most ${2 * MAX_MEMBERS} members.`);
  return peers.map((item: unknown, index) => {
    const { id, address } = fields(item, `peers[${index}]`);
    return { id: readMemberId(id, `peers[${index}].id`), address: readAddress(address, `peers[${index}].address`) };
  });
}

/** Reads the body of `POST /v1/reset`: `{memberId}`. */
export function readResetBody(body: unknown): MemberId {
  return readMemberId(fields(body, "The body").memberId, "memberId");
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

function readRemoved(value: unknown): readonly MemberId[] {
  if (value === undefined) return [];
  if (!Array.isArray(value) || value.length > MAX_REMOVED)
    throw badRequest(`removed must be a list of at most ${MAX_REMOVED} member ids.`);
  return value.map((item: unknown, index) => readMemberId(item, `removed[${index}]`));
}

/** The first configuration of a cluster has no slot in the record. It counts as slot 0. */
function readSlot(value: unknown): Slot {
  if (value === undefined) return slot(0);
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0)
    throw badRequest("bootstrap.configurationSlot must be an integer, 0 or more.");
  return slot(value);
}

function readMembers(value: unknown, what: string): readonly MemberInfo[] {
  if (!Array.isArray(value) || value.length > MAX_MEMBERS) {
    throw badRequest(`${what} must be a list of at most ${MAX_MEMBERS} members.`);
  }
  return value.map((item: unknown, index) => readMember(item, `${what}[${index}]`));
}

function readMember(value: unknown, what: string): MemberInfo {
  const { id, name, address } = fields(value, what);
  if (typeof name !== "string" || !isMemberName(name)) {
    throw badRequest(
      `${what}.name must have 1 to 64 letters, digits, ".", "_" or "-", and begin and end with a letter or digit.`,
    );
  }
  if (typeof address !== "string" || address === "" || address.length > MAX_ADDRESS_LENGTH) {
    throw badRequest(`${what}.address must be host:port.`);
  }
  return { id: readMemberId(id, `${what}.id`), name, address };
}

function readMemberId(value: unknown, what: string): MemberId {
  if (typeof value !== "string" || !isMemberId(value)) throw badRequest(`${what} must be 32 lowercase hex digits.`);
  return value;
}

interface Fields {
  readonly memberId?: unknown;
  readonly id?: unknown;
  readonly bootstrap?: unknown;
  readonly peers?: unknown;
  readonly cluster?: unknown;
  readonly configuration?: unknown;
  readonly configurationSlot?: unknown;
  readonly voters?: unknown;
  readonly learners?: unknown;
  readonly removed?: unknown;
  readonly name?: unknown;
  readonly address?: unknown;
}

function fields(value: unknown, what: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw badRequest(`${what} must be a JSON object.`);
  return value;
}
