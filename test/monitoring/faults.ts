// Each fault with all its effects on the metrics, and the alerts that it may raise.

/** Values in promtool's notation, one for each minute. A number is constant, and null ends a series. */
export type Series = Readonly<Record<string, string | number | null>>;

const ALL = "abc";
/** `pods` has one letter for each member. */
function on(pods: string, series: Series): Series {
  const labelled = (name: string, pod: string): string =>
    name.includes("{") ? name.replace("{", `{pod="${pod}",`) : `${name}{pod="${pod}"}`;
  return Object.fromEntries(
    pods.split("").flatMap((pod) => Object.entries(series).map(([name, values]) => [labelled(name, pod), values])),
  );
}
const both = (...parts: readonly Series[]): Series => Object.assign({}, ...parts);
const links = (from: string, to: string, up: number): Series =>
  both(...to.split("").map((peer) => on(from.replace(peer, ""), { [`synod_peer_link_up{peer="${peer}"}`]: up })));
const grows = (perMinute: number): string => `0+${perMinute}x90`;
const histogram = (name: string, fast: number, slow: number): Series => ({
  [`${name}_bucket{le="0.2"}`]: grows(fast),
  [`${name}_bucket{le="2"}`]: grows(fast + slow),
  [`${name}_bucket{le="+Inf"}`]: grows(fast + slow),
});
const RESOURCE = 'paxos_namespace="n",paxos_cluster="c"';
const condition = (type: string, status: string, reason: string, values: string | number = 1): Series => ({
  [`synod_controller_condition{${RESOURCE},type="${type}",status="${status}",reason="${reason}"}`]: values,
});

const LEASE = 'synod_controller_lease_held{pod="active"}';
const ELECTIONS = 'synod_leader_changes_total{cluster_id="1"}';
export const HEALTHY = both(
  on(ALL, {
    up: 1,
    synod_ready: 1,
    synod_is_leader: 0,
    synod_configuration_quorum: 2,
    [ELECTIONS]: 40,
    synod_state_bytes: 95,
    synod_history_bytes: 50,
    synod_state_quota_bytes: 100,
    synod_archiver_expected: 1,
    synod_certificate_start_timestamp_seconds: 0,
    synod_certificate_expiry_timestamp_seconds: 0,
  }),
  links(ALL, ALL, 1),
  { [LEASE]: 1, 'synod_controller_lease_held{pod="standby"}': 0, [`synod_controller_members_desired{${RESOURCE}}`]: 3 },
);

const without = (pattern: string): Series =>
  Object.fromEntries(Object.keys(HEALTHY).flatMap((name) => (new RegExp(pattern).test(name) ? [[name, null]] : [])));
const gone = (pods: string): Series => both(links(ALL, pods, 0), without(`pod="[${pods}]"`));
const silent = (pods: string): Series => both(gone(pods), on(pods, { up: 0 }));
const cut = (pod: string, others: string): Series => both(links(pod, others, 0), links(others, pod, 0));
const degraded = (reason: string): Series => condition("Degraded", "True", reason);
const unready = (pods: string, reason: string): Series =>
  on(pods, { synod_ready: 0, [`synod_health{reason="${reason}"}`]: 1, synod_unarchived_age_seconds: grows(60) });
const fenced = (kind: string): Series =>
  both(unready("c", "fenced"), cut("c", "ab"), on("c", { [`synod_fenced{reason="${kind}"}`]: 1 }));

const NO_CONTROLLER = without("controller");
const OTHER_CONTROLLER = { 'synod_controller_lease_held{namespace="other"}': 1 };
const ERRORS = { 'synod_controller_reconciles_total{outcome="failed"}': grows(2) };
const PROGRESS = condition("Reconciling", "True", "InProgress");
const ONE_SHORT = both(condition("Ready", "False", "MembersNotReady"), PROGRESS, ERRORS);
const NO_BACKUP = condition("BackedUp", "False", "BackupFailing");
const OUTAGE = both(
  condition("Ready", "False", "NoQuorum"),
  condition("Quorate", "False", "NoQuorum"),
  NO_BACKUP,
  ERRORS,
);
const CONTROLLER_CUT_OFF = both(
  condition("Ready", "False", "CannotTell"),
  condition("Quorate", "Unknown", "CannotTell"),
  PROGRESS,
);
const LAG = on("a", { 'synod_peer_lag_slots{peer="c"}': 20_000 });
const LIMIT = on("ab", { 'synod_limits_reached_total{limit="memory"}': grows(9) });
const WATCH_LAG = on("ab", { synod_watch_lag_seconds: 40 });
const SLOW_COMMITS = on("a", histogram("synod_commit_duration_seconds", 100, 100));
const SLOW_DISKS = on(ALL, histogram("synod_sync_duration_seconds", 100, 100));
const FLAPPING = on(ALL, { [ELECTIONS]: "40+1x90" });
const THROTTLED = on(ALL, { synod_cpu_throttled_ratio: 0.5 });
const UNARCHIVED = on("ab", { synod_unarchived_age_seconds: grows(60) });
const LOST_NODE = both(silent("c"), ONE_SHORT, LAG, degraded("NodeDown"));
const FORK = both(on(ALL, { synod_forked: 1 }), degraded("LogForked"));
const LOW_MEMORY = on(ALL, { synod_history_bytes: 0 });

