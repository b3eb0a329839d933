# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: synod.dev/v1alpha1
kind: PaxosCluster
metadata:
  name: synod
  labels:
    app.kubernetes.io/instance: synod
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.3.0
    synod.dev/cluster: synod
spec:
  image: synod:0.3.0
  imagePullPolicy: IfNotPresent
  podAnnotations:
    prometheus.io/path: /metrics
    prometheus.io/port: '7400'
    prometheus.io/scrape: 'true'
  resources:
    limits:
      memory: 512Mi
    requests:
      cpu: 100m
      memory: 256Mi
