{{- if .Values.metrics.podMonitor }}
{{- /* Each PodMonitor is one job: brokers and controllers share theirs, as the dashboards and alert rules expect. */}}
{{- range $job, $components := dict "nodes" (list "broker" "controller") "connect" (list "connect") "registry" (list "registry") "rest" (list "rest") "backup" (list "backup") }}
{{- if or (eq $job "nodes") (get $.Values $job | default dict).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "dohle.metadata" (list $ "" (printf "-%s" $job)) | nindent 2 }}
    {{- range $key, $value := $.Values.metrics.labels }}
    {{ $key }}: {{ quote $value }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "dohle.selector" (list $ "") | nindent 6 }}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: {{ toJson $components }}}]
  podMetricsEndpoints:
    - port: {{ ternary "metrics" "http" (eq $job "nodes") }}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance, action: replace}
        # The alert rules recognize a job by the "dohle" in it, which fullnameOverride may lack.
        - {replacement: {{ printf "%s/%s/dohle-%s" $.Release.Namespace $.Release.Name $job | quote }}, targetLabel: job, action: replace}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.metrics.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "dohle.metadata" (list $ "" "") | nindent 2 }}
    {{- range $key, $value := $.Values.metrics.labels }}
    {{ $key }}: {{ quote $value }}
    {{- end }}
spec:
  {{- . | nindent 2 }}
{{- end }}
