# The alert about the controller. See docs/runbooks for what it means and what to do.
groups:
  - name: synod-controller
    rules:
      - alert: SynodControllerDown
        expr: |
          group by (namespace) (
            max by (namespace) (synod_controller_lease_held) == 0
            # Before the first bootstrap, the controller may still wait for its image.
            or absent(synod_controller_lease_held) and on () max_over_time(synod_configuration_quorum[1d]) > 0
              unless on () ALERTS{alertstate="firing", alertname="SynodUnavailable"}
            # It has left running members behind, while another installation works.
            or max_over_time(synod_controller_members_desired[1d])
              unless on (paxos_namespace) synod_controller_members_desired
              and on (paxos_namespace) label_replace(synod_is_leader, "paxos_namespace", "$1", "namespace", "(.*)")
              and on () synod_controller_lease_held
            # It keeps failing, and no broken cluster explains that.
            or increase(synod_controller_reconciles_total{outcome="failed"}[5m]) > 3
              and increase(synod_controller_reconciles_total{outcome="failed"}[5m] offset 5m) > 3
              unless on (namespace) (
                synod_controller_condition{type="Degraded", status="True"}
                or synod_controller_condition{type="Ready", status="False", reason!="NotBootstrapped"}
              )
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No synod controller works{{ with $labels.namespace }} in {{ . }}{{ end }}"
          description: >-
            No controller holds the Lease, or its reconciliations keep failing. Nothing is scaled, updated or repaired.
            Check that the members still exist, because only the controller reports the loss of all pods.
