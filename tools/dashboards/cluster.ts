import { dashboard } from "./dashboard.ts";
import { AT_REST, problemsNow, QUORUM, quorumNow, rolesOverTime } from "./health.ts";
import { bars, figure, heat, lines, meter, type State, states, table } from "./panel.ts";
import { CLUSTER_VARIABLES, counted, ELECTION_ANNOTATIONS, incidents, OF, rate, WRITES } from "./queries.ts";

const quantile = (q: number, metric: string, by: string): string =>
  `histogram_quantile(${q}, sum by (${by}) (${rate(`${metric}_bucket`)}))`;
/** Restricts a metric that every Node.js process exports to cluster members. */
const ofMembers = (series: string): string => `${series} and on (namespace, pod) synod_is_leader{${OF}}`;

const BAD: readonly State[] = [
  { value: 0, text: "no", means: "passive" },
  { value: 1, text: "yes", means: "down" },
];
const LINK: readonly State[] = [
  { value: 0, text: "down", means: "down" },
  { value: 1, text: "up", means: "well" },
];

const overview = {
  height: 3,
  width: [5, 3, 3, 4, 5, 4],
  panels: [
    quorumNow(),
    figure(
      "Ready members",
      { expr: `${QUORUM} < 0 or sum(max by (pod) (synod_ready{${OF}})) or ${QUORUM} == 0`, legend: "ready" },
      { description: "Members that are ready to receive requests." },
      [{ value: 0, text: "0", means: "failure" }, ...AT_REST],
    ),
    figure(
      "Voters",
      { expr: `max(synod_configuration_voters{${OF}})`, legend: "voters" },
      { description: "Voters in the current configuration." },
    ),
    figure(
      "Writes",
      { expr: WRITES, legend: "writes" },
      { unit: "ops", description: "Applied puts, deletes and transactions." },
    ),
    meter(
      "Commit time, 99th percentile",
      { expr: quantile(0.99, "synod_commit_duration_seconds", "le"), legend: "p99" },
      0.5,
      {
        unit: "s",
        description: "Time from proposing a slot until it is chosen.",
      },
    ),
    meter(
      "Memory quota used",
      {
        expr: `round(max(synod_state_bytes{${OF}} - synod_history_bytes{${OF}}) / min(synod_state_quota_bytes{${OF}} > 0), 0.01)`,
        legend: "used",
      },
      0.8,
      { unit: "percentunit", description: "Without history. At 100%, writes that grow the state are refused." },
    ),
  ],
};

const where = { height: 7, width: [16, 8], panels: [rolesOverTime(), problemsNow()] };

const slowMembers = {
  height: 6,
  width: 8,
  panels: [
    lines(
      "Sync time, 99th percentile",
      [{ expr: quantile(0.99, "synod_sync_duration_seconds", "pod, le"), legend: "{{pod}}" }],
      {
        unit: "s",
        description: "Time of a write to the log including fdatasync. A commit needs the syncs of a quorum.",
      },
    ),
    lines(
      "Longest event loop turn",
      [{ expr: `max by (pod) (synod_eventloop_longest_turn_seconds{${OF}})`, legend: "{{pod}}" }],
      { unit: "s", description: "Since the last scrape. A member answers nothing else during a turn." },
    ),
    lines("Replication lag", [{ expr: `max by (peer) (synod_peer_lag_slots{${OF}})`, legend: "{{peer}}" }], {
      description: "Chosen slots that each member does not have yet, according to the leader.",
    }),
  ],
};

const leadership = {
  title: "Leadership",
  height: 8,
  width: 12,
  panels: [
    table(
      "Members",
      `max by (pod, role, version) ((synod_role{${OF}} == 1) * on (job, instance, pod) group_left (version) synod_build_info{${OF}})`,
      { pod: "Member", role: "Role", version: "Version" },
      { description: "Current role and version of each member that answers." },
    ),
    bars(
      "Campaigns",
      [
        { expr: `sum(${counted("synod_prevotes_started_total")})`, legend: "pre-votes" },
        { expr: `sum(${counted("synod_elections_started_total")})`, legend: "started" },
        { expr: `sum(${counted("synod_elections_won_total")})`, legend: "won" },
        { expr: `sum(${counted("synod_elections_lost_total")})`, legend: "lost" },
      ],
      {
        description:
          "A member starts with a pre-vote, which checks whether it could win. Only then does it start a campaign.",
      },
    ),
    bars("Leaders that stepped down", [incidents("synod_stepdowns_total", "reason")], {
      means: "warning",
      description: "By reason. A leader that crashes, or whose pod is deleted, is usually missing here.",
    }),
    lines("Connected voters", [{ expr: `max by (pod) (synod_reachable_voters{${OF}})`, legend: "{{pod}}" }], {
      description: "The live voters that each member reaches, including itself. A leader needs a quorum.",
    }),
  ],
};

