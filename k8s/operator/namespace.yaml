# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: v1
kind: Namespace
metadata:
  name: synod-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
