{{/* What the data on the volumes depends on. start-node.sh compares this text with the one on its volume, so keep its format. */}}
{{- define "dohle.layout" -}}
mode={{ .Values.mode }} controllers={{ .Values.controller.replicas }} clusterId={{ include "dohle.clusterId" . }} sasl={{ (include "dohle.active" . | fromJson).controller.sasl }}
{{- end }}

{{/* What a rolling update cannot change, because old and new nodes would not form one cluster. */}}
{{- define "dohle.fixed" -}}
{{ include "dohle.layout" . }} clusterDomain={{ .Values.clusterDomain }} name={{ include "dohle.name" . }}
{{- end }}

{{/* Not empty if the settings require a password or a client certificate for Connect's REST API. */}}
{{- define "dohle.connectLogin" -}}
{{- with .Values.connect.config -}}
{{ if or (get . "rest.password.file") (contains "BasicAuth" (get . "rest.extension.classes")) (eq (get . "listeners.https.ssl.client.auth") "required") }}true{{ end }}
{{- end -}}
{{- end }}

{{/* With podManagementPolicy: Parallel, an update starts at the highest ordinal even if a lower one is down. Argument: an installed StatefulSet. */}}
{{- define "dohle.checkReadiness" -}}
{{- $set := . }}
{{- $down := "" }}
{{- range $ordinal := until (int $set.spec.replicas) }}
  {{- $name := printf "%s-%d" $set.metadata.name $ordinal }}
  {{- $pod := lookup "v1" "Pod" $set.metadata.namespace $name }}
  {{- $isReady := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $isReady = true }}{{ end }}
  {{- end }}
  {{- if not $isReady }}
    {{- $down = $name }}
  {{- else if $down }}
    {{- fail (printf "%s is not ready, and an update would stop %s as well. Wait for it, or set allowUpgradeWhileUnready." $down $name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* A Kubernetes quantity as a number. */}}
{{- define "dohle.quantity" -}}
{{- $units := dict "" 1.0 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024.0 "Mi" 1048576.0 "Gi" 1073741824.0 "Ti" 1099511627776.0 "Pi" 1125899906842624.0 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- if not (hasKey $units $unit) }}{{ fail (printf "%v is not a quantity, such as 500m or 2Gi." .) }}{{ end -}}
{{ mulf (trimSuffix $unit (toString .) | float64) (get $units $unit) }}
{{- end }}

{{/* Kubernetes accepts such a StatefulSet or Deployment, and then creates no pod. Argument: the values. */}}
{{- define "dohle.checkResources" -}}
{{- range $component, $values := pick . "broker" "controller" "connect" "registry" "rest" "console" "backup" "provisioning" }}
  {{- $resources := $values.resources | default dict }}
  {{- $isUsed := ternary (eq $.mode "separate") (dig "enabled" true $values) (eq $component "controller") }}
  {{- range $name, $limit := ternary $resources.limits nil $isUsed }}
    {{- $request := get ($resources.requests | default dict) $name }}
    {{- if and $request $limit (gt (include "dohle.quantity" $request | float64) (include "dohle.quantity" $limit | float64)) }}
      {{- fail (printf "%s.resources.requests.%s (%v) exceeds its limit (%v): set both." $component $name $request $limit) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "dohle.checks" -}}
{{- $values := .Values }}
{{- $clientSasl := include "dohle.clientSasl" . }}
{{- include "dohle.checkResources" $values }}
{{- range $key, $_ := $values.commonLabels }}
  {{- if or (has $key (list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "app.kubernetes.io/version" "app.kubernetes.io/managed-by" "helm.sh/chart")) (hasKey $values.metrics.labels $key) }}
    {{- fail (printf "The label %s is set by the chart or by metrics.labels; remove it from commonLabels." $key) }}
  {{- end }}
{{- end }}
{{- if gt (len (include "dohle.name" .)) 40 }}
  {{- fail "The name of the release is too long: set fullnameOverride to at most 40 characters." }}
{{- end }}
{{- if and (eq $values.mode "combined") (gt (int $values.controller.replicas) (int $values.broker.replicas)) }}
  {{- fail "With mode: combined, controller.replicas cannot exceed broker.replicas." }}
{{- end }}
{{- $perPod := list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "log.dir" "log.dirs" "metadata.log.dir" "controller.quorum.bootstrap.servers" }}
{{- range concat $perPod (include "dohle.managedSettings" . | fromYaml | keys) }}
  {{- if hasKey $values.config . }}{{ fail (printf "The chart sets %s; remove it from config." .) }}{{ end }}
{{- end }}
{{- if and $values.authorization.enabled (hasKey $values.config "super.users") }}
  {{- fail "super.users in config would lock the nodes out; use authorization.superUsers." }}
{{- end }}
{{- if and (hasKey $values.config "metrics.password.file") $values.safeToStopWaitSeconds }}
  {{- fail "The preStop hook has no password: remove metrics.password.file from config, or set safeToStopWaitSeconds to 0." }}
{{- end }}
{{- if and (eq $values.mode "separate") $values.broker.persistence.enabled (not $values.controller.persistence.enabled) }}
  {{- fail "Losing the metadata log loses all topics: broker.persistence needs controller.persistence." }}
{{- end }}
{{- if and $values.authorization.enabled (not $values.sasl.secretName) }}
  {{- fail "authorization.enabled needs sasl.secretName." }}
{{- end }}
{{- include "dohle.checkListeners" . }}
{{- with $values.provisioning }}
  {{- $commands := join "\n" .commands }}
  {{- $prunesUsers := regexMatch "(?m)^(all$|user:.*[*]$)" (join "\n" .prune) }}
  {{- if or (and $prunesUsers (contains "User:" $commands)) (and .users (regexMatch "User:\"?[$]" $commands)) }}
    {{- fail "provisioning.prune or provisioning.users could remove the ACLs that provisioning.commands adds: move them into provisioning.users." }}
  {{- end }}
{{- end }}
{{- range $values.provisioning.users }}
  {{- if and .acls (not $values.authorization.enabled) }}{{ fail "The ACLs of provisioning.users need authorization.enabled." }}{{ end }}
  {{- if and $values.authorization.enabled (not (hasKey . "acls")) }}
    {{- fail (printf "provisioning.users replaces all ACLs of %s: list them in acls, or write acls: []." .name) }}
  {{- end }}
  {{- if regexMatch (printf "User:%s($|[^A-Za-z0-9._-])" (regexQuoteMeta .name)) (join "\n" $values.provisioning.commands) }}
    {{- fail (printf "provisioning.users would remove the ACLs that provisioning.commands gives %s: move them into its acls." .name) }}
  {{- end }}
{{- end }}
{{- with $values.tieredStorage }}
  {{- if and (not .url) (or .region .endpoint .secretName) }}{{ fail "The other values of tieredStorage need tieredStorage.url." }}{{ end }}
{{- end }}
{{- with $values.external }}
  {{- if and .enabled (eq .type "NodePort") .loadBalancerSourceRanges }}
    {{- fail "external.loadBalancerSourceRanges would not restrict a NodePort: remove it, or use type: LoadBalancer." }}
  {{- end }}
  {{- if and .enabled (eq .type "LoadBalancer") (not (contains "{id}" .host)) }}
    {{- fail "With type: LoadBalancer, external.host needs a name with {id} in it, such as kafka-{id}.example.com." }}
  {{- end }}
{{- end }}
{{- with $values.console }}
  {{- if and .enabled (not (or $clientSasl .passwordSecretName .allowWithoutLogin)) }}
    {{- fail "The console needs a login: give the client listener SASL, or set console.passwordSecretName, or else console.allowWithoutLogin." }}
  {{- end }}
{{- end }}
{{- if and $values.connect.enabled $clientSasl }}
  {{- if not (or (include "dohle.connectLogin" .) (and $values.networkPolicy.enabled $values.networkPolicy.clients) $values.connect.allowWithoutLogin) }}
    {{- fail "Any pod could use Connect's Kafka credentials through its REST API: set networkPolicy.clients or rest.password.file in connect.config, or else connect.allowWithoutLogin." }}
  {{- end }}
{{- end }}
{{- with $values.rest }}
  {{- $config := .config | default dict }}
  {{- $hasLogin := or (get $config "rest.password.file") (eq (toString (get $config "login.propagation.enable")) "true") (eq (get $config "authentication.method") "BASIC") }}
  {{- if and .enabled $clientSasl (not (or $hasLogin (and $values.networkPolicy.enabled $values.networkPolicy.clients) .allowWithoutLogin)) }}
    {{- fail "Any pod could use the REST proxy's Kafka credentials: set networkPolicy.clients, or login.propagation.enable or rest.password.file in rest.config, or else rest.allowWithoutLogin." }}
  {{- end }}
  {{- $hasHttp := contains "http://" (get $config "listeners" | default "http://") }}
  {{- if and .enabled $hasHttp (eq (toString (get $config "login.propagation.enable")) "true") (ne (toString (get $config "login.propagation.allow.http")) "true") }}
    {{- fail "Kafka logins would reach the REST proxy unencrypted: set https:// listeners in rest.config, or else login.propagation.allow.http." }}
  {{- end }}
{{- end }}
{{- if and $values.metrics.podMonitor $values.networkPolicy.enabled (not $values.networkPolicy.monitoring) }}
  {{- fail "The network policy could block Prometheus: with metrics.podMonitor, list its pods or its namespace in networkPolicy.monitoring." }}
{{- end }}
{{- /* By label: under a new name, the release would start on empty volumes. */}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $installed := dig "metadata" "annotations" "dohle/fixed" "" . }}
  {{- if and $installed (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) $.Release.Name) }}
    {{- include "dohle.checkListenerChange" (list $ .) }}
    {{- if ne $installed (include "dohle.fixed" $) }}
      {{- fail (printf "These values cannot change in a running cluster. Installed: %s. Requested: %s." $installed (include "dohle.fixed" $)) }}
    {{- end }}
    {{- if and (hasSuffix "-broker" .metadata.name) (lt (int $values.broker.replicas) (int .spec.replicas)) (not $values.broker.allowScaleDown) }}
      {{- fail "This would remove brokers. With broker.allowScaleDown the upgrade drains them first; give it a --timeout that is long enough." }}
    {{- end }}
    {{- $persistence := (ternary $values.broker $values.controller (hasSuffix "-broker" .metadata.name)).persistence }}
    {{- range .spec.volumeClaimTemplates }}
      {{- if ne (include "dohle.quantity" .spec.resources.requests.storage) (include "dohle.quantity" $persistence.size) }}
        {{- fail "Kubernetes does not let persistence.size change in a StatefulSet: see Enlarging volumes in docs/KUBERNETES.md." }}
      {{- end }}
    {{- end }}
    {{- if not $values.allowUpgradeWhileUnready }}{{ include "dohle.checkReadiness" . }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}
