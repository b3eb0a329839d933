import { describe, expect, it } from "vitest";
import type { ObservedMember, ConfiguredMember } from "../../../src/controller/plan/observed.ts";
import { NO_MEMBER_ID } from "../../../src/paxos/ids.ts";
import { blank, configuration, learner, member, observe, planned, replaced, voter } from "./observation.ts";

const dead = (ordinal: number): ConfiguredMember => voter(ordinal, { live: false, caughtUp: false, leader: false });
const corrupt = { kind: "corrupt", reason: "segment 3 is corrupt." } as const;
const fenced = (ordinal: number, fence: ObservedMember["fence"] = corrupt): ObservedMember =>
  member(ordinal, { role: "fenced", fence });
const membersWith = (...changed: ObservedMember[]): ObservedMember[] =>
  replaced([member(0), member(1), member(2)], ...changed);

describe("resetting a member that will never vote again", () => {
  const configured = [voter(0), voter(1), dead(2)];

  it.each<[string, readonly ConfiguredMember[], readonly ObservedMember[], readonly string[], string[]]>([
    ["resets a member with corrupt data", configured, membersWith(fenced(2)), [], ["resetMember 2 i2"]],
    [
      "resets a member with copied data",
      configured,
      membersWith(fenced(2, { kind: "copied", reason: "x" })),
      [],
      ["resetMember 2 i2"],
    ],
    ["waits while too few of the others are alive", [voter(0), dead(1), dead(2)], membersWith(fenced(2)), [], []],
    [
      "does not count the fenced member itself as alive",
      [voter(0), voter(1, { live: false }), voter(2)],
      membersWith(fenced(2)),
      [],
      [],
    ],
    [
      "resets a removed member whose old volume is used again",
      [voter(0), voter(1)],
      membersWith(member(2, { role: "removed" })),
      ["i2"],
      ["resetMember 2 i2"],
    ],
    [
      "resets a removed member that has not heard of its removal",
      [voter(0), voter(1)],
      membersWith(member(2)),
      ["i2"],
      ["resetMember 2 i2"],
    ],
    [
      "resets a removed member that the configuration no longer lists as removed",
      [voter(0), voter(1)],
      membersWith(member(2, { role: "removed" })),
      [],
      ["resetMember 2 i2"],
    ],
    [
      "resets a member that the configuration does not list at all",
      [voter(0), voter(1)],
      membersWith(member(2)),
      [],
      ["resetMember 2 i2"],
    ],
    [
      "resets a member that was removed before it had joined completely",
      [voter(0), voter(1)],
      membersWith(blank(2)),
      ["new2"],
      ["resetMember 2 new2"],
    ],
    [
      "keeps a configured member that still thinks it was removed",
      [voter(0), voter(1), voter(2)],
      membersWith(member(2, { role: "removed" })),
      [],
      [],
    ],
  ])("%s", (_, configured, members, removed, expected) => {
    expect(planned(observe({}, { configuration: configuration(configured, { removed }), members }))).toEqual(expected);
  });

  it("resets a voter that has lost its id only while the others have a live majority", () => {
    const members = membersWith({ ...fenced(2), id: NO_MEMBER_ID });
    const plan = (second: ConfiguredMember) =>
      planned(observe({}, { configuration: configuration([voter(0), second, voter(2)]), members }));
    expect([plan(voter(1)), plan(dead(1))]).toEqual([[`resetMember 2 ${NO_MEMBER_ID}`], []]);
  });

  it("waits while another member is being replaced", () => {
    const members = [member(0), member(1), fenced(2), blank(3, { cluster: member(0).cluster }), member(4)];
    const configured = configuration([voter(0), voter(1), dead(2), dead(3), voter(4), learner(3, { caughtUp: false })]);
    expect(planned(observe({ spec: { replicas: 5 } }, { configuration: configured, members }))).toEqual([]);
  });

  it("resets a member whose corrupt data no longer names its cluster", () => {
    expect(
      planned(
        observe(
          {},
          {
            configuration: configuration(configured),
            members: membersWith(member(2, { role: "fenced", fence: corrupt, cluster: null })),
          },
        ),
      ),
    ).toEqual(["resetMember 2 i2"]);
  });
});
