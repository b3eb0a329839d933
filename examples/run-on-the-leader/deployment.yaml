apiVersion: apps/v1
kind: Deployment
metadata: { name: run-on-the-leader }
spec:
  replicas: 3
  selector: { matchLabels: { app: run-on-the-leader } }
  template:
    metadata: { labels: { app: run-on-the-leader } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: main
          # Your image needs Node.js and the package `synod` for this.
          image: synod:0.3.0
          command: [tini, --, synod, elect, reports, --, example/worker.sh]
          env:
            - { name: SYNOD_ENDPOINT, value: "https://synod:7400" }
            - { name: SYNOD_CREDENTIALS, value: /var/run/synod }
          volumeMounts:
            - { name: program, mountPath: /opt/synod/example }
            - { name: synod, mountPath: /var/run/synod }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumes:
        - { name: program, configMap: { name: run-on-the-leader, defaultMode: 0555 } }
        # The CA of the cluster `synod` in this namespace, and a token that only this cluster accepts.
        - name: synod
          projected:
            sources:
              - configMap: { name: synod-connect }
              - serviceAccountToken: { audience: synod.dev/synod, path: token }
