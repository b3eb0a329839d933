import { describe, expect, it } from "vitest";
import { accessRules } from "../../../src/controller/resource/access.ts";
import {
  archiveFor,
  bestSurvivor,
  firstOrdinal,
  isUnchanged,
  keptName,
  lostWrites,
  repeated,
  type Request,
  requireLostQuorum,
  rulesToAdopt,
  sortVolumes,
  type Survivor,
  unconfirmed,
} from "../../../src/kubernetes/recovery/plan-recovery.ts";
import type { Answer, Inspection } from "../../../src/kubernetes/recovery/inspect-cluster.ts";
import { claim, CLUSTER, nodes, observe, pod, voter } from "../../controller/plan/observation.ts";
import { NEW_CLUSTER, resource, withRecovery } from "../../controller/plan/resource.ts";

const ALL = [0, 1, 2];
const RECOVER: Request = { verb: "recover" };
const READY = { health: { live: true, ready: true } };
const EMPTY = { id: "new", cluster: null };
const COPIED = { fence: { kind: "copied" } };
const DEAD = { nodes: nodes("abc", { 1: { ready: false }, 2: null }) };

const claims = (changes: object = {}): Inspection["claims"] =>
  ALL.map((each) => ({ ...claim(each), movable: false, ...changes }));

/** Three members without a leader. Those in `answers` answer. */
function inspectionOf(answers: readonly object[], changes: Partial<Inspection> = {}): Inspection {
  const usual = {
    cluster: CLUSTER,
    fence: null,
    chosen: 5,
    health: { live: true, ready: false },
    configuration: { voters: ALL.map((each) => voter(each)) },
  };
  return {
    ...observe({}),
    pods: ALL.map((each) => pod(each, { ready: false })),
    claims: claims(),
    nodes: nodes("abc"),
    answers: answers.map((answer, each) => ({ ...voter(each), ...usual, ...answer }) as unknown as Answer),
    ...changes,
  };
}

function outcome(decide: () => unknown): string {
  try {
    return String(decide());
  } catch (error) {
    expect(error).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    return (error as Error).message;
  }
}

it.each<[string, Inspection, Partial<Request>, string]>([
  ["a member is ready", inspectionOf([READY], DEAD), {}, "a quorum works"],
  ["an election runs", inspectionOf([{}, {}, EMPTY]), {}, "can elect a leader"],
  ["no tunnel works", inspectionOf([]), {}, "A quorum may work"],
  ["one tunnel fails", inspectionOf([{}, EMPTY]), {}, "do not answer: demo-2."],
  ["two volumes are empty", inspectionOf([EMPTY, EMPTY, {}]), {}, "lost [] off []"],
  ["two volumes are old copies", inspectionOf([COPIED, {}, COPIED]), {}, "lost [] off []"],
  [
    "all members crash",
    inspectionOf([], { pods: ALL.map((each) => pod(each, { running: false })) }),
    {},
    "lost [] off []",
  ],
  ["two nodes are dead", inspectionOf([{}], DEAD), {}, "lost [1,2] off [node-1,node-2]"],
  ["claims are pinned to dead nodes", inspectionOf([], { ...DEAD, pods: [] }), {}, "lost [1,2]"],
  [
    "volumes can leave dead nodes",
    inspectionOf([], { ...DEAD, pods: [], claims: claims({ movable: true }) }),
    {},
    "lost []",
  ],
  ["a member on a dead node answers", inspectionOf([{}, EMPTY], DEAD), {}, "demo-1 still answers"],
  ["a ready node is called off", inspectionOf([{}]), { nodesOff: ["node-1"] }, "reports node-1 as ready"],
  ["nodes are unreadable", inspectionOf([{}], { nodes: null }), {}, "name those with --nodes-off"],
  [
    "unreadable nodes are named",
    inspectionOf([{}, EMPTY], { nodes: null }),
    { nodesOff: ["node-2"] },
    "lost [2] off [node-2]",
  ],
  ["a volume is given up", inspectionOf([{}, EMPTY, EMPTY]), { without: ["demo-1"] }, "lost [1] off []"],
  ["a name is mistyped", inspectionOf([]), { without: ["demo1"] }, "no such member"],
  ["claims are being deleted", inspectionOf([], { claims: claims({ terminating: true }) }), {}, "would destroy"],
])("decides whether to recover when %s", (_name, inspection, flags, expected) => {
  const decide = (): string => {
    const volumes = sortVolumes(inspection, { ...RECOVER, ...flags });
    requireLostQuorum(inspection, volumes);
    return `lost [${volumes.lost.map(({ ordinal }) => ordinal)}] off [${volumes.nodesOff}]`;
  };
  expect(outcome(decide)).toContain(expected);
});