const latency = {
  title: "Latency",
  height: 8,
  width: 12,
  panels: [
    lines(
      "Commit time",
      [
        { expr: quantile(0.5, "synod_commit_duration_seconds", "le"), legend: "median" },
        { expr: quantile(0.99, "synod_commit_duration_seconds", "le"), legend: "99th percentile" },
        { expr: quantile(0.999, "synod_commit_duration_seconds", "le"), legend: "99.9th percentile" },
      ],
      { unit: "s", description: "Time from proposing a slot until it is chosen, at the leader." },
    ),
    heat("Distribution of commit times", `sum by (le) (${rate("synod_commit_duration_seconds_bucket")})`, {
      description: "Chosen slots per second, by commit time.",
    }),
  ],
};

const throughput = {
  title: "Throughput",
  height: 8,
  width: 8,
  panels: [
    lines("Commands", [{ expr: `sum by (kind) (${rate("synod_commands_total")})`, legend: "{{kind}}" }], {
      unit: "ops",
      description: "Applied commands by kind, counted by the member that proposed them.",
    }),
    lines(
      "Reads",
      [{ expr: `sum by (consistency, outcome) (${rate("synod_reads_total")})`, legend: "{{consistency}} {{outcome}}" }],
      { unit: "ops", means: { ".* failed": "failure" }, description: "By consistency and outcome." },
    ),
    bars("Failed proposals", [incidents("synod_proposals_total", "outcome", `${OF}, outcome!="chosen"`)], {
      means: "failure",
      description: "Commands that were not chosen, or whose outcome is unknown.",
    }),
    lines(
      "Commands per sync",
      [
        {
          expr: `sum(${rate("synod_commands_total")}) / sum(${rate("synod_sync_duration_seconds_count")} and on (namespace, pod) synod_is_leader{${OF}} == 1)`,
          legend: "commands per sync",
        },
      ],
      { unit: "none", description: "Average number of commands that share one disk sync of the leader." },
    ),
    lines("Log writes", [{ expr: `sum by (pod) (${rate("synod_wal_written_bytes_total")})`, legend: "{{pod}}" }], {
      unit: "Bps",
      description: "Bytes written to the WAL and synced.",
    }),
    lines("Queues", [{ expr: `max by (queue) (synod_queue_depth{${OF}})`, legend: "{{queue}}" }], {
      description: "The longest queue of each kind. Requests that find a queue full are rejected as busy.",
    }),
  ],
};

const replication = {
  title: "Replication and connections",
  height: 8,
  width: 12,
  panels: [
    lines(
      "Chosen but not applied",
      [{ expr: `max by (pod) (synod_chosen_slot{${OF}} - synod_applied_slot{${OF}})`, legend: "{{pod}}" }],
      { description: "Slots that each member knows to be chosen but has not applied yet." },
    ),
    lines("Not chosen yet", [{ expr: `max by (pod) (synod_unchosen_bytes{${OF}})`, legend: "{{pod}}" }], {
      unit: "bytes",
      description: "Bytes that the leader has proposed and no quorum has acknowledged yet.",
    }),
    states(
      "Connections",
      [{ expr: `min by (pod, peer) (synod_peer_link_up{${OF}})`, legend: "{{pod}} to {{peer}}" }],
      LINK,
      {
        description: "Each pair of members has one connection, reported by both sides.",
      },
    ),
    lines(
      "Sent to peers",
      [{ expr: `sum by (pod, peer) (${rate("synod_peer_sent_bytes_total")})`, legend: "{{pod}} to {{peer}}" }],
      { unit: "Bps", description: "Bytes of messages sent." },
    ),
    lines(
      "Waiting to be sent",
      [{ expr: `max by (pod, peer) (synod_peer_queued_bytes{${OF}})`, legend: "{{pod}} to {{peer}}" }],
      { unit: "bytes", description: "Bytes queued because the peer or the network is slower than the sender." },
    ),
    bars(
      "New connections",
      [{ expr: `sum by (pod, peer) (${counted("synod_peer_connects_total")})`, legend: "{{pod}} to {{peer}}" }],
      { description: "Repeated new connections to the same peer mean that they keep breaking." },
    ),
    bars(
      "Dropped messages",
      [
        {
          expr: `sum by (pod, peer) (${counted("synod_peer_dropped_messages_total")})`,
          legend: "{{pod}} to {{peer}}",
        },
      ],
      { description: "Messages to peers that are disconnected or too slow. The protocol repeats them later." },
    ),
    states(
      "Refused connections",
      [{ expr: `max by (pod, peer) (synod_peer_link_refused{${OF}})`, legend: "{{pod}} to {{peer}}" }],
      BAD,
      {
        description:
          "One side refused the connection: different keys or clusters, a removed member or a copied volume.",
      },
    ),
  ],
};

