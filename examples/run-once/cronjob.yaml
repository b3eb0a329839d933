apiVersion: batch/v1
kind: CronJob
metadata: { name: run-once }
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      # Three pods, so that one is left if a node fails.
      parallelism: 3
      completions: 3
      template:
        metadata: { labels: { app: run-once } }
        spec:
          restartPolicy: OnFailure
          automountServiceAccountToken: false
          securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
          containers:
            - name: main
              image: synod:0.3.0
              args: [lock, --once-in, "3600", nightly-backup, --, example/backup.sh]
              env:
                - { name: SYNOD_ENDPOINT, value: "https://synod:7400" }
                - { name: SYNOD_CREDENTIALS, value: /var/run/synod }
              volumeMounts:
                - { name: program, mountPath: /opt/synod/example }
                - { name: synod, mountPath: /var/run/synod }
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumes:
            - { name: program, configMap: { name: run-once, defaultMode: 0555 } }
            # The CA of the cluster `synod` in this namespace, and a token that only this cluster accepts.
            - name: synod
              projected:
                sources:
                  - configMap: { name: synod-connect }
                  - serviceAccountToken: { audience: synod.dev/synod, path: token }
