apiVersion: apps/v1
kind: Deployment
metadata: { name: elect-a-leader }
spec:
  replicas: 3
  selector: { matchLabels: { app: elect-a-leader } }
  template:
    metadata: { labels: { app: elect-a-leader } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: main
          # This image has Node.js and the package `synod`. Your own image needs both, and your program.
          image: synod:0.3.0
          command: [tini, --, node, example/main.ts]
          env:
            - { name: SYNOD_ENDPOINT, value: "https://synod:7400" }
            - { name: SYNOD_CREDENTIALS, value: /var/run/synod }
          volumeMounts:
            - { name: program, mountPath: /opt/synod/example }
            - { name: synod, mountPath: /var/run/synod }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumes:
        - { name: program, configMap: { name: elect-a-leader } }
        # The CA of the cluster `synod` in this namespace, and a token that only this cluster accepts.
        - name: synod
          projected:
            sources:
              - configMap: { name: synod-connect }
              - serviceAccountToken: { audience: synod.dev/synod, path: token }