it.each<[string, Partial<Survivor>[], string, string?]>([
  ["the longest log", [{}, { intactSlot: 11, knownChosen: 7 }], "demo-1"],
  ["a later leader's log over a deposed leader's", [{ intactSlot: 99 }, { round: 2 }], "demo-1"],
  ["no log with a hole in what was chosen", [{ round: 2, intactSlot: 3 }, {}], "demo-1"],
  ["a fenced or corrupt directory that has more", [{}, { intactSlot: 11, risks: ["fenced"] }], "demo-1"],
  ["the sound one of equal directories", [{ risks: ["corrupt"] }, {}], "demo-1"],
  ["no volume of another cluster", [{ cluster: "x", intactSlot: 99 }, {}], "demo-1"],
  ["no old volume over one of an abandoned plan", [{}, { cluster: "x", revision: 99 }], "--from"],
  ["no abandoned restore over an old volume", [{}, { cluster: NEW_CLUSTER, revision: 99 }], "--from"],
  ["snapshots of an earlier cluster", [{ cluster: "x" }], "demo-0"],
  ["none of two unknown clusters", [{ cluster: "x" }, { cluster: "y" }], "--from"],
  ["no side of a fork", [{}, { forked: true }], "--from"],
  ["the side that the person names", [{ intactSlot: 99 }, { forked: true }], "demo-1", "demo-1"],
  ["no empty volume", [{}], "no usable data", "demo-1"],
  ["nothing without data", [], "synod backup restore --kubernetes demo"],
])("chooses %s", (_name, directories, expected, from = undefined) => {
  const usual = {
    cluster: CLUSTER,
    revision: 1,
    keys: 1,
    intactSlot: 10,
    knownChosen: 9,
    round: 1,
    forked: false,
    risks: [],
  };
  const all = directories.map((directory, ordinal) => ({ ...usual, ordinal, member: `demo-${ordinal}`, ...directory }));
  const inspection = inspectionOf([], { cluster: withRecovery(resource(), { command: "backup restore" }) });
  expect(outcome(() => bestSurvivor(inspection, all, from).member)).toContain(expected);
});

describe("a second run", () => {
  const begun = { cluster: withRecovery(resource(), {}) };
  const old = { cluster: withRecovery(resource(), { cluster: CLUSTER, written: true, kept: keptName(-7_200_000) }) };
  const done = { cluster: withRecovery(resource(), { cluster: CLUSTER, written: true }) };

  it.each<[string, Inspection, Partial<Request>, string]>([
    ["continues", inspectionOf([], begun), {}, "same plan"],
    ["refuses other options", inspectionOf([], begun), { from: "demo-1" }, "is unfinished"],
    ["starts over on request", inspectionOf([], begun), { startOver: true }, "new plan"],
    ["does not wait for a node that has died since", inspectionOf([], { ...begun, ...DEAD }), {}, "--start-over"],
    [
      "continues without the nodes of its plan",
      inspectionOf([], { ...DEAD, cluster: withRecovery(resource(), { nodesOff: ["node-1", "node-2"] }) }),
      {},
      "same plan",
    ],
    ["waits for the first start", inspectionOf([], { ...done, bootstrap: null }), {}, "same plan"],
    ["leaves a working cluster alone", inspectionOf([READY], done), {}, "same plan"],
    ["does not report an old run as its own", inspectionOf([READY], old), {}, "over an hour ago"],
    ["handles the next disaster after an old run", inspectionOf([{}, EMPTY, EMPTY], old), {}, "new plan"],
    ["leaves it alone in an election", inspectionOf([{}, {}], done), {}, "same plan"],
    ["does not trust a ready pod that is silent", inspectionOf([], { ...done, pods: [pod(0)] }), {}, "do not answer"],
    ["handles the next disaster", inspectionOf([{}, EMPTY, EMPTY], done), {}, "new plan"],
    ["counts no removed member", inspectionOf([{ role: "removed" }, { role: "removed" }], done), {}, "new plan"],
    ["handles another request", inspectionOf([READY], done), { verb: "backup restore" }, "new plan"],
  ])("%s", (_name, inspection, flags, expected) => {
    expect(outcome(() => (repeated(inspection, { ...RECOVER, ...flags }, 0) ? "same plan" : "new plan"))).toContain(
      expected,
    );
  });
});

