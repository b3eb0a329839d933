# Alerts about clusters. See docs/runbooks for what they mean and what to do.
# One fault raises one alert: a rule yields to the alerts that explain it. Those come first, and wait no longer than it.
groups:
  - name: synod-cluster
    rules:
      # The conditions of a PaxosCluster, with the labels of its members.
      - record: synod:condition
        expr: |
          group by (namespace, app_kubernetes_io_instance, type, status, reason) (
            label_replace(
              label_replace(synod_controller_condition, "namespace", "$1", "paxos_namespace", "(.*)"),
              "app_kubernetes_io_instance", "$1", "paxos_cluster", "(.*)"
            )
          )
      # A first start lasts until a member is ready. Members that have lost their volumes only look new.
      - record: synod:starting
        expr: |
          group by (namespace, app_kubernetes_io_instance) (
            synod:condition{type="Quorate", reason="NotBootstrapped"}
            or synod_health{reason="notBootstrapped"}
              unless on (namespace, app_kubernetes_io_instance) (max_over_time(synod_configuration_quorum[1d]) > 0 or synod:condition)
            or synod:starting and on (namespace, app_kubernetes_io_instance) synod_ready
          ) unless on (namespace, app_kubernetes_io_instance) synod_ready == 1
      - alert: SynodForked
        expr: max by (namespace, app_kubernetes_io_instance) (synod_forked) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The log of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has forked"
          description: >-
            A member may hold the last copy of acknowledged writes. Keep its volume, and run synod status.
      - alert: SynodUnavailable
        # If all members are down, none reports. Then failed scrapes or the controller show that they should run.
        expr: |
          group by (namespace, app_kubernetes_io_instance) (
            synod_ready
            or up == 0 and on (namespace, app_kubernetes_io_instance, pod) max_over_time(synod_configuration_quorum[1d]) > 0
            or synod:condition{type="Quorate", status!="True", reason!~"Stopped|CannotTell"}
          ) unless on (namespace, app_kubernetes_io_instance) (
            synod_ready == 1 or synod:starting or synod_health{reason="forked"} and ignoring (reason) synod_forked == 1
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} does not serve"
          description: >-
            No member has been ready for a minute. Writes and linearizable reads fail.
      - alert: SynodDiskFull
        # The disks of a cluster fill together, so they share one alert.
        expr: |
          group by (namespace, app_kubernetes_io_instance) (synod_disk_full == 1)
          unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname="SynodUnavailable"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A disk of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is full"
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
      - alert: SynodMemoryFull
        expr: |
          max by (namespace, app_kubernetes_io_instance) (synod_state_bytes - synod_history_bytes)
            / min by (namespace, app_kubernetes_io_instance) (synod_state_quota_bytes > 0) > 0.8
          unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname="SynodMemoryFull", severity="critical"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has little memory left for its state"
          description: >-
            Keys, leases and sessions take {{ $value | humanizePercentage }} of what the smallest member can hold. At
            100%, writes that grow the state are refused.
      - alert: SynodDiskFailing
        expr: |
          group by (namespace, app_kubernetes_io_instance, pod) (
            synod_health{reason="diskStalled"} or synod_fenced{reason!="forked"} == 1 or increase(synod_disk_corruptions_total[1h]) > 0
          )
          unless on (namespace, app_kubernetes_io_instance, pod) synod_disk_full == 1
          unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname="SynodUnavailable"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} cannot rely on its disk"
          description: >-
            The disk hangs, its files were corrupted, or the member has fenced itself.
      - alert: SynodMemberDown
        # A broken link has two ends, so its alert names no pod.
        expr: |
          (
            group by (namespace, app_kubernetes_io_instance, pod) (
              label_replace(max by (namespace, app_kubernetes_io_instance, peer) (synod_peer_link_up) == 0, "pod", "$1", "peer", "(.*)")
            )
            or on (namespace, app_kubernetes_io_instance)
            group by (namespace, app_kubernetes_io_instance) (synod_peer_link_up == 0 or synod_health{reason="unheard"})
          )
          unless on (namespace, app_kubernetes_io_instance, pod) synod_fenced == 1
          unless on (namespace, app_kubernetes_io_instance) (
            synod:starting or synod_health{reason="forked"} or ALERTS{alertstate="firing", alertname="SynodUnavailable"}
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ or $labels.pod `A link` }} of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is down"
          description: >-
            Members have not reached each other for five minutes. The cluster serves, but tolerates fewer failures.
      - alert: SynodSlow
        # The value numbers the signs, with causes first. A label would restart the timer with each new sign.
        expr: |
          min by (namespace, app_kubernetes_io_instance) (
            1 + 0 * (synod_cpu_throttled_ratio > 0.25)
            or 2 + 0 * (
              histogram_quantile(0.99, rate(synod_sync_duration_seconds_bucket[5m])) > 0.2
              # An idle member syncs so rarely that one slow sync would set the percentile.
              unless increase(synod_sync_duration_seconds_bucket{le="+Inf"}[5m])
                - ignoring (le) increase(synod_sync_duration_seconds_bucket{le="0.2"}[5m]) < 5
            )
            or 3 + 0 * (synod_peer_lag_slots > 10000 or synod_health{reason=~"behind|loading"})
            or 4 + 0 * (
              max by (namespace, app_kubernetes_io_instance, cluster_id) (max_over_time(synod_leader_changes_total[15m]))
                - min by (namespace, app_kubernetes_io_instance, cluster_id) (min_over_time(synod_leader_changes_total[15m])) > 5
            )
            or 5 + 0 * (
              histogram_quantile(0.99, sum by (namespace, app_kubernetes_io_instance, le) (rate(synod_commit_duration_seconds_bucket[5m]))) > 0.5
            )
          ) unless on (namespace, app_kubernetes_io_instance) (
            synod:starting or ALERTS{alertstate="firing", alertname=~"Synod(Unavailable|DiskFull|DiskFailing|MemberDown)"}
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} is slow"
          description: >-
            {{ if eq $value 1.0 }}A CPU limit throttles a member
            {{- else if eq $value 2.0 }}A disk is slow
            {{- else if eq $value 3.0 }}A member does not catch up
            {{- else if eq $value 4.0 }}The leader keeps changing
            {{- else }}Commits are slow{{ end }}.
      - alert: SynodClientLimit
        expr: |
          group by (namespace, app_kubernetes_io_instance) (increase(synod_limits_reached_total[5m]) > 0 or synod_watch_lag_seconds > 30)
          unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname=~"Synod(Unavailable|DiskFailing|Slow)"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Clients of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} ask too much or read too slowly"
          description: >-
            They keep reaching a limit, or a watch is over 30 seconds behind. The dashboard lists the limit under Problems.
      - alert: SynodBackupFailed
        # A member that is cut off does not hear the archiver's reports. Without a quorum, the archiver must wait.
        expr: |
          group by (namespace, app_kubernetes_io_instance) (
            synod_unarchived_age_seconds > 60 and synod_archiver_expected == 1 and synod_ready == 1
            or synod:condition{type="BackedUp", status="False", reason!="Contested"}
              unless on (namespace, app_kubernetes_io_instance) synod:condition{type="Quorate", status!="True"}
          )
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The backup of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} fails"
          description: >-
            New writes do not reach the archive. "synod status" and the condition BackedUp say why.
      - alert: SynodBackupContested
        expr: max by (namespace, app_kubernetes_io_instance) (synod_archive_contested and synod_ready == 1) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A restore would not give the state of {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }}"
          description: >-
            The archive holds another timeline. If restores should give this cluster, run "synod backup choose".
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
        # A member without a certificate is open on purpose.
        expr: |
          sum by (namespace, app_kubernetes_io_instance) (
            rate(synod_plain_requests_total[15m]) unless synod_certificate_expiry_timestamp_seconds == 0
          ) > 0
        for: 60m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} has clients without TLS or a token"
          description: While it accepts them, anybody who can reach a member can read and write all keys.
      - alert: SynodConditionUnhealthy
        # Each part yields only to the alerts that explain it, so that a dead member hides no deleted claim.
        expr: |
          group by (namespace, app_kubernetes_io_instance) (
            (
              synod:condition{type="Degraded", status="True", reason=~"NodeDown|PodFailing|MemberFailing|NoLeader|LogForked|MajorityLost|AllVolumesLost|ForeignVolume"}
              or (synod:condition{type=~"Ready|Spread", status="False"} or synod:condition{type="Reconciling", status="True"})
                unless on (namespace, app_kubernetes_io_instance) synod:starting
            ) unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname=~"Synod(Forked|Unavailable|DiskFull|DiskFailing|MemberDown)"}
              # SynodSlow reports these members, and the reason CpuThrottled. Other slowness explains no condition.
              unless on (namespace, app_kubernetes_io_instance) (
                (synod_peer_lag_slots > 10000 or synod_health{reason=~"behind|loading"})
                and on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname="SynodSlow"}
              )
            or synod:condition{type="Degraded", status="True", reason="SpecUnmet"}
              unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname="SynodBackupFailed"}
            or synod:condition{type="Degraded", status="True", reason!~"NodeDown|PodFailing|MemberFailing|NoLeader|CpuThrottled|LogForked|MajorityLost|AllVolumesLost|ForeignVolume|SpecUnmet"}
            # Images and volumes may take any time. But members that run and know each other are stuck after an hour.
            or synod:starting and synod:starting offset 45m
              and on (namespace, app_kubernetes_io_instance) synod_configuration_quorum offset 45m > 0
            or synod:condition{type="Secure", status="False", reason!="PlainClientsAccepted"}
              unless on (namespace, app_kubernetes_io_instance) ALERTS{alertstate="firing", alertname="SynodCertificateNotRenewed"}
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The PaxosCluster {{ $labels.namespace }}/{{ $labels.app_kubernetes_io_instance }} reports a problem"
          description: >-
            This has lasted for 15 minutes. The conditions in "kubectl describe synod" say why.
