import { expect, it } from "vitest";
import { newBootstrapRecord } from "../../../src/engine/cluster/bootstrap-record.ts";
import type { MemberEntry, Members } from "../../../src/api/types.ts";
import { MISMATCH_WINDOW_MS } from "../../../src/engine/bootstrap/former-peers.ts";
import type { Report } from "../../../src/engine/bootstrap/preconditions.ts";
import { RestoreCoordinator } from "../../../src/engine/bootstrap/restore-coordinator.ts";
import { memberIdOf, memberInfo } from "../../../src/simulation/scenario/names.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import type { RestoreNote } from "../../../src/engine/storage/directory/restore-note.ts";

const SELF = memberInfo(1);
const predecessor = { cluster: "old", slot: 1, origin: bootstrappedAt(0) };
const record = newBootstrapRecord({
  cluster: "new",
  voters: [SELF],
  nowMs: 0,
  from: { how: "restored", revision: 1, predecessor },
});
const VOTER: MemberEntry = {
  ...SELF,
  role: "voter",
  leader: true,
  behind: 0,
  heardMs: 0,
  caughtUp: true,
  health: null,
};
const LEARNER: MemberEntry = { ...VOTER, ...memberInfo(2), role: "learner", leader: false };
const TWIN = { cluster: "twin", origin: record.origin, leader: "2" };
const admitting = (clients: string): Partial<Report> => ({ security: { clients } }) as Report;
const REQUIRES = admitting("Require");
const BEGINS = "save,begin";

interface Case {
  /** How the answer of member 2 differs from that of an empty member. Null if it is silent. */
  readonly second?: Partial<Report> | null;
  /** Its answers in the rounds before. */
  readonly earlier?: readonly Partial<Report>[];
  readonly own?: Partial<Report>;
  readonly third?: Partial<Report>;
  readonly list?: Partial<Members>;
  readonly nowMs?: number;
  readonly wasStopped?: boolean;
}

/** Returns the steps of one round of member 1, or why it waits. Its start command lists 2 and 3. */
async function round(note: Partial<RestoreNote>, found: Case): Promise<string> {
  const { second = {}, earlier = [], third = {}, list, nowMs = 0 } = found;
  const answers = [...earlier, second];
  const events: string[] = [];
  const members: Members = { configuration: 0, pending: false, members: [VOTER], removed: [], ...list };
  const step = (name: string) => async () => void events.push(name);
  const change = (name: string) => () => step(name)().then(() => ({ ...members, added: "" }));
  const empty = (number: number): Report => ({ ...memberInfo(number), cluster: null, fence: null });
  await new RestoreCoordinator({
    note: { source: "backup", peers: [SELF], ...note },
    record,
    wasStopped: found.wasStopped ?? false,
    listed: ["2:1", "3:1"],
    membership: {
      members: async () => members,
      add: change("add"),
      promote: change("promote"),
      remove: change("remove"),
    },
    own: () => ({ ...empty(1), ...found.own }),
    async ask(address) {
      if (address === "3:1") return { ...empty(3), id: memberIdOf(8), ...third };
      if (answers[0] === null) throw new Error("no answer");
      return { ...empty(2), ...answers[0] };
    },
    begin: step("begin"),
    save: step("save"),
    forget: step("forget"),
    stopServing: () => events.push("stop"),
    isActive: () => answers.length > 0,
    wallMs: () => nowMs,
    pause: async () => void answers.shift(),
    onWait: (reason) => events.push(reason),
  }).run();
  return events.join();
}

function ancestor(...voters: number[]): Partial<Report> {
  return { cluster: "old", configuration: { voters: voters.map(memberInfo), learners: [] } };
}

