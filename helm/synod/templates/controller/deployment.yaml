{{- $values := .Values.controller }}
{{- /* synod.checkAdoption reads this annotation at the next upgrade. */}}
{{- $owns := .Values.cluster.enabled | ternary (dict "synod.dev/cluster" (include "synod.clusterName" .)) dict }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "synod.metadata" (dict "root" . "name" (include "synod.controllerName" .) "component" "controller" "annotations" (merge $owns ($values.annotations | default dict))) | nindent 2 }}
spec:
  {{- if not (kindIs "invalid" $values.replicas) }}
  replicas: {{ $values.replicas }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "synod.controllerSelector" . | nindent 6 }}
  template:
    metadata:
      {{- $annotations := dict "kubectl.kubernetes.io/default-container" "controller" }}
      {{- if include "synod.scrapedByAnnotations" . }}
      {{- $annotations = mergeOverwrite $annotations (include "synod.scrapeAnnotations" 7480 | fromYaml) }}
      {{- end }}
      {{- $fixed := include "synod.controllerSelector" . | fromYaml }}
      {{- include "synod.podMetadata" (dict "root" . "section" $values "fixed" $fixed "annotations" $annotations) | nindent 6 }}
    spec:
      serviceAccountName: {{ include "synod.serviceAccountName" . }}
      automountServiceAccountToken: true
      {{- include "synod.pod" (dict "root" . "section" $values) | nindent 6 }}
      # Time to finish the current step.
      terminationGracePeriodSeconds: 30
      containers:
        - name: controller
          {{- $namespace := dict "name" "POD_NAMESPACE" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.namespace")) }}
          {{- include "synod.container" (dict "root" . "section" $values "env" (list $namespace)) | nindent 10 }}
          args:
            - controller
            {{- if $values.clusterWide }}
            - --all-namespaces
            {{- else }}
            - --namespace=$(POD_NAMESPACE)
            {{- end }}
            - --lease-namespace=$(POD_NAMESPACE)
            {{- with $values.allow }}
            - --allow={{ join "," . }}
            {{- end }}
            {{- with .Values.metrics.namespaces }}
            - --metrics-namespace={{ join "," . }}
            {{- end }}
            - --listen=[::]:7480
            - --log-level={{ $values.logLevel }}
          ports:
            - {name: http, containerPort: 7480}
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- with $values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with $values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- /* Without a selector, Kubernetes would count no pods, and spread nothing. */}}
        {{- $selector := dict "matchLabels" $fixed }}
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $selector) | toJson }}
        {{- end }}
      {{- end }}
      {{- include "synod.placement" . | nindent 6 }}
