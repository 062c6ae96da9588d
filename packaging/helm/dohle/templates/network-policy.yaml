{{- if .Values.networkPolicy.enabled }}
{{- $release := include "dohle.selector" (list . "") | fromYaml }}
{{- /* A pod selector alone selects pods of the release's namespace. */}}
{{- $clients := append (.Values.networkPolicy.clients | default (list (dict "podSelector" dict))) (dict "podSelector" (dict "matchLabels" $release)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "dohle.metadata" (list . "" "") | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ toJson $release }}}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- range include "dohle.listeners" . | fromJson }}
        {{- if has .role (list "replication" "controller") }}
        - port: {{ .port }}
        {{- end }}
        {{- end }}
      from:
        - podSelector:
            matchLabels: {{ toJson $release }}
            matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [broker, controller]}]
    - ports:
        {{- range include "dohle.listeners" . | fromJson }}
        {{- if eq .role "client" }}
        - port: {{ .port }}
        {{- end }}
        {{- end }}
        - port: 8081
        - port: 8082
        - port: 8083
        - port: 9000
      from: {{ toJson $clients }}
    - ports: [{port: 9404}]
      from: {{ concat $clients (.Values.networkPolicy.monitoring | default list) | toJson }}
    {{- if .Values.external.enabled }}
    - ports: [{port: 9094}]
    {{- end }}
{{- end }}
