import type {
  OwnPermissions,
  ClientLoad,
  ClientWatches,
  BootstrapStatus,
  Health,
  MemberEntry,
  MemberIdentity,
  Members,
  PeerStatus,
  Status,
  UnreachablePeer,
} from "../../../api/types.ts";
import {
  about,
  boolean,
  type Fields,
  integer,
  listOf,
  oneOf,
  text,
  titled,
  shape,
  orNull,
  matching,
} from "../../../base/input/checks.ts";
import { readOrigin, readMemberId } from "../../../engine/storage/directory/origin.ts";

// The OpenAPI schemas of responses. They are written as input checks, so that the compiler compares them with their
// types.

const number = matching<number>("a number", Number.isFinite, { type: "number" });

const MEMBER = { name: text, id: readMemberId, address: text };
const IDENTITY = { name: text, id: readMemberId, machine: text, cluster: orNull(text), newestStateVersion: integer };

export const identity = shape<MemberIdentity>(IDENTITY);
export const health = titled("Health", shape<Health>({ live: boolean, ready: boolean, reason: text }));
export const liveness = shape({ live: boolean, reason: text });
export const reset = shape({ name: text, reset: readMemberId });
const forks = listOf(shape({ id: readMemberId, name: text }));
export const clearedForks = shape({ cleared: forks });
export const probedPeers = shape({
  unreachable: listOf(shape<UnreachablePeer>({ id: readMemberId, address: text, problem: text })),
});

const archive = shape<NonNullable<Status["archive"]>>({
  name: text,
  expected: boolean,
  unarchivedMs: integer,
  revision: orNull(integer),
  error: orNull(text),
  choose: orNull(text),
  warning: orNull(text),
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
    chosen: about("The highest slot that it knows to be chosen.", integer),
    applied: about("The highest slot that it has applied.", integer),
    revision: orNull(integer),
    health,
    configuration,
    peers: listOf(peer),
    fence: orNull(
      shape<NonNullable<Status["fence"]>>(
        { kind: oneOf("corrupt", "copied", "forked", "clusterIdMismatch", "disk"), reason: text, chosen: integer },
        ["chosen"],
      ),
    ),
    forks,
    keys: about("The fingerprints of the cluster keys that the member accepts.", listOf(text)),
    security,
    diskFull: boolean,
    refusals: about("Why some writes are refused: full memory, full disks, or one of etcd's alarms.", listOf(text)),
    archive: about("The worst of the archives.", archive),
    archives: listOf(archive),
    cpuThrottled: about("The share of the last minute, from 0 to 1, in which the CPU limit throttled it.", number),
    timings: shape({ syncMs: number, electionTimeoutMs: number, diskStallMs: number }),
    bootstrap: about(
      "Internal.",
      shape<BootstrapStatus>(
        {
          peers: text,
          existing: boolean,
          tokenHash: text,
          calledBy: text,
          seenEmpty: listOf(readMemberId),
          initialMembers: listOf(shape(MEMBER)),
        },
        ["tokenHash", "calledBy"],
      ),
    ),
    restoring: about("Internal.", text),
    waiting: about("Why it is not a voter yet, or why its restore is not complete.", text),
    mismatch: about("How its list of peers differs from the cluster in its directory.", text),
    etcd: about("The URL of its etcd port.", text),
    version: text,
    stateVersion: integer,
  },
  ["origin", "forks", "archive", "archives", "timings", "bootstrap", "restoring", "waiting", "mismatch", "etcd"],
);

const entry = shape<MemberEntry>({
  ...MEMBER,
  role: oneOf("voter", "learner"),
  leader: boolean,
  behind: about("The number of slots that it is behind the leader.", orNull(integer)),
  heardMs: about("The time since the leader last heard from it.", orNull(number)),
  caughtUp: orNull(boolean),
  health: orNull(health),
});
const MEMBERS: Fields<Members> = {
  configuration: about("The slot that set these members.", integer),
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
export const permissions = shape<OwnPermissions>({
  principal: orNull(text),
  read: listOf(text),
  write: listOf(text),
  quotas: listOf(shape({ client: text, prefix: text, maxBytes: integer })),
});
const clientWatches = shape<ClientWatches>({
  client: text,
  count: integer,
  ranges: listOf(shape<ClientWatches["ranges"][number]>({ start: text, end: text })),
});
export const watches = shape({ member: text, clients: listOf(clientWatches), more: boolean });
