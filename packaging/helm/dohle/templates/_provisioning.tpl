{{/* A Job is immutable, so each upgrade gets a new one. */}}
{{- define "dohle.provisioningRevision" -}}
{{ list .Values .Chart.Version .Release.Revision | toJson | sha256sum | trunc 8 }}
{{- end }}

{{/* An entry of provisioning.topics, as chart 1.3 has recorded those that it inherited from 1.2. */}}
{{- define "dohle.topicCommand" -}}
admin topics --create --if-not-exists --topic {{ .name }}
  {{- with .partitions }} --partitions {{ int . }}{{ end }}
  {{- with .replicationFactor }} --replication-factor {{ int . }}{{ end }}
  {{- range $key, $value := .config }} --config {{ printf "%s=%s" $key (include "dohle.value" $value) | replace "'" "'\\''" | squote }}{{ end }}
{{- end }}

{{/*
What earlier revisions of the release have provisioned, as JSON:
  scopes       the settings and users of the values, as scopes of `dohle apply`
  secretUsers  the same for the users of the Secret
  consent      the value of provisioning.allowDestructive
  inherited    the topicCommand of each topic whose entry has not changed since chart 1.2, which only created topics
*/}}
{{- define "dohle.provisioned" -}}
{{- $name := include "dohle.name" . }}
{{- $state := dict "scopes" list "secretUsers" list "inherited" list }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-provisioning") }}
{{- if $record }}
  {{- $job := lookup "batch/v1" "Job" .Release.Namespace (print $name "-provisioning-" $record.data.revision) }}
  {{- $failedHook := lookup "batch/v1" "Job" .Release.Namespace (print $name "-apply-values") }}
  {{- $state = get $record.data (ternary "v1-succeeded" "v1-pending" (and (empty $failedHook) (not (empty (dig "status" "succeeded" 0 $job))))) | fromJson }}
{{- end }}
{{- toJson $state }}
{{- end }}

{{/* The input of apply-values.sh, and the record from which the next revision learns what to remove. */}}
{{- define "dohle.provisioningFiles" -}}
{{- $values := .Values.provisioning }}
{{- $before := include "dohle.provisioned" . | fromJson }}
{{- $scopes := list }}{{ $secretUsers := list }}{{ $inherited := list }}{{ $listedUsers := list }}{{ $resources := list }}

{{- range $topic := $values.topics | default list | uniq }}
  {{- $command := include "dohle.topicCommand" . }}
  {{- $isInherited := and (has $command $before.inherited) (not (hasKey . "createOnly")) }}
  {{- if $isInherited }}{{ $inherited = append $inherited $command }}{{ end }}
  {{- $config := dict }}
  {{- range $key, $value := .config }}
    {{- $_ := set $config $key (include "dohle.value" $value) }}
    {{- $scopes = append $scopes (printf "config:topic:%s/%s" $topic.name $key) }}
  {{- end }}
  {{- $metadata := dict "name" .name "annotations" (dict "dohle/create-only" (or .createOnly $isInherited | toString)) }}
  {{- $resources = append $resources (dict "kind" "KafkaTopic" "metadata" $metadata "spec" (dict "partitions" .partitions "replicas" .replicationFactor "config" $config)) }}
{{- end }}

{{- range $values.users }}
  {{- $spec := dict "authorization" (dict "type" "simple" "acls" .acls) "quotas" .quotas }}
  {{- if and $.Values.sasl.secretName (ne .name "ANONYMOUS") }}
    {{- $password := dict "valueFrom" (dict "secretKeyRef" (dict "name" "users" "key" .name)) }}
    {{- $_ := set $spec "authentication" (dict "type" "scram-sha-512" "password" $password) }}
  {{- end }}
  {{- $resources = append $resources (dict "kind" "KafkaUser" "metadata" (dict "name" .name) "spec" $spec) }}
  {{- $scopes = append $scopes (print "user:" .name) }}
  {{- $listedUsers = append $listedUsers .name }}
{{- end }}

{{- /* These users have no scope, so ACLs that were added for connectors stay. */}}
{{- if and .Values.authorization.enabled (include "dohle.clientSasl" .) }}
  {{- range $user, $acls := .Files.Get "service-acls.json" | fromJson }}
    {{- if and $acls (get $.Values $user | default dict).enabled (not (has $user (concat $listedUsers $.Values.authorization.superUsers))) }}
      {{- $password := dict "valueFrom" (dict "secretKeyRef" (dict "name" "users" "key" $user)) }}
      {{- $spec := dict "authorization" (dict "type" "simple" "acls" $acls) "authentication" (dict "type" "scram-sha-512" "password" $password) }}
      {{- $resources = append $resources (dict "kind" "KafkaUser" "metadata" (dict "name" $user) "spec" $spec) }}
      {{- $listedUsers = append $listedUsers $user }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $prune := concat ($values.prune | default list) $before.scopes $scopes | default list }}
{{- with .Values.sasl.secretName }}
  {{- $active := include "dohle.active" $ | fromJson }}
  {{- if or $active.client.sasl $active.replication.sasl $active.controller.sasl }}
    {{- /* The running nodes would not follow a new password. */}}
    {{- $resources = append $resources (dict "kind" "KafkaUser" "metadata" (dict "name" "node" "annotations" (dict "strimzi.io/managed" "false"))) }}
    {{- $listedUsers = append $listedUsers "node" }}
  {{- end }}
  {{- range $user, $_ := (lookup "v1" "Secret" $.Release.Namespace .).data }}{{ $secretUsers = append $secretUsers (print "user:" $user) }}{{ end }}
  {{- /* A Secret that does not exist yet removes nobody. */}}
  {{- $secretUsers = $secretUsers | default $before.secretUsers }}
  {{- range $before.secretUsers }}{{ if not (has . $secretUsers) }}{{ $prune = append $prune . }}{{ end }}{{ end }}
{{- end -}}

