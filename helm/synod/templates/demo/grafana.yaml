{{- /* The paths are those of the official image. See "Configure Grafana" and "Provision Grafana" in its documentation. */}}
{{- define "synod.grafanaConfig" -}}
grafana.ini: |
  [auth.anonymous]
  enabled = true
  org_role = Viewer
  # Otherwise a viewer could log in as admin, with the password admin.
  [security]
  disable_initial_admin_creation = true
  [auth]
  disable_login_form = true
  [auth.basic]
  enabled = false
  [snapshots]
  enabled = false
  [dashboards]
  default_home_dashboard_path = /etc/dashboards/synod-elections.json
  # Otherwise Grafana downloads plugins at each start.
  [plugins]
  preinstall_disabled = true
  [analytics]
  reporting_enabled = false
  check_for_updates = false
  check_for_plugin_updates = false
datasources.yaml: |
  apiVersion: 1
  datasources:
    - name: Prometheus
      uid: prometheus
      type: prometheus
      access: proxy
      url: http://{{ include "synod.demoName" (dict "root" . "part" "prometheus") }}:9090
      isDefault: true
      jsonData: {timeInterval: 2s}
dashboards.yaml: |
  apiVersion: 1
  providers:
    - {name: synod, type: file, updateIntervalSeconds: 30, options: {path: /etc/dashboards}}
{{- end }}

{{- if (.Values.demo).enabled }}
{{- $config := include "synod.grafanaConfig" . }}
{{- $part := dict "root" . "part" "grafana" "port" 3000 "path" "/api/health" "config" $config "user" 472 }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "synod.demoMetadata" $part | nindent 2 }}
data:
  {{- $config | nindent 2 }}
---
{{ include "synod.demoService" $part }}
---
{{ include "synod.demoDeployment" $part }}
      automountServiceAccountToken: false
      containers:
        - name: grafana
          {{- include "synod.demoContainer" $part | nindent 10 }}
          volumeMounts:
            - {name: config, subPath: grafana.ini, mountPath: /etc/grafana/grafana.ini, readOnly: true}
            - {name: config, subPath: datasources.yaml, mountPath: /etc/grafana/provisioning/datasources/synod.yaml, readOnly: true}
            - {name: config, subPath: dashboards.yaml, mountPath: /etc/grafana/provisioning/dashboards/synod.yaml, readOnly: true}
            - {name: dashboards, mountPath: /etc/dashboards, readOnly: true}
            - {name: data, mountPath: /var/lib/grafana}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, configMap: {name: {{ include "synod.demoName" $part }}}}
        - {name: data, emptyDir: {sizeLimit: 256Mi}}
        - {name: tmp, emptyDir: {sizeLimit: 256Mi}}
        - name: dashboards
          projected:
            sources:
              {{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
              - configMap: {name: {{ include "synod.dashboardName" (dict "root" $ "path" $path) }}}
              {{- end }}
{{- end }}