/** By the alerts that they raise, as "Name" or "Name/member". Each strikes a healthy cluster. */
export const FAULTS: Readonly<Record<string, Readonly<Record<string, readonly Series[]>>>> = {
  "": {
    "nothing happens": [],
    "members without a certificate are open on purpose": [on(ALL, { synod_plain_requests_total: grows(5) })],
    "a pod restarts": [on("ab", { 'synod_peer_link_up{peer="c"}': "0x3 1x90" })],
    "an election meets a scrape": [on(ALL, { synod_ready: "0 1x90" })],
    "the cluster is stopped": [gone(ALL), condition("Quorate", "False", "Stopped")],
    "the cluster is deleted": [gone(ALL), without("desired")],
    "one of two installations is removed": [gone(ALL), NO_CONTROLLER, OTHER_CONTROLLER],
    "a new cluster has the old name": [
      without("leader_changes"),
      on(ALL, { 'synod_leader_changes_total{cluster_id="2"}': 1 }),
    ],
    "a new cluster with the old name starts slowly": [
      silent(ALL),
      PROGRESS,
      condition("Quorate", "False", "NotBootstrapped"),
    ],
    "an idle member has rare slow syncs": [on("a", histogram("synod_sync_duration_seconds", 0, 0.5))],
    "a learner is not ready, and has old news": [unready("c", "learner"), on("c", { synod_archive_contested: 1 })],
    "the cluster has no archiver": [UNARCHIVED, on(ALL, { synod_archiver_expected: 0 })],
    "the spec accepts plain clients": [condition("Secure", "False", "PlainClientsAccepted")],
    "reconciliations fail for a minute": [{ 'synod_controller_reconciles_total{outcome="failed"}': "0 50x90" }],
  },
  Unavailable: {
    "two members are down": [silent("bc"), unready("a", "noLeader"), OUTAGE, degraded("PodFailing")],
    "all pods are gone": [gone(ALL), OUTAGE],
    "two nodes die, and their pods still look ready": [silent("bc"), unready("a", "noLeader"), CONTROLLER_CUT_OFF],
    "the members and the controller are down": [silent(ALL), NO_CONTROLLER],
    "all links are cut": [links(ALL, ALL, 0), unready(ALL, "noLeader"), OUTAGE, LIMIT, degraded("NoLeader")],
    "large packets get lost": [unready(ALL, "cannotCommit"), OUTAGE, FLAPPING],
    "two disks hang": [unready("bc", "diskStalled"), unready("a", "cannotCommit"), OUTAGE, degraded("MemberFailing")],
    "all disks wait for space": [unready(ALL, "diskStalled"), on(ALL, { synod_disk_full: 1 }), OUTAGE],
    "all volumes are lost": [
      unready(ALL, "notBootstrapped"),
      on(ALL, { synod_configuration_quorum: 0 }),
      OUTAGE,
      degraded("AllVolumesLost"),
    ],
  },
  Forked: {
    "one member has a different log": [FORK, fenced("forked"), ONE_SHORT],
    "no side of a fork has a quorum": [FORK, unready(ALL, "forked"), OUTAGE],
  },
  DiskFull: {
    "all disks fill": [on(ALL, { synod_disk_full: 1 }), FLAPPING],
    "one disk waits for space": [on("c", { synod_disk_full: 1 }), unready("c", "diskStalled"), LAG, ONE_SHORT],
  },
  MemoryFull: {
    "the state nears its quota": [LOW_MEMORY],
    "the state reaches its quota": [LOW_MEMORY, on("a", { 'synod_proposals_total{outcome="memoryFull"}': grows(5) })],
  },
  "DiskFailing/c": {
    "a disk hangs": [unready("c", "diskStalled"), LAG, ONE_SHORT, degraded("MemberFailing")],
    "a log is corrupt": [fenced("corrupt"), ONE_SHORT, degraded("MemberFailing")],
    "a running member finds corruption": [on("c", { synod_disk_corruptions_total: "0 1x90" })],
  },
  "MemberDown/c": {
    "a node is lost": [LOST_NODE],
    "a member is cut off": [cut("c", "ab"), unready("c", "noLeader"), LAG, ONE_SHORT],
    "the controller is cut off with a member": [
      cut("c", "ab"),
      unready("c", "noLeader"),
      CONTROLLER_CUT_OFF,
      degraded("PodFailing"),
      NO_BACKUP,
    ],
  },
  MemberDown: {
    "one link is cut": [cut("c", "a"), unready("c", "noContact"), LAG, ONE_SHORT],
    "a link works in one direction": [unready("c", "unheard"), ONE_SHORT],
  },
  Slow: {
    "a CPU limit is low": [THROTTLED],
    "a CPU limit is far too low": [THROTTLED, SLOW_DISKS, SLOW_COMMITS, FLAPPING, WATCH_LAG, degraded("CpuThrottled")],
    "the disks are slow": [SLOW_DISKS],
    "the network is slow": [SLOW_COMMITS, LIMIT],
    "links stall at times": [FLAPPING],
    "a learner does not catch up": [LAG, PROGRESS],
    "a voter stays behind": [unready("c", "behind"), ONE_SHORT],
  },
  ClientLimit: { "a client fills the memory of two members": [LIMIT], "a client reads slowly": [WATCH_LAG] },
  BackupFailed: {
    "an archiver stops that no controller manages": [UNARCHIVED],
    "the bucket fails": [UNARCHIVED, NO_BACKUP],
    "the bucket's Secret is missing": [NO_BACKUP, degraded("SpecUnmet")],
  },
  BackupContested: {
    "a drill shares the archive": [
      on(ALL, { synod_archive_contested: 1 }),
      condition("BackedUp", "False", "Contested"),
    ],
  },
  CertificateNotRenewed: {
    "a certificate expires": [
      on(ALL, { synod_certificate_start_timestamp_seconds: 1, synod_certificate_expiry_timestamp_seconds: 60 }),
      condition("Secure", "False", "CredentialsUnusable"),
    ],
  },
  PlainClients: {
    "clients use no TLS": [
      on(ALL, { synod_plain_requests_total: grows(5), synod_certificate_expiry_timestamp_seconds: 1e9 }),
    ],
  },
  ConditionUnhealthy: {
    "a further member finds no node": [ONE_SHORT, degraded("PodFailing")],
    "a change does not finish": [PROGRESS],
    "the controller reaches no member": [CONTROLLER_CUT_OFF],
    "the controller reaches no member, and only it is scraped": [gone(ALL), CONTROLLER_CUT_OFF],
    "one zone has the quorum": [condition("Spread", "False", "PoorlySpread")],
    "a password cannot be used": [condition("Secure", "False", "CredentialsUnusable")],
    "a problem changes its reason": [
      condition("Degraded", "True", "SpecUnmet", "1x9 stale"),
      condition("Degraded", "True", "SpecRefused", "_x10 1x9 stale"),
    ],
  },
  ControllerDown: {
    "the controller is gone": [NO_CONTROLLER],
    "the controller and all pods are gone": [NO_CONTROLLER, gone(ALL)],
    "one of two installations loses its controller": [NO_CONTROLLER, OTHER_CONTROLLER],
    "nobody holds the Lease": [{ [LEASE]: 0 }, without("desired")],
    "the controller lacks a permission": [ERRORS],
  },
  "MemberDown/c BackupFailed": { "a node is lost, and the bucket fails too": [LOST_NODE, UNARCHIVED] },
  "MemberDown/c ConditionUnhealthy": {
    "a node is lost, and claims are deleted too": [silent("c"), degraded("VolumesBeingDeleted")],
  },
  "Slow ConditionUnhealthy": { "the disks are slow, and a pod fails too": [SLOW_DISKS, degraded("PodFailing")] },
  "Forked Unavailable": {
    "a fork is not cleared, and the quorum fails too": [FORK, fenced("forked"), silent("b"), unready("a", "noLeader")],
  },
};

