// The tests that synod does not have to pass, or does not pass yet.

export interface Entry {
  readonly suite: string;
  readonly reason: string;
  /** Names of tests or subtests, separated by white space. `*` stands for any characters but `/`. */
  readonly tests: string;
}

/** These do not run, with either server. A subtest needs its exact name. */
export const LEFT_OUT: readonly Entry[] = [
  {
    suite: "common",
    reason: "They are empty, and skip themselves.",
    tests: "TestDowngradeWith* TestMoveLeaderWith* TestSnapshotWith*",
  },
  { suite: "common", reason: "It expects the debug log of Go's HTTP/2 library.", tests: "TestAuthority" },
  {
    suite: "e2e",
    reason: "They read or write etcd's database file.",
    tests: `TestEtcdCorruptHash TestCtlV3DefragOffline TestBreakConsistentIndexNewerThanSnapshot TestEtctlutlMigrate
      TestForceNewCluster_MemberCount TestForceNewCluster_BackendConsistentIndexAheadOfWAL`,
  },
  {
    suite: "e2e",
    reason: "They damage that file, and expect the alarm CORRUPT. synod never raises it by itself.",
    tests: `TestPeriodicCheckDetectsCorruption TestCompactHashCheckDetectCorruption
      TestCompactHashCheckDetectCorruptionWithFeatureGate TestHTTPLivezReadyzHandler/corrupt`,
  },
  {
    suite: "e2e",
    reason: "They start on a folder from etcdutl snapshot restore. synod refuses it, and needs synod import.",
    tests: "TestIssue6361 TestRestoreCompactionRevBump",
  },
  {
    suite: "e2e",
    reason: "They start only grpc-proxy, and pass even if it does not exist.",
    tests: "TestGrpcproxyAnd*",
  },
  {
    suite: "e2e",
    reason: "They expect the words of etcd's log.",
    tests: `TestCompactHashCheckDetectCorruptionInterrupt* TestBootstrapDefragFlag TestSnapshotCatchupEntriesFlag
      TestEtcdDeprecatedFlags TestConnectionRejectMessage TestV2DeprecationNotYet TestV2DeprecationEnforceDefaultValue`,
  },
  {
    suite: "e2e",
    reason: "They expect the fields of etcd's log. synod's levels are numbers, and it has no ts or caller.",
    tests: "TestServerJsonLogging TestNoErrorLogsDuringNormalOperations",
  },
  {
    suite: "e2e",
    reason: "It expects a log line for a slow request. synod has only metrics for that.",
    tests: "TestWarningApplyDuration",
  },
  {
    suite: "e2e",
    reason: "They expect Go's TLS errors, and that two of three members found a cluster. synod needs all three.",
    tests: "TestEtcdPeerCNAuth TestEtcdPeerMultiCNAuth TestEtcdPeerNameAuth",
  },
  {
    suite: "e2e",
    reason: "It expects Go's TLS errors, and uses the gate SetMemberLocalAddr, which synod lacks.",
    tests: "TestEtcdPeerLocalAddr",
  },
  {
    suite: "e2e",
    reason: "They skip themselves without etcd 3.6. synod cannot share its files or its cluster, and has no downgrade.",
    tests: `TestDowngrade* TestMixVersions* TestReleaseUpgrade* TestClusterUpgradeAfterPromotingMembers
      TestV2DeprecationSnapshot*`,
  },
  {
    suite: "e2e",
    reason: "They need failpoints inside etcd's code. A normal build of etcd skips them too.",
    tests: `TestDefragNoSpace TestFailoverOnDefrag TestRecoverSnapshotBackend TestReproduce17780 TestReproduce19406
      TestIssue20271 TestSnapDB* TestLeaseRevoke_* TestLeaseRevokeDuringRenew TestResumeCompactionOnTombstone`,
  },
];

/** These run and may fail, because they test a quirk of etcd that no user can want. */
export const QUIRKS: readonly Entry[] = [
  {
    suite: "common",
    reason: "A healthy etcd refuses to change its members during its first five seconds.",
    tests: `TestMemberAdd/*/StrictReconfigCheck/NoWaitForQuorum/Peer*
      TestMemberRemove/StrictReconfigCheck/NoWaitForQuorum/Peer*`,
  },
  {
    suite: "common",
    reason: "At the compacted revision, etcd repeats the hash of data that is gone, but only until it restarts.",
    tests: "TestVerifyHashKVAfterCompactAndDefrag",
  },
  {
    suite: "e2e",
    reason: "It expects the bytes of the ids that etcd derives from its URLs.",
    tests: "TestCtlV3GetFormat",
  },
];

/** These fail because synod lacks something. They fail the command too. Only CI's turns skip them. */
export const GAPS: readonly Entry[] = [
  {
    suite: "e2e",
    reason: "synod lacks the commands grpc-proxy and gateway.",
    tests: "TestGrpcProxy* TestGateway",
  },
  { suite: "e2e", reason: "synod has only some of etcd's metrics.", tests: "TestNoMetricsMissing" },
  // The test also blocks only incoming connections. That cuts off etcd, but each link of synod works both ways.
  {
    suite: "e2e",
    reason: "The health pages make no read, so they notice a partition only after a timeout.",
    tests: "TestHTTP*Handler/network_partitioned",
  },
  {
    suite: "e2e",
    reason: "Snapshots have the format of etcd 3.6, which both 3.6 and 3.7 can restore.",
    tests: "TestCtlV3SnapshotVersion",
  },
];

/** synod must pass these. But a busy machine can fail them with either server, so they run alone, and not in CI. */
export const STRICT_ABOUT_TIME: readonly Entry[] = [
  { suite: "storage", reason: "It waits only 100 ms for a compaction.", tests: "TestCompact" },
  { suite: "cacher", reason: "It reads an object that expires after two seconds.", tests: "TestGet" },
  {
    suite: "e2e",
    reason: "They measure delays of a fraction of a second.",
    tests: "TestWatchDelay* TestGracefulShutdown",
  },
];
