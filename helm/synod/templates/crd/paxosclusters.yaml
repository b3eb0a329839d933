{{- if eq (include "synod.crd.mayWrite" .) "true" }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: paxosclusters.synod.dev
  annotations:
    # Deleting the CRD would delete all clusters, so uninstalling the release keeps it.
    helm.sh/resource-policy: keep
    # Argo CD follows that policy only when its Application is deleted, and not when it prunes.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
  # The CRD is shared by all releases, so its labels must not name a release or version.
  labels:
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
spec:
  {{- .Files.Get "files/crd-spec.yaml" | trim | nindent 2 }}
{{- end }}
