apiVersion: apps/v1
kind: Deployment
metadata: { name: leader-sidecar }
spec:
  replicas: 3
  selector: { matchLabels: { app: leader-sidecar } }
  template:
    metadata: { labels: { app: leader-sidecar } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      initContainers:
        # Kubernetes stops a sidecar after the application. So no other pod leads while the application shuts down,
        # as long as its health URL answers.
        - name: election
          image: synod:0.3.0
          args: [elect, payments, --listen, "127.0.0.1:7070", --health, "http://127.0.0.1:8080/"]
          restartPolicy: Always
          env:
            - { name: SYNOD_ENDPOINT, value: "https://synod:7400" }
            - { name: SYNOD_CREDENTIALS, value: /var/run/synod }
          volumeMounts:
            - { name: synod, mountPath: /var/run/synod }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      containers:
        # Your application, in any language. It does not depend on synod.
        - name: main
          image: synod:0.3.0
          command: [tini, --, node, example/main.ts]
          volumeMounts: [{ name: program, mountPath: /opt/synod/example }]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumes:
        - { name: program, configMap: { name: leader-sidecar } }
        # The CA of the cluster `synod` in this namespace, and a token that only this cluster accepts.
        - name: synod
          projected:
            sources:
              - configMap: { name: synod-connect }
              - serviceAccountToken: { audience: synod.dev/synod, path: token }