it.each<[string, boolean, boolean, Case]>([
  ["is empty", true, true, {}],
  ["is silent", false, true, { second: null }],
  ["is fenced", false, true, { second: { fence: { kind: "corrupt", reason: "corrupt" } } }],
  ["expects another backup", false, true, { second: { restoring: "other" } }],
  ["has no access rules", false, true, { own: REQUIRES, second: admitting("Open"), third: REQUIRES }],
  ["accepts anonymous clients", false, true, { own: REQUIRES, second: admitting("Accept"), third: REQUIRES }],
  ["requires authentication, unlike this one", false, true, { own: admitting("Open"), second: REQUIRES }],
  ["requires authentication, like all", true, true, { own: REQUIRES, second: REQUIRES, third: REQUIRES }],
  ["was restored too", false, false, { second: { ...TWIN, leader: null } }],
  ["was restored under another name", false, false, { second: { ...TWIN, name: "default" } }],
  ["is all that is left of an ancestor", true, true, { second: ancestor(1, 2, 3) }],
  ["has a leader in an ancestor", false, false, { second: { ...ancestor(1, 2, 3), leader: "3" } }],
  [
    "has a quorum with a listed voter",
    false,
    false,
    { second: ancestor(1, 2, 3), third: { ...memberInfo(3), ...ancestor(1, 2, 3) } },
  ],
  ["may have a quorum with an unlisted voter", false, false, { second: ancestor(1, 2, 4) }],
  ["has no quorum even with an unlisted voter", true, true, { second: ancestor(1, 2, 3, 4) }],
])(
  "if a listed member %s, a restore begins with --peers (%s) and with --address (%s)",
  async (_, all, alone, found) => {
    expect(await round({ peers: [1, 2, 3].map(memberInfo) }, found)).toMatch(all ? BEGINS : "needs all listed members");
    expect(await round({}, found)).toMatch(alone ? BEGINS : "would begin a second cluster");
  },
);

it.each<[string, boolean, Case]>([
  ["another restore served, and is silent now", false, { earlier: [TWIN], second: null }],
  ["another restore served, and restarts twice", false, { earlier: [TWIN, { ...TWIN, leader: null }], second: null }],
  ["another restore served, and is empty now", true, { earlier: [TWIN] }],
  ["another restore only waited, and is silent now", true, { earlier: [{ ...TWIN, leader: null }], second: null }],
  ["an ancestor served, and is silent now", true, { earlier: [{ ...TWIN, cluster: "old" }], second: null }],
])("if %s, a waiting restore begins (%s)", async (_, begins, found) => {
  expect((await round({}, found)).includes(BEGINS)).toBe(begins);
});

it.each<[string, string, Case]>([
  ["another restore serves", "stop", { second: TWIN }],
  ["another restore waits", "", { second: { ...TWIN, leader: null } }],
  [
    "another restore has stopped",
    "",
    { second: { ...TWIN, fence: { kind: "clusterIdMismatch", reason: "second cluster" } } },
  ],
  ["an empty cluster serves", "", { second: { ...TWIN, origin: bootstrappedAt(0) } }],
  ["an ancestor serves", "", { second: { ...TWIN, cluster: "old" } }],
  ["the list leads to itself", "", { second: { ...TWIN, cluster: "new" } }],
  ["it does not know its members yet", "", { second: TWIN, list: { pending: null } }],
  ["it has grown", "forget", { second: TWIN, list: { members: [VOTER, LEARNER] } }],
  ["ten minutes have passed", "forget", { second: TWIN, nowMs: MISMATCH_WINDOW_MS }],
])("a running cluster of one finds that %s: '%s'", async (_, steps, found) => {
  expect(await round({ releasedAtMs: 0 }, found)).toBe(steps);
});

it.each<[string, string | null, Partial<MemberEntry> | null]>([
  ["add", null, null],
  ["remove", null, { id: memberIdOf(9) }],
  ["promote", "new", {}],
  ["forget", "new", { role: "voter" }],
  ["2 is catching up.", "new", { caughtUp: false }],
])("a member that was released resumes after a restart: %s", async (step, cluster, entry) => {
  const members = entry === null ? [VOTER] : [VOTER, { ...LEARNER, ...entry }];
  const steps = await round({ peers: [SELF, LEARNER], releasedAtMs: 0 }, { second: { cluster }, list: { members } });
  expect(steps.replace("It is adding the listed members. ", "")).toBe(step);
});

it("a member that has stopped as a second cluster asks again before it serves, at any age", async () => {
  const later = { wasStopped: true, nowMs: 2 * MISMATCH_WINDOW_MS };
  expect(await round({ releasedAtMs: 0 }, { ...later, second: TWIN })).toMatch("would begin a second cluster");
  expect(await round({ releasedAtMs: 0 }, later)).toMatch(BEGINS);
});
