// The tests that synod does not have to pass.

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
    reason: "They corrupt that file, and expect the alarm CORRUPT. synod raises it only for a fork.",
    tests: `TestPeriodicCheckDetectsCorruption TestCompactHashCheckDetectCorruption
      TestCompactHashCheckDetectCorruptionWithFeatureGate TestHTTPLivezReadyzHandler/corrupt`,
  },
  {
    suite: "e2e",
    reason: "They start on a directory from etcdutl snapshot restore. synod refuses it, and needs synod import.",
    tests: "TestIssue6361 TestRestoreCompactionRevBump",
  },
  {
    suite: "e2e",
    reason: "They start only grpc-proxy, and pass even if it does not exist.",
    tests: "TestGrpcproxyAnd*",
  },
  {
    suite: "e2e",
    reason: "They bootstrap a cluster with discovery. synod refuses that, and needs --initial-cluster.",
    tests: `TestClusterOf1UsingV3Discovery_1endpoint TestClusterOf1UsingV3Discovery_3endpoints
      TestClusterOf3UsingV3Discovery_1endpoint TestClusterOf3UsingV3Discovery_3endpoints
      TestTLSClusterOf5UsingV3Discovery_1endpoint TestTLSClusterOf5UsingV3Discovery_3endpoints`,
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
    reason: "They expect Go's TLS errors, and that two of three members bootstrap a cluster. synod needs all three.",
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

/** These run and may fail, because they expect a quirk of etcd, or a detail in which synod differs on purpose. */
export const QUIRKS: readonly Entry[] = [
  {
    suite: "python-etcd3",
    reason:
      "It expects two writes in the first response of a watch. " +
      "A follower acknowledges a write before it applies it, so the second write can come in the next response.",
    tests: "TestEtcd3::test_watch_responses",
  },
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
  {
    suite: "e2e",
    reason: "It expects every metric of etcd, also those of bbolt and Go. synod has only those with a true meaning.",
    tests: "TestNoMetricsMissing",
  },
  {
    suite: "e2e",
    reason:
      "They block only incoming connections, but the links that synod dials work both ways. " +
      "They also expect the page to hang on a read, and synod's pages make none.",
    tests: "TestHTTP*Handler/network_partitioned",
  },
  {
    suite: "e2e",
    reason: "It expects version 3.7 in the file. synod writes 3.6, so that both releases can restore it.",
    tests: "TestCtlV3SnapshotVersion",
  },
];

/** synod must pass these. But a busy machine can fail them, so they run alone, and not in CI. */
export const STRICT_ABOUT_TIME: readonly Entry[] = [
  { suite: "storage", reason: "It waits only 100 ms for a compaction.", tests: "TestCompact" },
  { suite: "cacher", reason: "It reads an object that expires after two seconds.", tests: "TestGet" },
  { suite: "cacher", reason: "It needs 100 writes, one after another, within three seconds.", tests: "TestWatch" },
  {
    suite: "common",
    reason: "It sleeps for 7 of its 14 seconds, and starts three members.",
    tests: "TestMemberRemove",
  },
  {
    suite: "e2e",
    reason: "They measure delays of a fraction of a second.",
    tests: "TestWatchDelay* TestGracefulShutdown",
  },
];
