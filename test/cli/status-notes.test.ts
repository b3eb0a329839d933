import { expect, it } from "vitest";
import type { PeerStatus, Status } from "../../src/api/service.ts";
import { statusNotes } from "../../src/cli/status-notes.ts";

const VOTERS = ["a", "b", "c"].map((name) => ({ name, id: name, address: `${name}:1` }));

type Changes = Partial<Omit<Status, "security">> & {
  readonly security?: Partial<Status["security"]>;
  readonly links?: Readonly<Record<string, Partial<PeerStatus>>>;
};

/** The status of a healthy member of a secured cluster, with these changes. Each has its own certificate. */
function member(name: string, { security, links, ...changes }: Changes = {}): Status {
  const peers = VOTERS.filter(({ id }) => id !== name);
  return {
    name,
    id: name,
    cluster: "one",
    leader: "a",
    fence: null,
    health: { ready: true },
    refusals: [],
    stateVersion: 1,
    newestStateVersion: 1,
    configuration: { voters: VOTERS, learners: [] },
    peers: peers.map((peer) => ({ ...peer, link: "up", refused: null, ...links?.[peer.name] })),
    security: { clients: "Require", access: "new", tls: name, problems: [], ...security },
    ...changes,
  } as Status;
}

/** How each member differs from a healthy one, or null if it does not answer. a is asked first. */
interface Cluster {
  readonly a?: Changes;
  readonly b?: Changes | null;
  readonly c?: Changes | null;
  readonly given?: readonly Status[];
}

const DOWN = { link: "down" } as const;
const REFUSED = { link: "down", refused: "wrong key" } as const;
const OPEN = { clients: "Open", access: null } as const;
const EMPTY = { id: "empty", cluster: null, peers: [], security: OPEN };
const BROKEN = { security: { problems: ["tls.pem is missing."] } };
const NEWER = { newestStateVersion: 2 };
const CUT_OFF = { leader: null, links: { b: DOWN, c: DOWN } };
const CORRUPT = { fence: { kind: "corrupt", reason: "bad checksum" } } as const;

const DIFFER = "The members differ in access.json. A client gets the rules of the member that it reaches.";
const NO_MAJORITY = "This member cannot reach a majority: there is no link to b at b:1 and c at c:1.";
const CHECK = "Where a member runs, check its keys, its certificates and the network.";
const RECOVER = "If their data is lost for good, see `synod recover --help`.";
const MOVE =
  "If members have new addresses, run `synod member move` with the URLs of all members. " +
  "Under `synod etcd`, restore the old addresses instead, and move one member at a time.";
const unchecked = (names: string): string =>
  `Not checked from here: the disks and security files of ${names}. To ask them, give --endpoint a URL for each member, or set SYNOD_KEY_DIR in place of SYNOD_CREDENTIALS.`;
const update = (who: string): string =>
  `New kinds of requests are refused until the state version rises. That needs the new release, without --hold-state-version, on ${who}.`;

it.each<[string, Cluster, string[]]>([
  ["a healthy cluster", {}, []],
  ["an open cluster", { a: { security: OPEN }, b: { security: OPEN }, c: { security: OPEN } }, []],
  ["a member that is down", { a: { links: { c: DOWN } }, c: null }, []],
  ["a port-forward", { b: null, c: null }, [unchecked("b, c")]],
  ["an empty member without access.json", { c: { ...EMPTY, waiting: "Why." } }, ["c waits. Why."]],
  ["an empty member that was not added", { given: [member("d", { ...EMPTY, waiting: "Why." })] }, ["d waits. Why."]],
  ["a broken file", { b: BROKEN, given: [member("b", BROKEN)] }, ["b reports: tls.pem is missing."]],
  ["the same problem twice", { a: BROKEN, c: BROKEN }, ["a, c report: tls.pem is missing."]],
  [
    "an old access.json",
    { c: { security: { access: "old" } } },
    [`${DIFFER}\n  a, b: clients Require, access.json new\n  c: clients Require, access.json old`],
  ],
  [
    "an open member",
    { b: { security: OPEN } },
    [
      `${DIFFER}\n  a, c: clients Require, access.json new\n  b: clients Open, no access.json\n` +
        "WARNING: anybody can read and write through b.",
    ],
  ],
  [
    "refused links",
    { a: { links: { c: REFUSED } }, b: { links: { c: REFUSED } }, c: { links: { a: REFUSED, b: REFUSED } } },
    ["a, b report: The link to c is refused: wrong key", "c reports: The links to a, b are refused: wrong key"],
  ],
  ["a refused dial beside a link that is up", { b: { links: { c: { refused: "too many links" } } } }, []],
  [
    "a member that all others refuse",
    { a: { leader: null, links: { b: REFUSED, c: REFUSED } }, b: null, c: null },
    [
      "This member cannot reach a majority: there is no link to b at b:1 (refused: wrong key) and c at c:1 " +
        `(refused: wrong key). ${CHECK} ${MOVE}`,
      "a reports: The links to b, c are refused: wrong key",
    ],
  ],
  ["a member that is cut off from running ones", { a: CUT_OFF }, [`${NO_MAJORITY} ${CHECK} ${MOVE}`]],
  ["a majority that runs", { a: CUT_OFF, c: null }, [`${NO_MAJORITY} ${CHECK} If c is down, start it. ${MOVE}`]],
  [
    "a silent majority",
    { a: CUT_OFF, b: null, c: null },
    [`${NO_MAJORITY} If b or c is down, start it. ${RECOVER} ${MOVE}`],
  ],
  ["a majority without data", { a: CUT_OFF, b: EMPTY, c: CORRUPT }, [`${NO_MAJORITY} ${RECOVER} ${MOVE}`]],
  [
    "a clock that differs",
    { a: { links: { b: { clockSkewMs: 90_000 } } }, b: { links: { a: { clockSkewMs: -90_000 } } } },
    ["a reports: The clock of b is 90 s ahead."],
  ],
  ["an update that has not reached the first member", { b: NEWER, c: NEWER }, [update("a")]],
  [
    "an older and a silent member",
    { a: { ...NEWER, links: { c: DOWN } }, c: null },
    [update("b, and an answer from c")],
  ],
  [
    "a new store with a member that has never answered",
    { a: { ...NEWER, machine: "store", links: { c: DOWN } }, b: NEWER, c: null },
    ["Writes get no time and no author until the state version rises. That needs an answer from c."],
  ],
  ["a state version that is held back", { a: NEWER, b: NEWER, c: NEWER }, []],
  ["a finished update", { a: { ...NEWER, stateVersion: 2 }, b: { ...NEWER, ...EMPTY }, c: null }, [unchecked("c")]],
  [
    "an endpoint of another cluster",
    { given: [member("b"), member("x", { ...BROKEN, cluster: "two" })] },
    [
      "WARNING: the endpoints belong to different clusters. The table shows only the first of these.\n" +
        "  a, b: cluster one\n  x: cluster two",
    ],
  ],
  [
    "control characters",
    { b: { waiting: "\x1b[2J", security: { problems: ["one\ntwo"] } } },
    ["b waits. \\x1b[2J", "b reports: one\\ntwo"],
  ],
])("the notes for %s", (_, { a, b, c, given = [] }, notes) => {
  const first = member("a", a);
  const others = first.peers.map((peer) => {
    const changes = peer.name === "b" ? b : c;
    return { peer, found: changes === null ? null : member(peer.name, changes) };
  });
  expect(statusNotes({ first, others, given })).toBe(notes.map((note) => `\n${note}\n`).join(""));
});
