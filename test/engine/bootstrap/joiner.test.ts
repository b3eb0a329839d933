import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import type { MemberEntry, Members } from "../../../src/api/types.ts";
import { MAX_MEMBERS } from "../../../src/base/limits.ts";
import { newBootstrapRecord } from "../../../src/engine/cluster/bootstrap-record.ts";
import { type Call, MISMATCH_WINDOW_MS } from "../../../src/engine/bootstrap/former-peers.ts";
import type { Report } from "../../../src/engine/bootstrap/preconditions.ts";
import { Joiner, type JoinerParts } from "../../../src/engine/bootstrap/joiner.ts";
import { memberIdOf, memberInfo } from "../../../src/simulation/scenario/names.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

// The simulator rarely or never reaches these cases.

const PEERS = [1, 2, 3].map(memberInfo);
const LIVE = { live: true, ready: true, reason: "ok" };
const VOTER = { role: "voter", leader: false, behind: 0, heardMs: 0, caughtUp: true, health: LIVE } as const;
const OLD_SELF = { ...VOTER, ...memberInfo(1), id: memberIdOf(9), heardMs: 60_000, health: null };
const IN_CLUSTER = { 2: { cluster: "x" }, 3: { cluster: "x" } };
const BOOTSTRAP = {
  peers: "1=1:1,2=2:1,3=3:1",
  existing: false,
  seenEmpty: PEERS.map(({ id }) => id),
  initialMembers: [],
};
const CALL = { cluster: "c".repeat(32), name: "4", dialled: OLD_SELF.id, from: "4:1", to: "1:1" };

interface Changes extends Partial<JoinerParts> {
  readonly third?: Partial<MemberEntry>;
  readonly duringSurvey?: readonly Call[];
  readonly pending?: Members["pending"];
}

/** Returns the steps of member 1. A round says how the answers differ from those of empty members that agree. */
async function play(
  rounds: Record<string, Partial<Report>>[],
  { third, duringSurvey = [], pending = false, ...parts }: Changes = {},
): Promise<string[]> {
  const events: string[] = [];
  const note = (event: string) => async () => void events.push(event);
  const members = [OLD_SELF, { ...VOTER, ...memberInfo(2) }, { ...VOTER, ...memberInfo(3), ...third }];
  const list = { configuration: 0, pending, members, removed: [], added: "" };
  const change = (event: string) => () => note(event)().then(() => list);
  const joiner: Joiner = new Joiner({
    self: memberInfo(1),
    peers: PEERS,
    existing: false,
    hasKey: true,
    record: () => null,
    accept: note("bootstrap"),
    wantsVote: () => rounds.length > 0,
    call: ([name = ""]) => ({
      status: async () => {
        if (name === "3") for (const call of duringSurvey) joiner.called(call, null);
        return {
          ...memberInfo(Number(name)),
          cluster: null,
          fence: null,
          bootstrap: BOOTSTRAP,
          ...rounds[0]?.[name],
        };
      },
      members: async () => list,
      add: change("add"),
      promote: change("promote"),
      remove: change("remove"),
    }),
    own: () => ({
      ...memberInfo(1),
      cluster: null,
      fence: null,
      bootstrap: { ...BOOTSTRAP, peers: "1=1:1", seenEmpty: [memberIdOf(1)] },
    }),
    drawClusterId: () => "new",
    nowMs: () => 0,
    listenMs: 0,
    stopServing: () => {},
    wallMs: () => 0,
    pause: async () => void rounds.shift(),
    onWait: (reason) => events.push(reason),
    onProgress: () => {},
    ...parts,
  });
  await joiner.run();
  return events;
}

it.each([
  ["does not answer at its listed address", { 1: { id: memberIdOf(9) } }],
  ["2 reports an invalid member id", { 2: { id: "x" } }],
  [
    "3 reports an invalid member id",
    { 3: { bootstrap: { ...BOOTSTRAP, initialMembers: [{ ...memberInfo(2), id: "x" }] } } },
  ],
  ["The process at 2:1 is not named 2", { 2: { name: "3" } }],
  ["2 is fenced, and may hold data", { 2: { fence: { kind: "corrupt" as const, reason: "corrupt" } } }],
  ["2 expects a restored cluster", { 2: { restoring: "backup" } }],
  ["differ in their cluster token", { 2: { bootstrap: { ...BOOTSTRAP, tokenHash: "other" } } }],
  ["4 remembers a member at the address of 2", { 2: { bootstrap: { ...BOOTSTRAP, calledBy: "4" } } }],
  ["different clusters: 2 to x, 3 to y", { 2: { cluster: "x" }, 3: { cluster: "y" } }],
])("a member waits as long as it finds: %s", async (reason, round) => {
  expect(await play([round, {}])).toEqual([expect.stringContaining(reason), "bootstrap"]);
});