/** The controller's image, the members' images, the bootstrap and the first election take 20 minutes each. */
const SLOW_MEMBERS = on(ALL, {
  up: "_x20 0x19 1x50",
  synod_ready: "_x40 0x39 1x10",
  synod_configuration_quorum: "_x40 0x19 2x30",
  synod_cpu_throttled_ratio: "_x40 1x39 0x10",
  'synod_health{reason="notBootstrapped"}': "_x40 1x19 stale",
  'synod_peer_link_up{peer="c"}': "_x60 0x19 1x10",
});
const SLOW_CONTROLLER = both(
  { [LEASE]: "_x20 1x70" },
  condition("Reconciling", "True", "InProgress", "_x20 1x59 stale"),
  ...["Ready", "Quorate"].flatMap((type) => [
    condition(type, "False", "NotBootstrapped", "_x20 1x39 stale"),
    condition(type, "False", "NoQuorum", "_x60 1x19 stale"),
  ]),
);

/** Like `FAULTS`, but with no cluster before them. */
export const FIRST_STARTS: typeof FAULTS = {
  "": {
    "every step of a first start is slow": [SLOW_MEMBERS, SLOW_CONTROLLER],
    "members that no controller manages start slowly": [SLOW_MEMBERS, OTHER_CONTROLLER],
  },
  ConditionUnhealthy: {
    "a first start lacks its image": [SLOW_MEMBERS, SLOW_CONTROLLER, degraded("PodFailing")],
    "new members never reach each other": [
      { [LEASE]: 1 },
      condition("Quorate", "False", "NotBootstrapped"),
      on(ALL, { synod_ready: 0, synod_configuration_quorum: 2 }),
      links(ALL, ALL, 0),
    ],
  },
  Unavailable: { "Prometheus starts during an outage": [{ [LEASE]: 1 }, unready("a", "noLeader")] },
};
