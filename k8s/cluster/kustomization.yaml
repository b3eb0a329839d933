# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - paxoscluster.yaml
