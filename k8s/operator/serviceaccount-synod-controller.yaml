# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: synod-controller
  namespace: synod-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: synod
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.3.0
automountServiceAccountToken: false