it.each([
  [[READY, READY, READY], "null"],
  [[READY], "demo-1, demo-2 to answer"],
  [[READY, {}, READY], "for demo-1 to"],
  [[READY, READY, { ...READY, cluster: NEW_CLUSTER }], "for demo-2 to"],
])("succeeds only when each member serves the new cluster: %#", (answers, expected) => {
  expect(String(unconfirmed(inspectionOf(answers), { cluster: CLUSTER }))).toContain(expected);
});

it("drops a plan if a node has died, a quorum has written, or the state was replaced since", () => {
  const later = [
    inspectionOf([{}]),
    inspectionOf([{}], DEAD),
    inspectionOf([{ chosen: 6 }]),
    inspectionOf([{}], { bootstrap: { uid: "", cluster: NEW_CLUSTER, voters: [] } }),
  ];
  expect(later.map((now) => isUnchanged(inspectionOf([{}]), now, RECOVER))).toEqual([true, false, false, false]);
});

it("restores the cluster's own archive by default, and lets options replace the point of restoreFrom", () => {
  const [backup, restoreFrom] = [{ claimName: "own" }, { claimName: "other", time: "2026-01-01T00:00:00Z" }];
  expect(archiveFor(resource({ backup, restoreFrom }), {})).toEqual(backup);
  expect(archiveFor(resource({ backup, restoreFrom }), { source: "restoreFrom" })).toEqual(restoreFrom);
  expect(archiveFor(resource({ restoreFrom }), { point: { revision: 7 } })).toEqual({
    claimName: "other",
    revision: 7,
  });
  expect(() => archiveFor(resource(), {})).toThrow("names no archive");
});

it("restores to a volume on the node of the archive's volume, or to a new one", () => {
  const volumes = sortVolumes(inspectionOf([]), RECOVER);
  expect([null, "node-2", "node-7"].map((node) => firstOrdinal(volumes, node))).toEqual([0, 2, 3]);
});

it("adopts archived rules only in place of defaults that differ", () => {
  const rules = [{ namespace: "shop", may: "read" }] as const;
  expect(rulesToAdopt(resource(), rules)).toEqual(rules);
  expect(rulesToAdopt(resource(), accessRules(resource()))).toBeUndefined();
  expect(rulesToAdopt(resource({ security: { access: [] } }), rules)).toBeUndefined();
});

it("says which writes a restore loses, and whether its state comes from another cluster", () => {
  const found = inspectionOf([{ revision: 70 }, { revision: 90 }, { ...EMPTY, revision: null }]);
  expect(lostWrites(found, { cluster: `${CLUSTER}.2`, revision: 41 })).toMatch(/after revision 41 .* revision 90\.$/);
  expect(lostWrites(found, { cluster: NEW_CLUSTER, revision: 41 })).toMatch(
    `another cluster. All writes of the present cluster, ${CLUSTER},`,
  );
});

it("advises a restore only as far as the spec has an archive", () => {
  const withArchive = { cluster: resource({ backup: { claimName: "backups" } }) };
  expect(() => bestSurvivor(inspectionOf([]), [])).toThrow("If you have a backup, name it in spec.restoreFrom");
  expect(() => bestSurvivor(inspectionOf([], withArchive), [])).toThrow(
    'To restore a backup, run "synod backup restore',
  );
});
