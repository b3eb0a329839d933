# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
  podSelector:
    matchLabels:
      app.kubernetes.io/name: synod
      app.kubernetes.io/instance: synod
    matchExpressions:
      - key: app.kubernetes.io/component
        operator: In
        values:
          - controller
          - test
  policyTypes:
    - Ingress
    - Egress
  egress:
    - {}
  ingress:
    - ports:
        - port: 7480
          protocol: TCP
