{{- if and (.Values.demo).enabled .Values.cluster.enabled }}
{{- $client := include "synod.client" . | fromYaml }}
{{ include "synod.demoDeployment" (dict "root" . "part" "writer") }}
      automountServiceAccountToken: false
      containers:
        - name: writer
          {{- include "synod.container" (merge (dict "root" . "section" dict) $client) | nindent 10 }}
          args: [check, --follow, --endpoint, {{ quote $client.endpoint }}]
          resources: {{ toJson (.Values.demo.writer.resources | default dict) }}
      volumes: {{ toJson $client.volumes }}
{{- end }}