const storage = {
  title: "Storage",
  height: 8,
  width: 8,
  panels: [
    lines("WAL size", [{ expr: `max by (pod) (synod_wal_bytes{${OF}})`, legend: "{{pod}}" }], {
      unit: "bytes",
      description: "Truncated after each snapshot.",
    }),
    lines(
      "Log since the last snapshot",
      [{ expr: `max by (pod) (synod_wal_since_snapshot_bytes{${OF}})`, legend: "{{pod}}" }],
      {
        unit: "bytes",
        description:
          "A restart replays this part. The next snapshot is due at 32 MiB, or at half the size of the last one.",
      },
    ),
    lines("Snapshot size", [{ expr: `max by (pod) (synod_snapshot_bytes{${OF}})`, legend: "{{pod}}" }], {
      unit: "bytes",
      description: "Size of the latest snapshot.",
    }),
    lines(
      "State size",
      [
        { expr: `max(synod_keys{${OF}})`, legend: "keys" },
        { expr: `max(synod_sessions{${OF}})`, legend: "sessions" },
        { expr: `max(synod_idempotency_keys{${OF}})`, legend: "idempotency keys" },
      ],
      { description: "Entries in the replicated state." },
    ),
    states("Disk full", [{ expr: `max by (pod) (synod_disk_full{${OF}})`, legend: "{{pod}}" }], BAD, {
      description: "Whether only the reserve is left.",
    }),
    states("Fenced", [{ expr: `max by (pod) (synod_fenced{${OF}})`, legend: "{{pod}}" }], BAD, {
      description: "Whether the member has stopped voting and serving. Its log says why.",
    }),
  ],
};

const archive = {
  title: "Backup",
  height: 8,
  width: 12,
  panels: [
    lines(
      "Oldest write that is not archived",
      [{ expr: `max(synod_unarchived_age_seconds{${OF}} and synod_ready{${OF}} == 1)`, legend: "age" }],
      { unit: "s", description: "A restore would lack the writes of this time. Without an archiver, it only grows." },
    ),
    states("Contested archive", [{ expr: `max by (pod) (synod_archive_contested{${OF}})`, legend: "{{pod}}" }], BAD, {
      description: "Whether another timeline keeps a restore from giving this cluster's state. See synod status.",
    }),
  ],
};

const memory = {
  title: "Memory",
  height: 8,
  width: 8,
  panels: [
    lines(
      "Memory of the state",
      [
        { expr: `max by (pod) (synod_state_bytes{${OF}})`, legend: "{{pod}}" },
        { expr: `min(synod_state_quota_bytes{${OF}} > 0)`, legend: "smallest quota" },
      ],
      {
        unit: "bytes",
        means: { "smallest quota": "passive" },
        description: "Writes that grow the state are refused while any member has reached the smallest quota.",
      },
    ),
    lines(
      "Current values and history",
      [
        { expr: `max(synod_current_values_bytes{${OF}})`, legend: "current values" },
        { expr: `max(synod_history_bytes{${OF}})`, legend: "history" },
      ],
      { unit: "bytes", description: "History is compacted after a while, or when it takes a quarter of the quota." },
    ),
    lines(
      "Revisions that can be read",
      [{ expr: `max(synod_revision{${OF}}) - max(synod_compact_revision{${OF}})`, legend: "revisions" }],
      { description: "From the last compaction to now. A watch that is further behind must start over." },
    ),
  ],
};

const coordination = {
  title: "Clients and limits",
  height: 8,
  width: 12,
  panels: [
    bars("Limits reached", [incidents("synod_limits_reached_total", "limit")], {
      means: "failure",
      description: "Times that a limit refused a client, or made it wait.",
    }),
    lines(
      "Leases",
      [
        { expr: `max(synod_leases{${OF}})`, legend: "leases" },
        { expr: `max(synod_leased_keys{${OF}})`, legend: "keys with a lease" },
      ],
      { description: "Every held lock, and everybody who waits for one, has a key with a lease." },
    ),
    lines("Watches", [{ expr: `max by (pod) (synod_watches{${OF}})`, legend: "{{pod}}" }], {
      description: "Open watches of each member.",
    }),
    lines("Lag of the slowest watch", [{ expr: `max by (pod) (synod_watch_lag_seconds{${OF}})`, legend: "{{pod}}" }], {
      unit: "s",
      description: "The age of the oldest change that a watch has not been sent yet.",
    }),
  ],
};

const processes = {
  title: "Processes",
  height: 8,
  width: 8,
  panels: [
    lines(
      "CPU",
      [{ expr: ofMembers(`max by (namespace, pod) (${rate("process_cpu_seconds_total")})`), legend: "{{pod}}" }],
      { unit: "percentunit", description: "CPU cores used." },
    ),
    lines(
      "Memory",
      [{ expr: ofMembers(`max by (namespace, pod) (process_resident_memory_bytes{${OF}})`), legend: "{{pod}}" }],
      { unit: "bytes", description: "Resident memory." },
    ),
    lines(
      "Uptime",
      [{ expr: ofMembers(`time() - max by (namespace, pod) (process_start_time_seconds{${OF}})`), legend: "{{pod}}" }],
      { unit: "s", description: "Time since each process started." },
    ),
  ],
};

export const CLUSTER_DASHBOARD = dashboard({
  uid: "synod-cluster",
  title: "Synod / Cluster",
  description: "A Paxos cluster: its latency, throughput and the health of its members.",
  variables: CLUSTER_VARIABLES,
  annotations: [ELECTION_ANNOTATIONS],
  sections: [
    overview,
    where,
    slowMembers,
    leadership,
    latency,
    throughput,
    replication,
    storage,
    archive,
    memory,
    coordination,
    processes,
  ],
});
