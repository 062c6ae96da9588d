{{/*
The enabled listeners by name, as JSON. Each has a role, a port, a protocol, isActive, and with TLS its Secret and the name of the volume for it.
The defaults are here and not in values.yaml, which --reuse-values ignores.
*/}}
{{- define "dohle.listeners" -}}
{{- $ports := dict "replication" 9091 "client" 9092 "controller" 9093 "external" 9094 }}
{{- $given := .Values.listeners | default dict }}
{{- $listeners := dict }}
{{- range $name := keys $ports $given | uniq }}
  {{- $values := get $given $name | default dict }}
  {{- if ternary $.Values.external.enabled (dig "enabled" true $values) (eq $name "external") }}
    {{- $role := ternary $name ($values.role | default "client") (hasKey $ports $name) }}
    {{- $port := get $ports $name | default $values.port | required (printf "listeners.%s needs a port." $name) }}
    {{- $secret := $values.tlsSecretName | default $.Values.tls.secretName }}
    {{- $tls := dig "tls" (not (empty $secret)) $values }}
    {{- $sasl := dig "sasl" (not (empty $.Values.sasl.secretName)) $values }}
    {{- if and $tls (not $secret) }}{{ fail (printf "listeners.%s.tls needs its tlsSecretName, or tls.secretName." $name) }}{{ end }}
    {{- if and $sasl (not $.Values.sasl.secretName) }}{{ fail (printf "listeners.%s.sasl needs sasl.secretName." $name) }}{{ end }}
    {{- $listener := dict "name" $name "role" $role "port" (toString $port) "sasl" $sasl
      "protocol" (print (ternary "SASL_" "" $sasl) (ternary "SSL" "PLAINTEXT" $tls))
      "isActive" (eq $name (dig $role $role ($.Values.activeListeners | default dict))) }}
    {{- if $tls }}
      {{- $_ := merge $listener (dict "secret" $secret "volume" (ternary "tls" (print "listener-" $name) (empty $values.tlsSecretName))) }}
    {{- end }}
    {{- $_ := set $listeners $name $listener }}
  {{- end }}
{{- end }}
{{- toJson $listeners }}
{{- end }}

{{/* The listener that the release itself uses for each role, as JSON. */}}
{{- define "dohle.active" -}}
{{- $active := dict }}
{{- range include "dohle.listeners" . | fromJson }}{{ if .isActive }}{{ $_ := set $active .role . }}{{ end }}{{ end }}
{{- range list "client" "replication" "controller" }}
  {{- if not (hasKey $active .) }}{{ fail (printf "activeListeners.%s must name an enabled listener with the role %s." . .) }}{{ end }}
{{- end }}
{{- toJson $active }}
{{- end }}

{{/* Not empty if the release's own clients log in. */}}
{{- define "dohle.clientSasl" -}}
{{ if (include "dohle.active" . | fromJson).client.sasl }}true{{ end }}
{{- end }}

{{/* NAME://HOST:PORT,... Arguments: the root context, the host, and roles. */}}
{{- define "dohle.endpoints" -}}
{{- $endpoints := list }}
{{- range include "dohle.listeners" (first .) | fromJson }}
  {{- if has .role (slice $ 2) }}{{ $endpoints = append $endpoints (printf "%s://%s:%s" (upper .name) (index $ 1) .port) }}{{ end }}
{{- end }}
{{- join "," $endpoints }}
{{- end }}

{{/* The Secrets with certificates that a pod mounts, by volume, as JSON. Arguments: the root context, and the component. */}}
{{- define "dohle.tlsVolumes" -}}
{{- $isNode := has (last .) (list "broker" "controller") }}
{{- $volumes := dict }}
{{- with (first .).Values.tls.secretName }}{{ if $isNode }}{{ $_ := set $volumes "tls" . }}{{ end }}{{ end }}
{{- range include "dohle.listeners" (first .) | fromJson }}
  {{- if and .volume (or $isNode (and .isActive (eq .role "client"))) }}{{ $_ := set $volumes .volume .secret }}{{ end }}
{{- end }}
{{- toJson $volumes }}
{{- end }}

