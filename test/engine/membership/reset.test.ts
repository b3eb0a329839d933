import { describe, expect, it } from "vitest";
import type { Members } from "../../../src/api/service.ts";
import { checkReset, type ResetDeps } from "../../../src/engine/membership/reset.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../src/simulation/scenario/names.ts";
import { members as configurationOf } from "../../paxos/lone-core.ts";

const SELF = memberIdOf(3);
const LEFT = { configuration: configurationOf([1, 2], [], [3]), configurationSlot: slot(7) };

function view(over: Partial<Members> = {}, ids: readonly number[] = [1, 2]): Members {
  const members = ids.map(
    (number) =>
      ({
        id: memberIdOf(number),
        name: "m",
        address: "h:1",
        role: "voter",
        leader: false,
        behind: 0,
        heardMs: 0,
        caughtUp: true,
        health: { live: true, ready: true, reason: "ok" },
      }) as const,
  );
  return { configuration: 7, pending: false, members, removed: [SELF], ...over };
}

/** `answers` are the member lists that members 1 and 2 return. */
function deps(over: Partial<ResetDeps>, answers: readonly (Members | null)[] = [null, null]): ResetDeps {
  return {
    self: SELF,
    fence: null,
    bootstrapped: true,
    left: null,
    knownMembers: async () => configurationOf([1, 2, 3]).voters,
    askMembers: async ({ id: memberId }) => answers[memberId === memberIdOf(1) ? 0 : 1] ?? null,
    ...over,
  };
}

describe("a member may be reset", () => {
  it.each([
    ["if it belongs to no cluster", deps({ bootstrapped: false })],
    ["if it was removed and another member confirms that this is done", deps({ left: LEFT }, [null, view()])],
    ["if it was removed and a later configuration is done", deps({ left: LEFT }, [view({ configuration: 9 }), null])],
  ])("%s", async (_, given) => {
    await expect(checkReset(SELF, given)).resolves.toBeUndefined();
  });
});

describe("a member may not be reset", () => {
  const left = { left: LEFT };
  it.each([
    [
      "under another member's id",
      memberIdOf(4),
      deps({ fence: { kind: "corrupt", reason: "" } }),
      "SYNOD_ERR_WRONG_MEMBER_ID",
    ],
    ["while it votes", SELF, deps({}), "SYNOD_ERR_MEMBER_NEEDED"],
    ["by force while it votes", SELF, deps({ force: true }), "SYNOD_ERR_MEMBER_NEEDED"],
    [
      "by force in a fork",
      SELF,
      deps({ force: true, fence: { kind: "forked", reason: "" } }),
      "SYNOD_ERR_MEMBER_NEEDED",
    ],
    [
      "because of a failed disk, which a restart may fix",
      SELF,
      deps({ fence: { kind: "disk", reason: "" } }),
      "SYNOD_ERR_MEMBER_NEEDED",
    ],
    [
      "because of a failed disk before it belongs to a cluster",
      SELF,
      deps({ bootstrapped: false, fence: { kind: "disk", reason: "" } }),
      "SYNOD_ERR_MEMBER_NEEDED",
    ],
    ["if nobody confirms that its removal is done", SELF, deps(left), "SYNOD_ERR_CHANGE_PENDING"],
    ["while its removal is not done", SELF, deps(left, [view({ pending: true }), null]), "SYNOD_ERR_CHANGE_PENDING"],
    [
      "if the answering members found no leader",
      SELF,
      deps(left, [view({ pending: null }), view({ pending: null })]),
      "SYNOD_ERR_CHANGE_PENDING",
    ],
    [
      "if the answering member knows an older configuration",
      SELF,
      deps(left, [view({ configuration: 6 }), null]),
      "SYNOD_ERR_CHANGE_PENDING",
    ],
    ["if another member still lists it", SELF, deps(left, [view({}, [1, 2, 3]), null]), "SYNOD_ERR_CHANGE_PENDING"],
  ])("%s", async (_, named, given, code) => {
    await expect(checkReset(named, given)).rejects.toMatchObject({ code });
  });
});

describe.each(["corrupt", "copied", "clusterIdMismatch"] as const)("a member that is fenced as %s", (kind) => {
  const fence = { kind, reason: "" };
  const all = view({}, [1, 2, 3]);
  const withSecond = (over: object) =>
    view({ members: all.members.map((one, at) => (at === 1 ? { ...one, ...over } : one)) });

  it.each([
    ["if a quorum serves without it", deps({ fence }, [null, all])],
    ["if it was removed", deps({ fence }, [view()])],
    ["by force", deps({ fence, force: true })],
  ])("is reset %s", (_, given) => expect(checkReset(SELF, given)).resolves.toBeUndefined());

  it.each([
    ["nobody responds", deps({ fence })],
    ["its record is lost", deps({ fence, bootstrapped: false, knownMembers: async () => [] })],
    ["no leader responds", deps({ fence }, [view({ pending: null })])],
    ["a change is pending", deps({ fence }, [view({ pending: true })])],
    ["the quorum counts it", deps({ fence }, [withSecond({ health: null })])],
    ["the quorum would count a learner", deps({ fence }, [withSecond({ role: "learner" })])],
    ["another cluster responds", deps({ fence }, [view({}, [4, 5])])],
  ])("keeps its data if %s", (_, given) => expect(checkReset(SELF, given)).rejects.toThrow("last copy"));
});
