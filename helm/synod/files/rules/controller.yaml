# Alerts about the controller, and about clusters that it cannot bring to their spec.
groups:
  - name: synod-controller
    rules:
      - alert: SynodControllerDown
        # The last part finds a controller that has left running members behind, while another installation works.
        expr: |
          max by (namespace) (synod_controller_lease_held) == 0
          or absent(synod_controller_lease_held)
          or max by (namespace) (
            max_over_time(synod_controller_members_desired[1d])
              unless on (paxos_namespace) synod_controller_members_desired
              and on (paxos_namespace) label_replace(synod_is_leader, "paxos_namespace", "$1", "namespace", "(.*)")
          ) and on () synod_controller_lease_held
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No synod controller is active{{ with $labels.namespace }} in {{ . }}{{ end }}"
          description: >-
            For five minutes, no controller has reported that it holds the Lease. Clusters keep serving requests, but
            nothing is scaled, replaced, updated or repaired, and the leader ConfigMaps are not updated.
      - alert: SynodReconcileErrors
        expr: sum by (namespace) (increase(synod_controller_reconciles_total{outcome="failed"}[15m])) > 10
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The synod controller in {{ $labels.namespace }} keeps failing"
          description: >-
            About {{ $value | printf "%.0f" }} reconciliations failed in the last 15 minutes, and this has lasted for 15
            minutes.
      - alert: SynodMembersNotAsDesired
        expr: |
          max by (paxos_namespace, paxos_cluster) (synod_controller_members_ready)
            < max by (paxos_namespace, paxos_cluster) (synod_controller_members_desired)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.paxos_namespace }}/{{ $labels.paxos_cluster }} has fewer ready members than requested"
          description: >-
            For 15 minutes, fewer members have been ready than spec.replicas requests; now {{ $value }}.
      - alert: SynodConditionUnhealthy
        # Ready, Quorate and BackedUp have alerts of their own. The spec itself asks for the two excepted reasons.
        # The alert has no label for the reason, because each new reason would restart its timer.
        expr: |
          max by (paxos_namespace, paxos_cluster, type, status) (
            synod_controller_condition{type=~"Degraded|Progressing", status="True"}
            or synod_controller_condition{type=~"Secure|Spread", status="False", reason!~"PlainClientsAccepted"}
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.paxos_namespace }}/{{ $labels.paxos_cluster }} has {{ $labels.type }}={{ $labels.status }}"
          description: This has lasted for 15 minutes. The condition's message in "kubectl describe synod" says why.
      - alert: SynodBackupFailed
        # SynodBackupContested covers the excepted reason.
        expr: |
          max by (paxos_namespace, paxos_cluster) (
            synod_controller_condition{type="BackedUp", status="False", reason!="Contested"}
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The backup of cluster {{ $labels.paxos_namespace }}/{{ $labels.paxos_cluster }} fails"
          description: New writes do not reach the archive. The condition BackedUp says why.
