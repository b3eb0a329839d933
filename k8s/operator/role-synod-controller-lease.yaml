# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: synod-controller-lease
  namespace: synod-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: synod
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.3.0
rules:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - list
      - watch
      - create
      - patch
