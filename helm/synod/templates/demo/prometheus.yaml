{{- define "synod.prometheusConfig" -}}
prometheus.yml: |
  # A deleted pod is back within seconds. Grafana's data source names the same interval.
  global: {scrape_interval: 2s, evaluation_interval: 10s}
  storage:
    tsdb:
      retention: {time: 6h, size: 512MB}
  rule_files: ["*.yaml"]
  scrape_configs:
    - job_name: synod
      kubernetes_sd_configs:
        - role: pod
          namespaces: {own_namespace: true}
          selectors:
            - role: pod
              label: app.kubernetes.io/name=synod,app.kubernetes.io/component in (member,controller)
      relabel_configs:
        - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: synod|http, action: keep}
        - {source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded, action: drop}
        - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
        - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
        - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], target_label: app_kubernetes_io_instance}
{{ (.Files.Glob "files/rules/*.yaml").AsConfig }}
{{- end }}

{{- if (.Values.demo).enabled }}
{{- $config := include "synod.prometheusConfig" . }}
{{- /* The image names its user "nobody". Kubernetes needs a number to know that this is not root. */}}
{{- $part := dict "root" . "part" "prometheus" "port" 9090 "path" "/-/ready" "config" $config "user" 65534 }}
{{- $name := include "synod.demoName" $part }}
{{- $metadata := include "synod.demoMetadata" $part }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
data:
  {{- $config | nindent 2 }}
---
{{ include "synod.demoService" $part }}
---
{{ include "synod.demoDeployment" $part }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      containers:
        - name: prometheus
          {{- include "synod.demoContainer" $part | nindent 10 }}
          args: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
          volumeMounts:
            - {name: config, mountPath: /etc/prometheus, readOnly: true}
            - {name: data, mountPath: /prometheus}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: data, emptyDir: {sizeLimit: 1Gi}}
{{- end }}