revision: {{ include "dohle.provisioningRevision" . | quote }}
resources.yaml: |
  {{- range $resources }}
  --- {{ set . "apiVersion" "kafka.strimzi.io/v1" | toJson }}
  {{- end }}
listed-users: {{ join "\n" $listedUsers | quote }}
last-consent: {{ $before.consent | default "" | quote }}
consent: {{ $values.allowDestructive | default "" | quote }}
scopes: |
  {{- range uniq $prune }}
  {{ . }}
  {{- end }}
v1-succeeded: {{ dict "scopes" $scopes "secretUsers" $secretUsers "inherited" $inherited "consent" $values.allowDestructive | toJson | quote }}
v1-pending: {{ dict "scopes" (concat $before.scopes $scopes | uniq) "secretUsers" (concat $before.secretUsers $secretUsers | uniq) "inherited" $before.inherited "consent" $before.consent | toJson | quote }}
{{- end }}

{{/* The pod of a Job that runs provision.sh. Arguments: the root context, the restart policy, the commands, and whether they apply the values. */}}
{{- define "dohle.provisioningPod" -}}
{{- $ := first . }}
{{- $values := pick $.Values.broker "nodeSelector" "tolerations" | merge (dict "resources" $.Values.provisioning.resources) }}
{{- if last . }}
  {{- $_ := set $values "extraVolumes" (list (dict "name" "provisioning" "configMap" (dict "name" (print (include "dohle.name" $) "-provisioning")))) }}
  {{- $_ := set $values "extraVolumeMounts" (list (dict "name" "provisioning" "mountPath" "/etc/kafka/provisioning")) }}
{{- end }}
{{- $pod := list $ "provisioning" $values -}}
metadata:
  labels:
    {{- include "dohle.podLabels" $pod | nindent 4 }}
spec:
  {{- include "dohle.podSpec" $pod | nindent 2 }}
  restartPolicy: {{ index . 1 }}
  terminationGracePeriodSeconds: 1
  containers:
    - {{ include "dohle.container" $pod | indent 6 | trim }}
      command: [bash, /etc/kafka/chart/provision.sh, {{ index . 2 | replace "$" "$$" | quote }}]
      env:
        - {name: BOOTSTRAP_SERVERS, value: {{ include "dohle.bootstrapServers" $ | quote }}}
  volumes:
    {{- include "dohle.volumes" $pod | nindent 4 }}
{{- end }}
