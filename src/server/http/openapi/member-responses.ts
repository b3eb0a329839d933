import type {
  CallerRights,
  ClientLoad,
  ClientWatches,
  FoundingStatus,
  Health,
  MemberEntry,
  MemberIdentity,
  Members,
  PeerStatus,
  Status,
  UnreachablePeer,
} from "../../../api/types.ts";
import { boolean, type Fields, integer, listOf, oneOf, text, titled } from "../../../base/input/checks.ts";
import { readMemberId } from "../bootstrap-body.ts";
import { number, orNull, shape } from "./shape.ts";
import { readOrigin } from "../../../engine/storage/folder/origin.ts";

const MEMBER = { name: text, id: readMemberId, address: text };
const IDENTITY = { name: text, id: readMemberId, machine: text, cluster: orNull(text), newestStateVersion: integer };

export const identity = titled("Identity", shape<MemberIdentity>(IDENTITY));
export const health = titled("Health", shape<Health>({ works: boolean, ready: boolean, reason: text }));
export const liveness = shape({ live: boolean, reason: text });
export const reset = shape({ name: text, reset: readMemberId });
const forks = listOf(shape({ id: readMemberId, name: text }));
export const clearedForks = shape({ cleared: forks });
export const probedPeers = shape({
  unreachable: listOf(shape<UnreachablePeer>({ id: readMemberId, address: text, problem: text })),
});

const peer = shape<PeerStatus>(
  {
    ...MEMBER,
    link: oneOf("up", "dialing", "down"),
    clockSkewMs: number,
    roundTripMs: number,
    syncMs: number,
    refused: orNull(text),
  },
  ["clockSkewMs", "roundTripMs", "syncMs"],
);
const configured = listOf(shape(MEMBER));
const configuration = shape({ voters: configured, learners: configured, removed: listOf(readMemberId) });
const security = shape<Status["security"]>({
  clients: oneOf("Open", "Accept", "Require"),
  access: orNull(text),
  tls: orNull(text),
  ca: orNull(text),
  certificateExpiresMs: orNull(number),
  lastPlainRequestMs: orNull(number),
  problems: listOf(text),
});

export const status = shape<Status>(
  {
    ...IDENTITY,
    origin: readOrigin,
    role: oneOf("leader", "follower", "candidate", "learner", "removed", "fenced"),
    leader: orNull(text),
    ballot: shape({ round: integer, memberName: orNull(text), memberId: text }),
    leaderChanges: integer,
    chosen: integer,
    applied: integer,
    revision: orNull(integer),
    health,
    configuration,
    peers: listOf(peer),
    fenced: orNull(text),
    fence: orNull(
      shape<NonNullable<Status["fence"]>>(
        { kind: oneOf("corrupt", "copied", "forked", "usurper", "disk"), reason: text, chosen: integer },
        ["chosen"],
      ),
    ),
    forks,
    keys: listOf(text),
    security,
    diskFull: boolean,
    archive: shape({ expected: boolean, unarchivedMs: integer, revision: orNull(integer), error: orNull(text) }),
    cpuThrottled: number,
    timings: shape({ syncMs: number, electionTimeoutMs: number, diskStallMs: number }),
    founding: shape<FoundingStatus>(
      {
        peers: text,
        existing: boolean,
        tokenHash: text,
        calledBy: text,
        seenEmpty: listOf(readMemberId),
        founders: listOf(shape(MEMBER)),
      },
      ["tokenHash", "calledBy"],
    ),
    restoring: text,
    waiting: text,
    mismatch: text,
    etcd: text,
    version: text,
    stateVersion: integer,
  },
  ["origin", "forks", "archive", "timings", "founding", "restoring", "waiting", "mismatch", "etcd"],
);

const entry = shape<MemberEntry>({
  ...MEMBER,
  role: oneOf("voter", "learner"),
  leader: boolean,
  behind: orNull(integer),
  heardMs: orNull(number),
  caughtUp: orNull(boolean),
  health: orNull(health),
});
const MEMBERS: Fields<Members> = {
  configuration: integer,
  pending: orNull(boolean),
  members: listOf(titled("Member", entry)),
  removed: listOf(readMemberId),
};

export const members = titled("Members", shape(MEMBERS));
export const addition = shape({ ...MEMBERS, added: readMemberId });

const load = shape<ClientLoad>({
  client: text,
  reads: integer,
  writes: integer,
  writtenBytes: integer,
  watches: integer,
});

export const usage = shape({ member: text, clients: listOf(load) });
export const rights = shape<CallerRights>({ identity: orNull(text), read: listOf(text), write: listOf(text) });
const clientWatches = shape<ClientWatches>({
  client: text,
  count: integer,
  ranges: listOf(shape<ClientWatches["ranges"][number]>({ start: text, end: text })),
});
export const watches = shape({ member: text, clients: listOf(clientWatches), more: boolean });
export const errorTable = shape({
  errors: listOf(shape({ code: text, status: integer, retryable: boolean, outcomeUnknown: boolean, meaning: text })),
});
