import type { Command, RetryToken } from "../store/commands.ts";

export type { LeaseStatus, Query, QueryResult } from "../store/queries.ts";
export type { KeyRecord, LeaseId, RangeItem, RangeQuery, RangeResult } from "../store/records.ts";
export type {
  OwnPermissions,
  Quota,
  ClientLoad,
  ClientWatches,
  Consistency,
  BootstrapStatus,
  Health,
  MemberEntry,
  MemberIdentity,
  Members,
  NamedBallot,
  OpenWatches,
  PeerAddress,
  PeerStatus,
  ResetOptions,
  Status,
  UnreachablePeer,
} from "../engine/cluster/types.ts";

type WithToken = Extract<Command, { readonly retry: RetryToken }>;

/** A client command, minus the retry token for command types that have one. */
export type Write =
  | { [T in WithToken["type"]]: Omit<Extract<WithToken, { readonly type: T }>, "retry"> }[WithToken["type"]]
  | Extract<Command, { readonly type: "renewLease" }>;
