import type { Role } from "../../paxos/interface.ts";
import type { MemberSample, PeerSample } from "./sample.ts";
import { PLAIN_GAUGES } from "./plain-gauges.ts";
import { fieldRows, labelled, type Labelled, type Sampled } from "./sampled.ts";
import { FENCE_KINDS } from "../../engine/storage/directory/fence-file.ts";

const ROLES: readonly Role[] = ["leader", "follower", "candidate", "learner", "removed", "fenced"];

/** The metrics that are read from a `MemberSample` at each scrape. */
export const MEMBER_ROWS: readonly Sampled<MemberSample & { readonly longestTurnSeconds: number }>[] = [
  [
    "synod_build_info",
    "Always 1. The labels have the versions of synod and Node.js.",
    labelled(["version", "node_version"], ({ version }) => [[{ version, node_version: process.version }, 1]]),
  ],
  [
    "synod_member_info",
    "Always 1. The labels name this member and its cluster.",
    labelled(["member_name", "member_id", "cluster_id"], ({ memberName, memberId, cluster }) => [
      [{ member_name: memberName, member_id: memberId, cluster_id: cluster }, 1],
    ]),
  ],
  ["synod_is_leader", "1 while the member is the leader.", ({ role }) => role === "leader"],
  [
    "synod_leader_changes_total",
    "Elections in the cluster's log. Each member that follows a working leader reports the same number, also after a restart. Take the maximum, not the sum.",
    labelled(["cluster_id"], ({ cluster, leaderChanges }) => [[{ cluster_id: cluster }, leaderChanges]]),
  ],
  [
    "synod_outage_start_timestamp_seconds",
    "The last time before a recent or coming election at which the cluster is known to have served. Take the maximum over members and time.",
    byOutage(({ startMs }) => (startMs > 0 ? startMs / 1_000 : null)),
  ],
  [
    "synod_outage_end_timestamp_seconds",
    "The time at which the winner of a recent election began to serve. Its voters report it. Take the minimum.",
    byOutage(({ endMs }) => (endMs === null ? null : endMs / 1_000)),
  ],
  [
    "synod_role",
    "1 for the member's current role, 0 for all others.",
    labelled(["role"], (sample) => ROLES.map((role) => [{ role }, sample.role === role])),
  ],
  [
    "synod_fenced",
    "1 for the reason why the member is fenced, 0 for all others.",
    labelled(["reason"], ({ fence }) => FENCE_KINDS.map((reason) => [{ reason }, fence === reason])),
  ],
  [
    "synod_health",
    "Always 1. The reason is ok, or says why the member is not ready.",
    labelled(["reason"], ({ problem }) => [[{ reason: problem ?? "ok" }, 1]]),
  ],
  [
    "synod_queue_depth",
    "The length of each queue: writes, writesWaiting, writeBatches, proposals, reads, memberRequests, apply, heldMessages.",
    labelled(["queue"], ({ queues }) => Object.entries(queues).map(([queue, items]) => [{ queue }, items])),
  ],
  [
    "synod_eventloop_longest_turn_seconds",
    "The longest turn of the event loop since the last scrape.",
    ({ longestTurnSeconds }) => longestTurnSeconds,
  ],
  ...fieldRows(PLAIN_GAUGES),
  ["synod_peer_link_up", "1 while the member is connected to the peer.", byPeer("up")],
  [
    "synod_peer_link_refused",
    "1 while there is no link because one side refuses it. GET /v1/status says why.",
    byPeer("refused"),
  ],
  [
    "synod_peer_lag_slots",
    "The number of chosen slots the peer is missing. Only the leader reports this.",
    byPeer("lagSlots"),
  ],
  ["synod_peer_round_trip_seconds", "The recent peak of the round trip to the peer.", byPeer("roundTripSeconds")],
  ["synod_peer_queued_bytes", "The bytes in the send queue to the peer.", byPeer("queuedBytes")],
  ["synod_peer_sent_messages_total", "Messages sent to the peer.", byPeer("sentMessages")],
  [
    "synod_peer_sent_bytes_total",
    "Bytes of messages sent to the peer, without WebSocket headers.",
    byPeer("sentBytes"),
  ],
  ["synod_peer_received_messages_total", "Messages received from the peer.", byPeer("receivedMessages")],
  [
    "synod_peer_received_bytes_total",
    "Bytes of messages received from the peer, without WebSocket headers.",
    byPeer("receivedBytes"),
  ],
  [
    "synod_peer_dropped_messages_total",
    "Messages to the peer that were dropped: there was no link, or its queue was full.",
    byPeer("dropped"),
  ],
  ["synod_peer_connects_total", "Times that a link to the peer was established.", byPeer("connects")],
];

/** One series for each other member, and for each removed member that is still linked. */
export function byPeer(field: Exclude<keyof PeerSample, "name">, label = "peer"): Labelled<MemberSample> {
  return labelled([label], ({ peers }) => peers.map((peer) => [{ [label]: peer.name }, peer[field]]));
}

function byOutage(read: (outage: MemberSample["outages"][number]) => number | null): Labelled<MemberSample> {
  return labelled(["cluster_id", "election"], ({ cluster, outages }) =>
    outages.map((each) => [{ cluster_id: cluster, election: each.election }, read(each)]),
  );
}
