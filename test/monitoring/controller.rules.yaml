# Unit tests of the alerts about the controller: promtool test rules test/monitoring/controller.rules.yaml
rule_files: [../../helm/synod/files/rules/controller.yaml]
evaluation_interval: 30s
tests:
  - name: one of two controllers is active, and its clusters are complete
    interval: 30s
    input_series:
      - { series: 'synod_controller_lease_held{namespace="s", pod="a"}', values: "1x80" }
      - { series: 'synod_controller_lease_held{namespace="s", pod="b"}', values: "0x80" }
      - { series: 'synod_controller_reconciles_total{namespace="s", pod="a", outcome="failed"}', values: "2x80" }
      - {
          series: 'synod_controller_members_desired{namespace="s", pod="a", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x80",
        }
      - {
          series: 'synod_controller_members_ready{namespace="s", pod="a", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x80",
        }
    alert_rule_test:
      - { eval_time: 40m, alertname: SynodControllerDown }
      - { eval_time: 40m, alertname: SynodReconcileErrors }
      - { eval_time: 40m, alertname: SynodMembersNotAsDesired }

  - name: no controller holds the Lease, while another namespace has an active one
    interval: 30s
    input_series:
      - { series: 'synod_controller_lease_held{namespace="s", pod="a"}', values: "1x10 0x60" }
      - { series: 'synod_controller_lease_held{namespace="other", pod="b"}', values: "1x70" }
    alert_rule_test:
      - { eval_time: 9m, alertname: SynodControllerDown }
      - eval_time: 12m
        alertname: SynodControllerDown
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: s },
              exp_annotations:
                {
                  summary: "No synod controller is active in s",
                  description:
                    "For five minutes, no controller has reported that it holds the Lease. Clusters keep serving
                    requests, but nothing is scaled, replaced, updated or repaired, and the leader ConfigMaps are not
                    updated.",
                },
            },
          ]

  - name: there is no controller at all
    interval: 30s
    input_series:
      - { series: 'synod_controller_lease_held{namespace="s", pod="a"}', values: "1x10 stale" }
    alert_rule_test:
      - { eval_time: 9m, alertname: SynodControllerDown }
      - eval_time: 12m
        alertname: SynodControllerDown
        exp_alerts:
          [
            {
              exp_labels: { severity: warning },
              exp_annotations:
                {
                  summary: "No synod controller is active",
                  description:
                    "For five minutes, no controller has reported that it holds the Lease. Clusters keep serving
                    requests, but nothing is scaled, replaced, updated or repaired, and the leader ConfigMaps are not
                    updated.",
                },
            },
          ]

  - name: reconciliations keep failing
    interval: 30s
    input_series:
      - { series: 'synod_controller_reconciles_total{namespace="s", pod="a", outcome="failed"}', values: "0+1x80" }
      - { series: 'synod_controller_reconciles_total{namespace="s", pod="a", outcome="ok"}', values: "0+9x80" }
    alert_rule_test:
      - { eval_time: 10m, alertname: SynodReconcileErrors }
      - eval_time: 35m
        alertname: SynodReconcileErrors
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, namespace: s },
              exp_annotations:
                {
                  summary: "The synod controller in s keeps failing",
                  description:
                    "About 30 reconciliations failed in the last 15 minutes, and this has lasted for 15 minutes.",
                },
            },
          ]

  - name: a cluster is missing a member
    interval: 30s
    input_series:
      - {
          series: 'synod_controller_members_desired{namespace="s", pod="a", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x80",
        }
      - {
          series: 'synod_controller_members_ready{namespace="s", pod="a", paxos_namespace="n", paxos_cluster="c"}',
          values: "2x80",
        }
    alert_rule_test:
      - { eval_time: 14m, alertname: SynodMembersNotAsDesired }
      - eval_time: 16m
        alertname: SynodMembersNotAsDesired
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, paxos_namespace: n, paxos_cluster: c },
              exp_annotations:
                {
                  summary: "Cluster n/c has fewer ready members than requested",
                  description: "For 15 minutes, fewer members have been ready than spec.replicas requests; now 2.",
                },
            },
          ]

  - name: one of three clusters has a failed backup, and a contested archive has its own alert
    interval: 30s
    input_series:
      - {
          series:
            'synod_controller_condition{type="BackedUp", status="False", reason="Contested", namespace="s", pod="a",
            paxos_namespace="n", paxos_cluster="e"}',
          values: "1x50",
        }
      - {
          series:
            'synod_controller_condition{type="BackedUp", status="False", reason="BackupFailing", namespace="s", pod="a",
            paxos_namespace="n", paxos_cluster="c"}',
          values: "_x11 1x30 stale",
        }
      - {
          series:
            'synod_controller_condition{type="BackedUp", status="True", reason="AsExpected", namespace="s", pod="a",
            paxos_namespace="n", paxos_cluster="d"}',
          values: "1x50",
        }
    alert_rule_test:
      - { eval_time: 9m, alertname: SynodBackupFailed }
      - eval_time: 15m
        alertname: SynodBackupFailed
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, paxos_namespace: n, paxos_cluster: c },
              exp_annotations:
                {
                  summary: "The backup of cluster n/c fails",
                  description: "New writes do not reach the archive. The condition BackedUp says why.",
                },
            },
          ]
      - { eval_time: 24m, alertname: SynodBackupFailed }

  - name: of three installations, one loses its controller and one is uninstalled
    interval: 30s
    input_series:
      - { series: 'synod_controller_lease_held{namespace="other"}', values: "1x45" }
      - {
          series: 'synod_controller_members_desired{namespace="s", paxos_namespace="n", paxos_cluster="c"}',
          values: "3x4 stale",
        }
      - { series: 'synod_is_leader{namespace="n", app_kubernetes_io_instance="c"}', values: "1x45" }
      - {
          series: 'synod_controller_members_desired{namespace="u", paxos_namespace="u", paxos_cluster="c"}',
          values: "3x4 stale",
        }
    alert_rule_test:
      - eval_time: 20m
        alertname: SynodControllerDown
        exp_alerts:
          - exp_labels: { severity: warning, namespace: s }
            exp_annotations:
              summary: No synod controller is active in s
              description:
                For five minutes, no controller has reported that it holds the Lease. Clusters keep serving requests,
                but nothing is scaled, replaced, updated or repaired, and the leader ConfigMaps are not updated.

  - name: a bad condition causes an alert, even if its reason changes
    interval: 1m
    input_series:
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="c", type="Degraded", status="True",
          reason="PodFailing"}'
        values: 1x9 stale
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="c", type="Degraded", status="True",
          reason="SpecUnmet"}'
        values: _x10 1x10
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="c", type="Progressing", status="True",
          reason="InProgress"}'
        values: 1x20
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="c", type="Secure", status="False",
          reason="CredentialsUnusable"}'
        values: 1x20
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="c", type="Spread", status="False",
          reason="PoorlySpread"}'
        values: 1x20
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="d", type="Degraded", status="False",
          reason="AsExpected"}'
        values: 1x20
      - series:
          'synod_controller_condition{paxos_namespace="n", paxos_cluster="d", type="Secure", status="False",
          reason="PlainClientsAccepted"}'
        values: 1x20
    alert_rule_test:
      - { eval_time: 14m, alertname: SynodConditionUnhealthy }
      - eval_time: 16m
        alertname: SynodConditionUnhealthy
        exp_alerts:
          - exp_labels: { severity: warning, paxos_namespace: n, paxos_cluster: c, type: Degraded, status: "True" }
            exp_annotations:
              summary: Cluster n/c has Degraded=True
              description: This has lasted for 15 minutes. The condition's message in "kubectl describe synod" says why.
          - exp_labels: { severity: warning, paxos_namespace: n, paxos_cluster: c, type: Progressing, status: "True" }
            exp_annotations:
              summary: Cluster n/c has Progressing=True
              description: This has lasted for 15 minutes. The condition's message in "kubectl describe synod" says why.
          - exp_labels: { severity: warning, paxos_namespace: n, paxos_cluster: c, type: Secure, status: "False" }
            exp_annotations:
              summary: Cluster n/c has Secure=False
              description: This has lasted for 15 minutes. The condition's message in "kubectl describe synod" says why.
          - exp_labels: { severity: warning, paxos_namespace: n, paxos_cluster: c, type: Spread, status: "False" }
            exp_annotations:
              summary: Cluster n/c has Spread=False
              description: This has lasted for 15 minutes. The condition's message in "kubectl describe synod" says why.