it.each([
  [true, "bootstrap"],
  [false, "does not answer at its listed address"],
])("a lone member whose address leads elsewhere, with onlyBootstraps %s: %s", async (onlyBootstraps, step) => {
  const events = await play([{ 1: { id: memberIdOf(9) } }], { peers: [memberInfo(1)], onlyBootstraps });
  expect(events).toEqual([expect.stringContaining(step)]);
});

it("a member that has asked to be added bootstraps nothing, because the record may still arrive", async () => {
  expect(await play([IN_CLUSTER, {}])).toEqual(["add", expect.stringContaining("Restart it")]);
});

it("a member asks for no change while the others have no working majority", async () => {
  const events = await play([IN_CLUSTER], { third: { health: { ...LIVE, live: false } } });
  expect(events).toEqual(["Only 1 of 3 voters are live, which is no majority."]);
});

it.each([
  [1, [10]],
  [2, [3_000]],
  [4, Array<number>(9).fill(3_000)],
])("an initial member listens %i times for former peers if its timers are late by %j ms", async (count, lateMs) => {
  const steps: unknown[] = [];
  let nowMs = 0;
  await play([], {
    listenMs: 1_200,
    nowMs: () => nowMs,
    wantsVote: () => !steps.includes("bootstrap"),
    async pause(ms) {
      nowMs += ms + (lateMs[steps.length] ?? 0);
      steps.push(await nextTurn(ms));
    },
    accept: async () => void steps.push("bootstrap"),
  });
  expect(steps).toEqual([...Array(count).fill(1_200), "bootstrap"]);
});

it("a member bootstraps nothing if a former peer calls while it waits for a slow answer", async () => {
  expect(await play([{}], { duringSurvey: [CALL] })).toEqual([expect.stringContaining("It rejoins")]);
});

it.each([
  [true, { tokenHash: "old" }],
  [false, { tokenHash: "new" }],
  [true, { tokenHash: "old", existing: true, peers: "2=2:1" }],
  [false, { tokenHash: "old", initialMembers: [] }],
])("members that are emptied one by one start over (%s), if the last old one had %j", async (bootstraps, flags) => {
  const old = { cluster: CALL.cluster, bootstrap: { ...BOOTSTRAP, initialMembers: [memberInfo(2)], ...flags } };
  const events = await play([{ 2: old }, {}], { onlyBootstraps: true, tokenHash: "new", duringSurvey: [CALL] });
  expect(events.includes("bootstrap")).toBe(bootstraps);
});

it.each([
  ["waits to be added", [memberInfo(2)], expect.stringContaining("has yet to add this member")],
  ["replaces its old self, if that was a voter", [OLD_SELF, memberInfo(2), memberInfo(3)], "add"],
])("while a restored cluster lacks a listed member, an empty one %s", async (_, voters, step) => {
  const bringer = { cluster: "x", restoring: "backup", configuration: { voters, learners: [] } };
  expect(await play([{ ...IN_CLUSTER, 2: bringer }])).toEqual([step]);
});

it("a member takes no bootstrap record that names its old self", async () => {
  const initialMember = {
    cluster: "x",
    origin: bootstrappedAt(0),
    bootstrap: { ...BOOTSTRAP, initialMembers: [OLD_SELF] },
  };
  expect(await play([{ 2: initialMember }])).toEqual(["add"]);
});

it.each<[string, Changes]>([
  ["Ask the owner.", { onlyBootstraps: true, wording: { join: "Ask the owner.", rejoin: "", token: "" } }],
  ["no leader answers", { pending: null }],
])("a member asks its cluster for no change, and says: %s", async (reason, changes) => {
  expect(await play([IN_CLUSTER], changes)).toEqual([expect.stringContaining(reason)]);
});

it.each([
  [true, MAX_MEMBERS],
  [false, 0],
])("if many callers have proved a key (%s), a member dials %i of them", async (hasKey, count) => {
  const duringSurvey = Array.from({ length: 2 * MAX_MEMBERS }, (_, port) => ({ ...CALL, from: `5:${port}` }));
  const [, reason = ""] = await play([{}, {}], { hasKey, duringSurvey });
  expect(reason.match(/The process at 5:/g) ?? []).toHaveLength(count);
});

it.each([true, false])(
  "a call stops an old single-member cluster before it begins only if it was stopped before: %s",
  async (was) => {
    const record = newBootstrapRecord({ cluster: "a".repeat(32), voters: [memberInfo(1)], nowMs: 0 });
    let stops = false;
    await play([{}], {
      duringSurvey: [CALL],
      record: () => record,
      wallMs: () => 2 * MISMATCH_WINDOW_MS,
      wasStopped: () => was,
      stopServing: () => void (stops = true),
    });
    expect(stops).toBe(was);
  },
);
