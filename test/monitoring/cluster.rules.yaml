# Unit tests of the alerts about clusters: promtool test rules test/monitoring/cluster.rules.yaml
rule_files: [../../helm/synod/files/rules/cluster.yaml]
evaluation_interval: 30s
tests:
  - name: a healthy cluster of three causes no alerts
    interval: 30s
    input_series:
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x60" }
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-1"}', values: "0x60" }
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-2"}', values: "0x60" }
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x60",
        }
      - { series: 'synod_reachable_voters{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "3x60" }
      - {
          series: 'synod_peer_link_up{namespace="n", app_kubernetes_io_instance="c", pod="c-0", peer="c-1"}',
          values: "1x60",
        }
      - {
          series: 'synod_peer_link_up{namespace="n", app_kubernetes_io_instance="c", pod="c-0", peer="c-2"}',
          values: "1x60",
        }
      - {
          series: 'synod_peer_link_up{namespace="n", app_kubernetes_io_instance="c", pod="c-1", peer="c-2"}',
          values: "1x60",
        }
      - {
          series: 'synod_fenced{namespace="n", app_kubernetes_io_instance="c", pod="c-0", reason="disk"}',
          values: "0x60",
        }
      - { series: 'synod_forked{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "0x60" }
      - { series: 'synod_disk_full{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "0x60" }
      - { series: 'synod_state_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "90x60" }
      - { series: 'synod_history_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "20x60" }
      - {
          series: 'synod_state_quota_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "100x60",
        }
      - {
          series:
            'synod_proposals_total{namespace="n", app_kubernetes_io_instance="c", pod="c-0", outcome="memoryFull"}',
          values: "7x60",
        }
      - {
          series: 'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "1x60",
        }
      - {
          series:
            'synod_commit_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="0.01"}',
          values: "0+100x60",
        }
      - {
          series:
            'synod_commit_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="+Inf"}',
          values: "0+100x60",
        }
      - {
          series:
            'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="0.01"}',
          values: "0+100x60",
        }
      - {
          series:
            'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="+Inf"}',
          values: "0+100x60",
        }
      - {
          series: 'synod_peer_lag_slots{namespace="n", app_kubernetes_io_instance="c", pod="c-0", peer="c-1"}',
          values: "3x60",
        }
      - { series: 'synod_watch_lag_seconds{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "2x60" }
      - {
          series: 'synod_cpu_throttled_ratio{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "0.1x60",
        }
    alert_rule_test:
      - { eval_time: 25m, alertname: SynodNoQuorum }
      - { eval_time: 25m, alertname: SynodNoLeader }
      - { eval_time: 25m, alertname: SynodCannotCommit }
      - { eval_time: 25m, alertname: SynodDiskStalled }
      - { eval_time: 25m, alertname: SynodMemberNotReady }
      - { eval_time: 25m, alertname: SynodMemberDown }
      - { eval_time: 25m, alertname: SynodLinkDown }
      - { eval_time: 25m, alertname: SynodMemberFenced }
      - { eval_time: 25m, alertname: SynodForked }
      - { eval_time: 25m, alertname: SynodDiskFull }
      - { eval_time: 25m, alertname: SynodMemoryFull }
      - { eval_time: 25m, alertname: SynodMemoryLow }
      - { eval_time: 25m, alertname: SynodClientLimit }
      - { eval_time: 25m, alertname: SynodLeaderFlapping }
      - { eval_time: 25m, alertname: SynodCommitSlow }
      - { eval_time: 25m, alertname: SynodDiskSlow }
      - { eval_time: 25m, alertname: SynodCpuThrottled }
      - { eval_time: 25m, alertname: SynodMemberLags }
      - { eval_time: 25m, alertname: SynodWatchLags }

  - name: members that are not bootstrapped yet cause no alerts about a quorum or a leader
    interval: 30s
    input_series:
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "0x60" }
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "0x60",
        }
      - { series: 'synod_reachable_voters{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "0x60" }
    alert_rule_test:
      - { eval_time: 10m, alertname: SynodNoQuorum }
      - { eval_time: 10m, alertname: SynodNoLeader }

  - name: without a quorum, there is no second alert about the missing leader
    interval: 30s
    input_series:
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "0x60" }
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x60",
        }
      - { series: 'synod_reachable_voters{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x60" }
    alert_rule_test:
      - eval_time: 2m
        alertname: SynodNoQuorum
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: "Cluster n/c has lost its quorum"
              description:
                "No member can reach more than 1 working voters, which is less than a quorum. Writes and linearizable
                reads fail until more voters are back."
      - { eval_time: 30s, alertname: SynodNoQuorum }
      - { eval_time: 10m, alertname: SynodNoLeader }

  - name: a quorum without a leader
    interval: 30s
    input_series:
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x10 0x50" }
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c", pod="c-1"}', values: "0x60" }
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x60",
        }
      - { series: 'synod_reachable_voters{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "2x60" }
    alert_rule_test:
      - { eval_time: 5m30s, alertname: SynodNoLeader }
      - eval_time: 7m
        alertname: SynodNoLeader
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c },
              exp_annotations:
                {
                  summary: "Cluster n/c has no leader",
                  description:
                    "A quorum of voters is connected, but none of them has become leader for a minute. An election
                    normally takes less than a second. Writes and linearizable reads fail.",
                },
            },
          ]

  - name: a member that no other can reach is down; one that some can reach has a broken link
    interval: 30s
    input_series:
      - {
          series: 'synod_peer_link_up{namespace="n", app_kubernetes_io_instance="c", pod="c-0", peer="c-1"}',
          values: "0x60",
        }
      - {
          series: 'synod_peer_link_up{namespace="n", app_kubernetes_io_instance="c", pod="c-0", peer="c-2"}',
          values: "0x60",
        }
      - {
          series: 'synod_peer_link_up{namespace="n", app_kubernetes_io_instance="c", pod="c-1", peer="c-2"}',
          values: "1x60",
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: SynodMemberDown }
      - eval_time: 6m
        alertname: SynodMemberDown
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, peer: c-1 },
              exp_annotations:
                {
                  summary: "Member c-1 of n/c is down",
                  description:
                    "No other member has had a connection to it for five minutes. The cluster keeps serving requests
                    while a quorum is left, but tolerates one fewer failure.",
                },
            },
          ]
      - eval_time: 6m
        alertname: SynodLinkDown
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0, peer: c-2 },
              exp_annotations:
                {
                  summary: "c-0 cannot connect to c-2, although other members can",
                  description: "Two running members of n/c have had no connection to each other for five minutes.",
                },
            },
          ]

  - name: problems that a member reports itself
    interval: 30s
    input_series:
      - {
          series: 'synod_fenced{namespace="n", app_kubernetes_io_instance="c", pod="c-0", reason="corrupt"}',
          values: "1x60",
        }
      - { series: 'synod_forked{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x60" }
      - { series: 'synod_disk_full{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x60" }
      - {
          series: 'synod_peer_lag_slots{namespace="n", app_kubernetes_io_instance="c", pod="c-0", peer="c-1"}',
          values: "20000x60",
        }
      - { series: 'synod_watch_lag_seconds{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "90x60" }
      - {
          series: 'synod_disk_damage_total{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "0x10 1x50",
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: SynodMemberFenced }
      - { eval_time: 4m, alertname: SynodDiskDamaged }
      - eval_time: 10m
        alertname: SynodDiskDamaged
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0 }
            exp_annotations:
              summary: Member c-0 of n/c found damage on its disk
              description: It rewrites its files from memory. The disk may be failing.
      - eval_time: 6m
        alertname: SynodMemberFenced
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0, reason: corrupt },
              exp_annotations:
                {
                  summary: "Member c-0 of n/c has fenced itself: corrupt",
                  description:
                    "It no longer votes or serves requests, and has been neither replaced nor restarted for five
                    minutes.",
                },
            },
          ]
      - eval_time: 2m
        alertname: SynodForked
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c },
              exp_annotations:
                {
                  summary: "The history of n/c has forked",
                  description:
                    "A member may hold the last copy of acknowledged writes. Keep its volume, and run synod status.",
                },
            },
          ]
      - eval_time: 2m
        alertname: SynodDiskFull
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c, pod: c-0 },
              exp_annotations:
                {
                  summary: "The disk of c-0 of n/c is full",
                  description:
                    "Only its reserve is left. When no quorum has free space, writes that grow the state fail with
                    SYNOD_ERR_NO_SPACE.",
                },
            },
          ]
      - eval_time: 12m
        alertname: SynodMemberLags
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, peer: c-1 },
              exp_annotations:
                {
                  summary: "Member c-1 of n/c is not catching up",
                  description:
                    "It has been more than 10,000 slots behind the leader for ten minutes, now 20k. Until it has caught
                    up, it does not help the cluster survive a failure.",
                },
            },
          ]
      - eval_time: 7m
        alertname: SynodWatchLags
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0 },
              exp_annotations:
                {
                  summary: "A watch on c-0 of n/c does not keep up",
                  description:
                    "For five minutes, its client has been missing changes that are more than 30 seconds old, now 1m
                    30s. It acts on stale data.",
                },
            },
          ]

  - name: the leader changes often, and each pod lives too briefly to see its count grow
    interval: 30s
    input_series:
      - {
          series:
            'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="c", cluster_id="a", instance="0"}',
          values: "1x9 stale",
        }
      - {
          series:
            'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="c", cluster_id="a", instance="1"}',
          values: "_x10 4x9 stale",
        }
      - {
          series:
            'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="c", cluster_id="a", instance="2"}',
          values: "_x20 7x9 stale",
        }
      - {
          series:
            'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="c", cluster_id="a", instance="3"}',
          values: "_x30 9x9",
        }
      # Another cluster was installed again under the same name.
      - {
          series: 'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="d", cluster_id="old"}',
          values: "40x19 stale",
        }
      - {
          series: 'synod_leader_changes_total{namespace="n", app_kubernetes_io_instance="d", cluster_id="new"}',
          values: "_x20 1x19",
        }
    alert_rule_test:
      - { eval_time: 5m, alertname: SynodLeaderFlapping }
      - eval_time: 18m
        alertname: SynodLeaderFlapping
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c },
              exp_annotations:
                {
                  summary: "The leader of n/c keeps changing",
                  description:
                    "8 elections were won in 15 minutes. Each one delays writes by a few hundred milliseconds.",
                },
            },
          ]

  - name: a slow disk and slow commits
    interval: 30s
    input_series:
      - {
          series:
            'synod_commit_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="0.5"}',
          values: "0x60",
        }
      - {
          series:
            'synod_commit_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="1"}',
          values: "0+100x60",
        }
      - {
          series:
            'synod_commit_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="+Inf"}',
          values: "0+100x60",
        }
      - {
          series:
            'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="0.5"}',
          values: "0x60",
        }
      - {
          series:
            'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="1"}',
          values: "0+100x60",
        }
      - {
          series:
            'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="+Inf"}',
          values: "0+100x60",
        }
    alert_rule_test:
      - { eval_time: 9m, alertname: SynodCommitSlow }
      - eval_time: 12m
        alertname: SynodCommitSlow
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c },
              exp_annotations:
                {
                  summary: "Writes to n/c are slow",
                  description:
                    "The 99th percentile of the commit time, from proposing a slot until it is chosen, is 995ms.",
                },
            },
          ]
      - eval_time: 12m
        alertname: SynodDiskSlow
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0 },
              exp_annotations:
                {
                  summary: "The disk of c-0 of n/c is slow",
                  description:
                    "The 99th percentile of its sync time is 995ms. A leader steps down if its disk stalls for a second.",
                },
            },
          ]

  - name: a state that fills the memory of the smallest member
    interval: 30s
    input_series:
      - { series: 'synod_state_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "95x60" }
      - { series: 'synod_history_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "5x60" }
      - {
          series: 'synod_state_quota_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "200x60",
        }
      - {
          series: 'synod_state_quota_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-1"}',
          values: "100x60",
        }
      - { series: 'synod_state_quota_bytes{namespace="n", app_kubernetes_io_instance="c", pod="c-2"}', values: "0x60" }
      - {
          series:
            'synod_proposals_total{namespace="n", app_kubernetes_io_instance="c", pod="c-0", outcome="memoryFull"}',
          values: "0+10x60",
        }
    alert_rule_test:
      - eval_time: 3m
        alertname: SynodMemoryFull
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c },
              exp_annotations:
                {
                  summary: "Cluster n/c has no memory left for its state",
                  description:
                    "The state has reached the memory quota of the smallest member. Writes that grow it fail with
                    SYNOD_ERR_NO_SPACE.",
                },
            },
          ]
      - eval_time: 12m
        alertname: SynodMemoryLow
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c },
              exp_annotations:
                {
                  summary: "Cluster n/c has little memory left for its state",
                  description:
                    "Keys, leases and sessions take 90% of what the smallest member can hold. At 100%, writes that grow
                    the state are refused.",
                },
            },
          ]

  - name: clients that use up the connections of a member cause an alert
    interval: 30s
    input_series:
      - {
          series:
            'synod_limits_reached_total{namespace="n", app_kubernetes_io_instance="c", pod="c-0", limit="connections"}',
          values: "0+10x60",
        }
    alert_rule_test:
      - eval_time: 15m
        alertname: SynodClientLimit
        exp_alerts:
          [
            {
              exp_labels:
                { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0, limit: connections },
              exp_annotations:
                {
                  summary: "Clients of c-0 in n keep reaching the limit connections",
                  description:
                    "The member refuses requests, closes connections or evicts entries. Its log describes the limit.",
                },
            },
          ]

  - name: a member with a CPU limit that is too low causes an alert
    interval: 30s
    input_series:
      - {
          series: 'synod_cpu_throttled_ratio{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "0.6x60",
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: SynodCpuThrottled }
      - eval_time: 6m
        alertname: SynodCpuThrottled
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-0 },
              exp_annotations:
                {
                  summary: "The CPU limit of c-0 of n/c is too low",
                  description:
                    "The kernel throttles it in 60% of its scheduling periods. Throttled members respond late, so writes
                    are slow and leaders change.",
                },
            },
          ]

  - name: an old certificate causes an alert, and a missing one does not
    interval: 1m
    input_series:
      - series: 'synod_certificate_start_timestamp_seconds{namespace="n", app_kubernetes_io_instance="c"}'
        values: "1x70"
      - series: 'synod_certificate_expiry_timestamp_seconds{namespace="n", app_kubernetes_io_instance="c"}'
        values: "3600x70"
      - series: 'synod_certificate_start_timestamp_seconds{namespace="n", app_kubernetes_io_instance="d"}'
        values: "0x70"
      - series: 'synod_certificate_expiry_timestamp_seconds{namespace="n", app_kubernetes_io_instance="d"}'
        values: "0x70"
    alert_rule_test:
      - { eval_time: 55m, alertname: SynodCertificateNotRenewed }
      - eval_time: 65m
        alertname: SynodCertificateNotRenewed
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: The certificate of n/c was not renewed
              description: When it expires, clients cannot open new connections.

  - name: plain clients cause an alert until they are gone
    interval: 1m
    input_series:
      - series: 'synod_plain_requests_total{namespace="n", app_kubernetes_io_instance="c"}'
        values: "0+5x70"
      - series: 'synod_plain_requests_total{namespace="n", app_kubernetes_io_instance="d"}'
        values: "0+5x10 50x60"
    alert_rule_test:
      - { eval_time: 55m, alertname: SynodPlainClients }
      - eval_time: 65m
        alertname: SynodPlainClients
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: n/c has clients without TLS or a token
              description: While it accepts them, anybody who can reach a member can read and write all keys.

  - name: a hung disk costs the quorum, and there is no second alert about commits
    interval: 30s
    input_series:
      - {
          series: 'synod_health{namespace="n", app_kubernetes_io_instance="c", pod="c-0", reason="cannotCommit"}',
          values: "1x60",
        }
      - {
          series: 'synod_health{namespace="n", app_kubernetes_io_instance="c", pod="c-1", reason="diskStalled"}',
          values: "1x60",
        }
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x60",
        }
      - { series: 'synod_reachable_voters{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x60" }
    alert_rule_test:
      - { eval_time: 30s, alertname: SynodDiskStalled }
      - { eval_time: 5m, alertname: SynodCannotCommit }
      - eval_time: 2m
        alertname: SynodDiskStalled
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-1 }
            exp_annotations:
              summary: "The disk of c-1 of n/c does not respond"
              description: "The member serves no clients and does not count as a live voter."

  - name: a leader that cannot commit, although a quorum works
    interval: 30s
    input_series:
      - {
          series: 'synod_health{namespace="n", app_kubernetes_io_instance="c", pod="c-0", reason="cannotCommit"}',
          values: "1x60",
        }
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x60",
        }
      - { series: 'synod_reachable_voters{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "3x60" }
    alert_rule_test:
      - eval_time: 2m
        alertname: SynodCannotCommit
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: "The leader of n/c cannot commit"
              description: "A quorum of voters works, but nothing that the leader proposes is chosen. Writes fail."

  - name: a voter that stays behind is reported, and a learner is not
    interval: 30s
    input_series:
      - {
          series: 'synod_health{namespace="n", app_kubernetes_io_instance="c", pod="c-1", reason="behind"}',
          values: "1x60",
        }
      - {
          series: 'synod_health{namespace="n", app_kubernetes_io_instance="c", pod="c-3", reason="learner"}',
          values: "1x60",
        }
    alert_rule_test:
      - { eval_time: 9m, alertname: SynodMemberNotReady }
      - eval_time: 11m
        alertname: SynodMemberNotReady
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c, pod: c-1 }
            exp_annotations:
              summary: "Member c-1 of n/c is not ready"
              description: "It works, but has not been able to serve a linearizable read for ten minutes."

  - name: all pods are gone
    interval: 30s
    input_series:
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x4 stale",
        }
      - {
          series: 'synod_controller_members_ready{namespace="s", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x4 0x40",
        }
      - {
          series: 'synod_controller_members_desired{namespace="s", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x45",
        }
    alert_rule_test:
      - { eval_time: 2m, alertname: SynodNoQuorum }
      - eval_time: 20m
        alertname: SynodNoQuorum
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: Cluster n/c has lost its quorum
              description:
                No member can reach more than 0 working voters, which is less than a quorum. Writes and linearizable
                reads fail until more voters are back.

  - name: all members are down, and there is no controller
    interval: 30s
    input_series:
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x4 stale",
        }
      - { series: 'up{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x4 0x40" }
    alert_rule_test:
      - { eval_time: 2m, alertname: SynodNoQuorum }
      - eval_time: 20m
        alertname: SynodNoQuorum
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: Cluster n/c has lost its quorum
              description:
                No member can reach more than 0 working voters, which is less than a quorum. Writes and linearizable
                reads fail until more voters are back.

  - name: a cluster is stopped
    interval: 30s
    input_series:
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x4 stale",
        }
      - {
          series: 'synod_controller_members_ready{namespace="s", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x4 0x40",
        }
      - {
          series: 'synod_controller_members_desired{namespace="s", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x4 0x40",
        }
    alert_rule_test:
      - { eval_time: 20m, alertname: SynodNoQuorum }

  - name: a cluster is deleted
    interval: 30s
    input_series:
      - {
          series: 'synod_configuration_quorum{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}',
          values: "2x4 stale",
        }
      - { series: 'up{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}', values: "1x4 0 stale" }
    alert_rule_test:
      - { eval_time: 20m, alertname: SynodNoQuorum }

  - name: the archiver stops; another cluster has none, and a third has a member that is cut off
    interval: 1m
    input_series:
      - series: 'synod_unarchived_age_seconds{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}'
        values: "1x5 60+60x5 0x9"
      - series: 'synod_archiver_expected{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}'
        values: "1x20"
      - series: 'synod_ready{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}'
        values: "1x20"
      - series: 'synod_unarchived_age_seconds{namespace="n", app_kubernetes_io_instance="none", pod="none-0"}'
        values: "999x20"
      - series: 'synod_archiver_expected{namespace="n", app_kubernetes_io_instance="none", pod="none-0"}'
        values: "0x20"
      - series: 'synod_ready{namespace="n", app_kubernetes_io_instance="none", pod="none-0"}'
        values: "1x20"
      - series: 'synod_unarchived_age_seconds{namespace="n", app_kubernetes_io_instance="cut", pod="cut-0"}'
        values: "999x20"
      - series: 'synod_archiver_expected{namespace="n", app_kubernetes_io_instance="cut", pod="cut-0"}'
        values: "1x20"
      - series: 'synod_ready{namespace="n", app_kubernetes_io_instance="cut", pod="cut-0"}'
        values: "0x20"
      - series: 'synod_unarchived_age_seconds{namespace="n", app_kubernetes_io_instance="cut", pod="cut-1"}'
        values: "1x20"
      - series: 'synod_archiver_expected{namespace="n", app_kubernetes_io_instance="cut", pod="cut-1"}'
        values: "1x20"
      - series: 'synod_ready{namespace="n", app_kubernetes_io_instance="cut", pod="cut-1"}'
        values: "1x20"
    alert_rule_test:
      - { eval_time: 8m, alertname: SynodBackupBehind }
      - eval_time: 10m
        alertname: SynodBackupBehind
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: The archive of n/c is behind
              description: The oldest write that a restore would lack is 5m 0s old.
      - { eval_time: 13m, alertname: SynodBackupBehind }

  - name: a person chooses between two histories, and a member that is cut off does not hear of it
    interval: 1m
    input_series:
      - series: 'synod_archive_contested{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}'
        values: "0 1x9 0x9"
      - series: 'synod_ready{namespace="n", app_kubernetes_io_instance="c", pod="c-0"}'
        values: "1x20"
      - series: 'synod_archive_contested{namespace="n", app_kubernetes_io_instance="c", pod="c-1"}'
        values: "0 1x19"
      - series: 'synod_ready{namespace="n", app_kubernetes_io_instance="c", pod="c-1"}'
        values: "1x9 0x10"
    alert_rule_test:
      - { eval_time: 5m, alertname: SynodBackupContested }
      - eval_time: 8m
        alertname: SynodBackupContested
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, app_kubernetes_io_instance: c }
            exp_annotations:
              summary: A restore would not give the state of n/c
              description: >-
                The archive holds another history. If restores should give this cluster, run "synod backup choose".
                "synod status" prints the whole command.
      - { eval_time: 13m, alertname: SynodBackupContested }

  - name: rare slow syncs of an idle member cause no alert
    interval: 1m
    input_series:
      - series: 'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="0.2"}'
        values: "0+19.6x30"
      - series: 'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="0.5"}'
        values: "0+20x30"
      - series:
          'synod_sync_duration_seconds_bucket{namespace="n", app_kubernetes_io_instance="c", pod="c-0", le="+Inf"}'
        values: "0+20x30"
    alert_rule_test:
      - { eval_time: 25m, alertname: SynodDiskSlow }