{{- define "dohle.checkListeners" -}}
{{- $ports := dict "9404" "the metrics" "9094" "external clients" "8081" "the registry" "8082" "the REST proxy" "8083" "Connect" "9000" "the console" }}
{{- $trustsAnonymous := has "ANONYMOUS" .Values.authorization.superUsers }}
{{- range include "dohle.listeners" . | fromJson }}
  {{- if eq .role "external" }}
    {{- if not (or .sasl $.Values.external.allowWithoutSasl) }}
      {{- fail "Anyone could use the external listener: give it SASL with sasl.secretName, or set external.allowWithoutSasl." }}
    {{- end }}
    {{- if and (not .sasl) $.Values.authorization.enabled $trustsAnonymous }}
      {{- fail "Without SASL on the external listener, anyone would be the super user ANONYMOUS." }}
    {{- end }}
  {{- else }}
    {{- if hasKey $ports .port }}{{ fail (printf "The port %s of listeners.%s is in use for %s." .port .name (get $ports .port)) }}{{ end }}
    {{- $_ := set $ports .port (print "listeners." .name) }}
    {{- $isRestricted := and $.Values.networkPolicy.enabled (or (ne .role "client") $.Values.networkPolicy.clients) }}
    {{- if and (not .sasl) $.Values.authorization.enabled $trustsAnonymous (not $isRestricted) }}
      {{- fail (printf "Any pod would be the super user ANONYMOUS on listeners.%s: give it SASL, or enable networkPolicy and set its clients." .name) }}
    {{- end }}
    {{- if and .isActive (not .sasl) $.Values.authorization.enabled (not $trustsAnonymous) }}
      {{- fail (printf "listeners.%s has no SASL, so ACLs would deny the release's own pods. Give it SASL, or add ANONYMOUS to authorization.superUsers and set networkPolicy.clients." .name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Old and new pods must reach each other during an update. Arguments: the root context, and an installed StatefulSet. */}}
{{- define "dohle.checkListenerChange" -}}
{{- $set := last . }}
{{- $requested := omit (include "dohle.listeners" (first .) | fromJson) "external" }}
{{- $recorded := get $set.metadata.annotations "dohle/listeners" }}
{{- if not $recorded }}
  {{- fail "This release runs chart 1.2. Upgrade it to chart 1.3 first." }}
{{- end }}
{{- $installed := omit (fromJson $recorded) "external" }}
{{- $advice := "See Changing a listener's security in docs/KUBERNETES.md." }}
{{- $isNextStep := false }}
{{- range $name, $old := $installed }}
  {{- $new := get $requested $name }}
  {{- if not $new }}
    {{- if $old.isActive }}{{ fail (printf "listeners.%s is in use: change activeListeners in one upgrade, and remove it in the next. %s" $name $advice) }}{{ end }}
    {{- $isNextStep = true }}
  {{- else if not (deepEqual (pick $old "role" "port" "protocol") (pick $new "role" "port" "protocol")) }}
    {{- fail (printf "listeners.%s has %s on port %s, which cannot change in a running cluster. %s" $name $old.protocol $old.port $advice) }}
  {{- else if ne $old.isActive $new.isActive }}
    {{- $isNextStep = true }}
  {{- end }}
{{- end }}
{{- range $name, $new := $requested }}
  {{- if and $new.isActive (not (hasKey $installed $name)) }}
    {{- fail (printf "Add listeners.%s in one upgrade, and put it into activeListeners in the next. %s" $name $advice) }}
  {{- end }}
{{- end }}
{{- $isUpdated := and (eq (int $set.status.observedGeneration) (int $set.metadata.generation)) (eq (int $set.status.updatedReplicas) (int $set.spec.replicas)) }}
{{- if and $isNextStep (not $isUpdated) (not (first .).Values.allowUpgradeWhileUnready) }}
  {{- fail (printf "%s is still being updated. Wait for it before you change the listeners again; to undo that update, set allowUpgradeWhileUnready." $set.metadata.name) }}
{{- end }}
{{- end }}
