import { integer, listOf, object, oneOf, textLike, titled } from "../../../base/input/checks.ts";
import { ID_PATTERN } from "../../../paxos/ids.ts";

export const MAX_ANCESTORS = 32;

/** An earlier cluster, and the point in its history from which the next one began. */
export interface Ancestor {
  readonly cluster: string;
  readonly slot: number;
  readonly revision: number;
}

/** Where a cluster came from. All of its members have the same origin, and it never changes. */
export interface Origin {
  readonly how: "founded" | "restored" | "imported" | "recovered";
  /** When it began according to one machine's clock, in ISO 8601. */
  readonly at: string;
  /** The revision of the state that it began from. 0 if it began from nothing. */
  readonly revision: number;
  /** The predecessor comes first. A snapshot of etcd names none. */
  readonly ancestors: readonly Ancestor[];
}

export function foundedAt(nowMs: number): Origin {
  return { how: "founded", at: new Date(nowMs).toISOString(), revision: 0, ancestors: [] };
}

export function ageMs({ at }: Origin, nowMs: number): number {
  return nowMs - Date.parse(at);
}

export const readId = textLike(ID_PATTERN, "32 lowercase hex digits");
export const readTime = textLike(
  /^[0-9]{4}(-[0-9]{2}){2}T[0-9]{2}(:[0-9]{2}){2}(\.[0-9]{3})?Z$/,
  "a time such as 2026-01-31T12:00:00Z",
);
const ancestor = object<Ancestor>({ cluster: readId, slot: integer, revision: integer }, [
  "cluster",
  "slot",
  "revision",
]);

export const readOrigin = titled(
  "Origin",
  object<Origin>(
    {
      how: oneOf("founded", "restored", "imported", "recovered"),
      at: readTime,
      revision: integer,
      ancestors: listOf(ancestor, MAX_ANCESTORS),
    },
    ["how", "at", "revision", "ancestors"],
  ),
);
