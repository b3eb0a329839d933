/** The name and the help text of each gauge without labels, by its field in `MemberSample`. */
export const PLAIN_GAUGES = {
  live: ["synod_live", "1 while the member's disk and its applying make progress."],
  ready: ["synod_ready", "1 while GET /readyz returns 200, which means that the member can serve requests."],
  forked: [
    "synod_forked",
    "1 while the alarm about a fork is raised: the log of this member or of another one differs.",
  ],
  diskFull: ["synod_disk_full", "1 while the disk has no free space except the reserve."],
  cpuThrottled: [
    "synod_cpu_throttled_ratio",
    "The share of scheduling periods in the last minute, from 0 to 1, in which the CPU limit throttled the member.",
  ],
  syncPeakSeconds: ["synod_sync_peak_seconds", "The slowest of the member's recent syncs. Its timeouts follow this."],
  electionTimeoutSeconds: [
    "synod_election_timeout_seconds",
    "The election timeout in force, or 0 before the bootstrap.",
  ],
  diskStallSeconds: [
    "synod_disk_stall_timeout_seconds",
    "How long a sync may take before the disk counts as stalled, or 0 before the bootstrap. The health check waits at least 5 s.",
  ],
  ballotRound: [
    "synod_ballot_round",
    "The round of the highest ballot the member has seen. It grows with each election.",
  ],
  writePauseSeconds: [
    "synod_write_pause_seconds",
    "The longest time for which the member's clients tried to write without success. It shows for 30 s.",
  ],
  chosenSlot: ["synod_chosen_slot", "The highest slot the member knows to be chosen."],
  appliedSlot: ["synod_applied_slot", "The highest slot the member has applied to its state."],
  snapshotSlot: ["synod_snapshot_slot", "The slot of the newest snapshot, or 0 if there is none."],
  configurationSlot: [
    "synod_configuration_slot",
    "The slot of the current configuration, or 0 if it is the first one.",
  ],
  voters: ["synod_configuration_voters", "The number of voters, or 0 before the bootstrap."],
  learners: ["synod_configuration_learners", "The number of learners."],
  quorum: ["synod_configuration_quorum", "The number of voters that form a quorum, or 0 before the bootstrap."],
  reachableVoters: [
    "synod_reachable_voters",
    "The number of live voters the member is connected to, including itself.",
  ],
  stateVersion: [
    "synod_state_version",
    "The version of the state, or 0 before the bootstrap. It rises once every member understands the next one.",
  ],
  clientBytes: ["synod_client_bytes", "The memory that clients hold on all ports."],
  clientKeptBytes: [
    "synod_client_kept_bytes",
    "The part of the clients' memory that open connections and watches take.",
  ],
  unauthenticatedBytes: [
    "synod_client_unauthenticated_bytes",
    "The part of the clients' memory that clients hold before they are admitted.",
  ],
  clientLimitBytes: ["synod_client_limit_bytes", "The most memory that clients may hold."],
  stateBytes: [
    "synod_state_bytes",
    "The memory that the member's state takes, as it counts towards the quota: keys, history, leases and sessions.",
  ],
  stateQuotaBytes: [
    "synod_state_quota_bytes",
    "The memory that the member's state may take. The smallest quota of all members applies to the cluster.",
  ],
  walBytes: ["synod_wal_bytes", "The size of the WAL."],
  walSegments: ["synod_wal_segments", "The number of WAL segments."],
  bytesSinceSnapshot: ["synod_wal_since_snapshot_bytes", "The bytes of WAL records since the newest snapshot."],
  snapshotBytes: ["synod_snapshot_bytes", "The size of the newest snapshot, or 0 if there is none."],
  unsyncedBytes: ["synod_unsynced_bytes", "The bytes of WAL records that wait for the current sync to end."],
  unchosenBytes: ["synod_unchosen_bytes", "The bytes of commands the leader has proposed that are not chosen yet."],
} as const;

export type PlainGauge = keyof typeof PLAIN_GAUGES;
