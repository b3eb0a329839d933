# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: synod-system
resources:
  - clusterrole-synod-system-synod-controller.yaml
  - clusterrole-synod-system-synod-edit.yaml
  - clusterrole-synod-system-synod-view.yaml
  - clusterrolebinding-synod-system-synod-controller.yaml
  - customresourcedefinition-paxosclusters.synod.dev.yaml
  - deployment-synod-controller.yaml
  - namespace.yaml
  - networkpolicy-synod-controller.yaml
  - role-synod-controller-lease.yaml
  - rolebinding-synod-controller-lease.yaml
  - serviceaccount-synod-controller.yaml
