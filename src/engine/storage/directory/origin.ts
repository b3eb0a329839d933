import {
  boolean,
  integer,
  listOf,
  object,
  oneOf,
  textLike,
  titled,
  type Check,
  shape,
  text,
} from "../../../base/input/checks.ts";
import { ID_PATTERN, type MemberId, NAME_PATTERN, NAME_RULE } from "../../../paxos/ids.ts";
import type { MemberInfo } from "../../../paxos/configuration.ts";

export const MAX_ANCESTORS = 32;

/** An earlier cluster, and the point in its log from which the next one began. */
export interface Ancestor {
  readonly cluster: string;
  readonly slot: number;
  readonly revision: number;
}

/** The end of one timeline in an archive. */
export interface ArchivedEnd {
  readonly cluster: string;
  readonly timelineNumber: number;
  readonly revision: number;
}

/** An archive as a restore or a recovery saw it. The new cluster's first full backup records this in the archive. */
export interface SeenArchive {
  /** The timelines that the new cluster succeeds, starting with the one that its state came from. */
  readonly ends: readonly ArchivedEnd[];
  /** Whether the restore was given a cluster id, as with `--cluster`. */
  readonly byClusterId: boolean;
  /** The cluster that a person has stopped and replaced with the new one. */
  readonly replaces?: string;
}

/** Where a cluster came from. All of its members have the same origin, and it never changes. */
export interface Origin {
  readonly how: "bootstrapped" | "restored" | "imported" | "recovered";
  /** When the cluster was created, by one machine's clock, in ISO 8601. */
  readonly at: string;
  /** The revision of the state that the cluster started from. 0 if it started empty. */
  readonly revision: number;
  /**
   * The clusters that this one was restored from, newest first. Empty after an import, because an etcd snapshot names
   * no cluster.
   */
  readonly ancestors: readonly Ancestor[];
  readonly archive?: SeenArchive;
}

export function bootstrappedAt(nowMs: number): Origin {
  return { how: "bootstrapped", at: new Date(nowMs).toISOString(), revision: 0, ancestors: [] };
}

export function ageMs({ at }: Origin, nowMs: number): number {
  return nowMs - Date.parse(at);
}

export const readId = textLike(ID_PATTERN, "32 lowercase hex digits");
export const readMemberId = readId as Check<MemberId>;
export const readMemberName = textLike(NAME_PATTERN, NAME_RULE);
export const readMember = shape<MemberInfo>({ id: readMemberId, name: text, address: text });
export const readTime = textLike(
  /^[0-9]{4}(-[0-9]{2}){2}T[0-9]{2}(:[0-9]{2}){2}(\.[0-9]{3})?Z$/,
  "a time such as 2026-01-31T12:00:00Z",
);
const ancestor = object<Ancestor>({ cluster: readId, slot: integer, revision: integer }, [
  "cluster",
  "slot",
  "revision",
]);
const end = object<ArchivedEnd>({ cluster: readId, timelineNumber: integer, revision: integer }, [
  "cluster",
  "timelineNumber",
  "revision",
]);
export const readSeenArchive = object<SeenArchive>(
  { ends: listOf(end, MAX_ANCESTORS), byClusterId: boolean, replaces: readId },
  ["ends", "byClusterId"],
);

export const readOrigin = titled(
  "Origin",
  object<Origin>(
    {
      how: oneOf("bootstrapped", "restored", "imported", "recovered"),
      at: readTime,
      revision: integer,
      ancestors: listOf(ancestor, MAX_ANCESTORS),
      archive: readSeenArchive,
    },
    ["how", "at", "revision", "ancestors"],
  ),
);
