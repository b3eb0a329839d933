# Alerts about clusters. See docs/runbooks for what they mean and what to do.
groups:
  - name: synod-cluster
    rules:
      - alert: SynodNoQuorum
        # If all members are down, none reports. Then failed scrapes or the controller show that they should run.
        expr: |
          max by (namespace, app_kubernetes_io_instance) (synod_reachable_voters)
            < max by (namespace, app_kubernetes_io_instance) (synod_configuration_quorum)
          or max by (namespace, app_kubernetes_io_instance) (
            up == 0 and on (namespace, app_kubernetes_io_instance, pod) max_over_time(synod_configuration_quorum[1d]) > 0
            or label_replace(
              label_replace(
                synod_controller_members_ready == 0 and synod_controller_members_desired > 0,
                "namespace", "$1", "paxos_namespace", "(.*)"
              ),
              "app_kubernetes_io_instance", "$1", "paxos_cluster", "(.*)"
            ) and on (namespace, app_kubernetes_io_instance) max_over_time(synod_configuration_quorum[1d]) > 0
          ) unless max by (namespace, app_kubernetes_io_instance) (synod_configuration_quorum) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has lost its quorum"
          description: >-
            No member can reach more than {{ $value }} working voters, which is less than a quorum. Writes and
            linearizable reads fail until more voters are back.
      - alert: SynodNoLeader
        expr: |
          max by (namespace, app_kubernetes_io_instance) (synod_is_leader) == 0
            and max by (namespace, app_kubernetes_io_instance) (synod_configuration_quorum) > 0
            unless max by (namespace, app_kubernetes_io_instance) (synod_reachable_voters)
              < max by (namespace, app_kubernetes_io_instance) (synod_configuration_quorum)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has no leader"
          description: >-
            A quorum of voters is connected, but none of them has become leader for a minute. An election normally takes
            less than a second. Writes and linearizable reads fail.
      - alert: SynodCannotCommit
        expr: |
          max by (namespace, app_kubernetes_io_instance) (synod_health{reason="cannotCommit"}) == 1
            unless max by (namespace, app_kubernetes_io_instance) (synod_reachable_voters)
              < max by (namespace, app_kubernetes_io_instance) (synod_configuration_quorum)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The leader of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} cannot commit"
          description: A quorum of voters works, but nothing that the leader proposes is chosen. Writes fail.
      - alert: SynodDiskStalled
        expr: max by (namespace, app_kubernetes_io_instance, pod) (synod_health{reason="diskStalled"}) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} does not respond"
          description: The member serves no clients and does not count as a live voter.
      - alert: SynodMemberNotReady
        # The other reasons have alerts of their own, or are no fault.
        expr: |
          max by (namespace, app_kubernetes_io_instance, pod) (synod_health{reason=~"behind|unheard|loading"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is not ready"
          description: It works, but has not been able to serve a linearizable read for ten minutes.
      - alert: SynodMemberDown
        expr: max by (namespace, app_kubernetes_io_instance, peer) (synod_peer_link_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.peer }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is down"
          description: >-
            No other member has had a connection to it for five minutes. The cluster keeps serving requests while a
            quorum is left, but tolerates one fewer failure.
      - alert: SynodLinkDown
        expr: |
          max by (namespace, app_kubernetes_io_instance, pod, peer) (synod_peer_link_up) == 0
            and on (namespace, app_kubernetes_io_instance, peer)
              max by (namespace, app_kubernetes_io_instance, peer) (synod_peer_link_up) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} cannot connect to {{ $labels.peer }}, although other members can"
          description: >-
            Two running members of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} have had no
            connection to each other for five minutes.
      - alert: SynodMemberFenced
        expr: max by (namespace, app_kubernetes_io_instance, pod, reason) (synod_fenced) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has fenced itself: {{ $labels.reason }}"
          description: >-
            It no longer votes or serves requests, and has been neither replaced nor restarted for five minutes.
      - alert: SynodForked
        expr: max by (namespace, app_kubernetes_io_instance) (synod_forked) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The history of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has forked"
          description: >-
            A member may hold the last copy of acknowledged writes. Keep its volume, and run synod status.
      - alert: SynodDiskDamaged
        expr: max by (namespace, app_kubernetes_io_instance, pod) (increase(synod_disk_damage_total[1h])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} found damage on its disk"
          description: It rewrites its files from memory. The disk may be failing.
      - alert: SynodDiskFull
        expr: max by (namespace, app_kubernetes_io_instance, pod) (synod_disk_full) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is full"
          description: >-
            Only its reserve is left. When no quorum has free space, writes that grow the state fail with
            SYNOD_ERR_NO_SPACE.
      - alert: SynodMemoryFull
        expr: |
          sum by (namespace, app_kubernetes_io_instance) (increase(synod_proposals_total{outcome="memoryFull"}[5m])) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has no memory left for its state"
          description: >-
            The state has reached the memory quota of the smallest member. Writes that grow it fail with
            SYNOD_ERR_NO_SPACE.
      - alert: SynodMemoryLow
        expr: |
          max by (namespace, app_kubernetes_io_instance) (synod_state_bytes - synod_history_bytes)
            / min by (namespace, app_kubernetes_io_instance) (synod_state_quota_bytes > 0) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has little memory left for its state"
          description: >-
            Keys, leases and sessions take {{ $value | humanizePercentage }} of what the smallest member can hold. At
            100%, writes that grow the state are refused.
      - alert: SynodClientLimit
        expr: |
          sum by (namespace, app_kubernetes_io_instance, pod, limit) (increase(synod_limits_reached_total[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Clients of {{ $labels.pod }} in {{ $labels.namespace }} keep reaching the limit {{ $labels.limit }}"
          description: >-
            The member refuses requests, closes connections or evicts entries. Its log describes the limit.
      - alert: SynodLeaderFlapping
        expr: |
          sum by (namespace, app_kubernetes_io_instance) (
            max by (namespace, app_kubernetes_io_instance, cluster_id) (max_over_time(synod_leader_changes_total[15m]))
              - min by (namespace, app_kubernetes_io_instance, cluster_id) (min_over_time(synod_leader_changes_total[15m]))
          ) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} keeps changing"
          description: >-
            {{ $value }} elections were won in 15 minutes. Each one delays writes by a few hundred
            milliseconds.
      - alert: SynodCommitSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, app_kubernetes_io_instance, le) (rate(synod_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Writes to {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} are slow"
          description: >-
            The 99th percentile of the commit time, from proposing a slot until it is chosen, is {{ $value |
            humanizeDuration }}.
      - alert: SynodDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, app_kubernetes_io_instance, pod, le) (rate(synod_sync_duration_seconds_bucket[5m]))) > 0.2
          # An idle member syncs so rarely that one slow sync would set the percentile.
          unless on (namespace, app_kubernetes_io_instance, pod)
          increase(synod_sync_duration_seconds_bucket{le="+Inf"}[5m]) - ignoring (le) increase(synod_sync_duration_seconds_bucket{le="0.2"}[5m]) < 5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is slow"
          description: >-
            The 99th percentile of its sync time is {{ $value | humanizeDuration }}. A leader steps down if its disk
            stalls for a second.
      - alert: SynodCpuThrottled
        expr: max by (namespace, app_kubernetes_io_instance, pod) (synod_cpu_throttled_ratio) > 0.25
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The CPU limit of {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is too low"
          description: >-
            The kernel throttles it in {{ $value | humanizePercentage }} of its scheduling periods. Throttled members respond late, so writes are slow and leaders change.
      - alert: SynodMemberLags
        expr: max by (namespace, app_kubernetes_io_instance, peer) (synod_peer_lag_slots) > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.peer }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is not catching up"
          description: >-
            It has been more than 10,000 slots behind the leader for ten minutes, now {{ $value | humanize }}. Until it
            has caught up, it does not help the cluster survive a failure.
      - alert: SynodWatchLags
        expr: max by (namespace, app_kubernetes_io_instance, pod) (synod_watch_lag_seconds) > 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A watch on {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} does not keep up"
          description: >-
            For five minutes, its client has been missing changes that are more than 30 seconds old, now
            {{ $value | humanizeDuration }}. It acts on stale data.
      - alert: SynodBackupBehind
        # A member that is cut off does not hear the archiver's reports.
        expr: |
          max by (namespace, app_kubernetes_io_instance) (
            synod_unarchived_age_seconds and synod_archiver_expected == 1 and synod_ready == 1
          ) > 60
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The archive of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is behind"
          description: The oldest write that a restore would lack is {{ $value | humanizeDuration }} old.
      - alert: SynodBackupContested
        expr: max by (namespace, app_kubernetes_io_instance) (synod_archive_contested and synod_ready == 1) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A restore would not give the state of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }}"
          description: >-
            The archive holds another history. If restores should give this cluster, run "synod backup choose".
            "synod status" prints the whole command.
      - alert: SynodCertificateNotRenewed
        # 75 days, because cert-manager renews after 60 by default. Both metrics are 0 without a certificate.
        expr: |
          max by (namespace, app_kubernetes_io_instance) (
            time() - (synod_certificate_start_timestamp_seconds > 0)
              > clamp_max(0.8 * (synod_certificate_expiry_timestamp_seconds - synod_certificate_start_timestamp_seconds), 75 * 86400)
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} was not renewed"
          description: When it expires, clients cannot open new connections.
      - alert: SynodPlainClients
        expr: sum by (namespace, app_kubernetes_io_instance) (rate(synod_plain_requests_total[15m])) > 0
        for: 60m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has clients without TLS or a token"
          description: While it accepts them, anybody who can reach a member can read and write all keys.
