# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: synod-controller
  namespace: synod-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: synod
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.3.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: synod
      app.kubernetes.io/instance: synod
      app.kubernetes.io/component: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/component: controller
        app.kubernetes.io/instance: synod
        app.kubernetes.io/name: synod
        istio.io/dataplane-mode: none
        sidecar.istio.io/inject: 'false'
      annotations:
        kubectl.kubernetes.io/default-container: controller
        linkerd.io/inject: disabled
        prometheus.io/path: /metrics
        prometheus.io/port: '7480'
        prometheus.io/scrape: 'true'
    spec:
      serviceAccountName: synod-controller
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      containers:
        - name: controller
          image: synod:0.3.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          args:
            - controller
            - --all-namespaces
            - --lease-namespace=$(POD_NAMESPACE)
            - --metrics-namespace=monitoring
            - --listen=[::]:7480
            - --log-level=info
          ports:
            - name: http
              containerPort: 7480
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 384Mi
            requests:
              cpu: 50m
              memory: 128Mi
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - effect: NoExecute
          key: node.kubernetes.io/unreachable
          operator: Exists
          tolerationSeconds: 10
        - effect: NoExecute
          key: node.kubernetes.io/not-ready
          operator: Exists
          tolerationSeconds: 10
