apiVersion: v1
kind: Service
metadata: { name: embedded }
spec:
  clusterIP: None
  # The members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: embedded }
  ports: [{ name: synod, port: 7400 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: embedded }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: embedded } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: embedded }
spec:
  # One for each name in PEERS.
  replicas: 3
  serviceName: embedded
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: embedded } }
  template:
    metadata: { labels: { app: embedded } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: main
          # This image has Node.js and the package `synod`. Your own image needs both, and your program.
          image: synod:0.3.0
          command: [tini, --, node, example/main.ts]
          env:
            - { name: NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: DATA, value: /data }
            - name: PEERS
              value: embedded-0=embedded-0.embedded:7400,embedded-1=embedded-1.embedded:7400,embedded-2=embedded-2.embedded:7400
            - { name: KEY, valueFrom: { secretKeyRef: { name: embedded, key: key } } }
          # A rolling update waits until this member has caught up, before it stops the next one.
          readinessProbe: { httpGet: { path: /readyz, port: 7400 }, periodSeconds: 2 }
          volumeMounts:
            - { name: program, mountPath: /opt/synod/example }
            - { name: data, mountPath: /data }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumes:
        - { name: program, configMap: { name: embedded } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
