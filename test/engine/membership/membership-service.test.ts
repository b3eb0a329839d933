import { describe, expect, it } from "vitest";
import type { Fetch } from "../../../src/engine/calls/http-call.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { Member } from "../../../src/engine/member/member.ts";
import { MembershipService } from "../../../src/engine/membership/membership-service.ts";
import type { Configuration } from "../../../src/paxos/configuration.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../src/simulation/scenario/names.ts";
import type {
  MemberRequest,
  MembersView,
  MemberAnswer,
} from "../../../src/engine/member/peers/member-request-codec.ts";
import { newBootstrapRecord } from "../../../src/engine/cluster/bootstrap-record.ts";

const info = (number: number, name: string): Configuration["voters"][number] => ({
  id: memberIdOf(number),
  name,
  address: `h:${number}`,
});
const CONFIGURATION: Configuration = {
  voters: [info(1, "a"), info(2, "b"), info(3, "c")],
  learners: [info(4, "c")],
  removed: [memberIdOf(5)],
};
const VIEW: MembersView = {
  configuration: CONFIGURATION,
  configurationSlot: slot(7),
  done: true,
  chosenThrough: slot(9),
  progress: [],
  problems: new Map(),
};

/** A service whose leader gives every change this answer. */
function serviceThat(
  answer: MemberAnswer,
  fetch: Fetch = () => Promise.reject(new Error("nobody is asked")),
): { service: MembershipService; changes: MemberRequest[] } {
  const changes: MemberRequest[] = [];
  const requestMembers = (request: MemberRequest, done: (answer: MemberAnswer) => void): void => {
    if (request.type === "change") changes.push(request);
    done(request.type === "change" ? answer : VIEW);
  };
  const member = {
    requestMembers,
    core: { status: () => ({ leader: memberIdOf(1) }) },
    status: { has: () => false },
    membersView: () => VIEW,
  } as unknown as Member;
  const service = new MembershipService({
    machine: "store",
    member: () => member,
    record: () => newBootstrapRecord({ cluster: "c".repeat(32), voters: [], nowMs: 0 }),
    stateVersion: () => 1,
    requiresAuthentication: () => false,
    fetch,
    pause: () => Promise.resolve(),
  });
  return { service, changes };
}

describe("a membership change with an unknown outcome", () => {
  const { service } = serviceThat(new SynodError("SYNOD_ERR_CHANGE_UNKNOWN", "why"));

  it("names the member ids, because a retry by name could fail if the change was made", async () => {
    const unknown = { code: "SYNOD_ERR_CHANGE_UNKNOWN", message: "why" };
    await expect(service.remove("b", {})).rejects.toMatchObject({ ...unknown, details: { memberId: memberIdOf(2) } });
    await expect(service.promote("c", { replaces: "c" })).rejects.toMatchObject({
      ...unknown,
      details: { memberId: memberIdOf(4), replaces: memberIdOf(3) },
    });
  });

  it("names no ids for other errors", async () => {
    const refused = serviceThat(new SynodError("SYNOD_ERR_LAST_VOTER"));
    await expect(refused.service.remove("b", {})).rejects.toMatchObject({
      code: "SYNOD_ERR_LAST_VOTER",
      details: undefined,
    });
  });
});

it("does not know how far a member is behind before that member has reported to the current leader", async () => {
  const progressOf = (number: number, chosenThrough: number, heardAgoMs: number | null) => ({
    memberId: memberIdOf(number),
    chosenThrough: slot(chosenThrough),
    heardAgoMs,
    caughtUp: false,
  });
  const { service } = serviceThat({
    ...VIEW,
    progress: [progressOf(1, 9, 0), progressOf(2, 0, null), progressOf(3, 0, 5), progressOf(4, 0, 5)],
  });
  const members = (await service.promote("c", { replaces: "c" })).members.map(({ behind, heardMs, caughtUp }) => [
    behind,
    heardMs,
    caughtUp,
  ]);
  // The leader, a silent voter, a voter that has acknowledged but not reported yet, and a learner with an empty log.
  expect(members).toEqual([
    [0, 0, false],
    [null, null, null],
    [null, 5, null],
    [9, 5, false],
  ]);
});

it("changes the address of a member only if the request names its id", async () => {
  const identity = { name: "b", id: memberIdOf(2), cluster: "c".repeat(32), machine: "store", newestStateVersion: 2 };
  const { service, changes } = serviceThat(VIEW, async () => Response.json(identity));
  await service.add({ address: "localhost:7400" }, {});
  await service.add({ address: "new:2", id: memberIdOf(2) }, {});
  const addresses = changes.map((request) => {
    if (request.type !== "change" || request.change.type !== "addLearner") return null;
    return request.change.member.address;
  });
  expect(addresses).toEqual(["h:2", "new:2"]);
});

describe("a member name", () => {
  it("that two members share stands for the one with the required role", async () => {
    const { service, changes } = serviceThat(VIEW);
    await service.promote("c", { replaces: "c" });
    await service.remove("b", {});
    await expect(service.remove("c", {})).rejects.toMatchObject({
      code: "SYNOD_ERR_BAD_REQUEST",
      message: 'Two members are named "c". Use the id of one of them.',
    });
    expect(changes.map((request) => request.type === "change" && request.change)).toEqual([
      { type: "promote", memberId: memberIdOf(4), replaces: memberIdOf(3) },
      { type: "remove", memberId: memberIdOf(2) },
    ]);
  });

  it("of a member that has left is unknown: only its id works", async () => {
    const { service, changes } = serviceThat(VIEW);
    await expect(service.remove("d", {})).rejects.toMatchObject({
      code: "SYNOD_ERR_NO_SUCH_MEMBER",
      message: expect.stringContaining("Use the id") as string,
    });
    await service.remove(memberIdOf(5), {});
    expect(changes).toHaveLength(1);
  });
});
