# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: synod-system-synod-view
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: synod
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.3.0
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - apiGroups:
      - synod.dev
    resources:
      - paxosclusters
      - paxosclusters/scale
      - paxosclusters/status
    verbs:
      - get
      - list
      - watch
