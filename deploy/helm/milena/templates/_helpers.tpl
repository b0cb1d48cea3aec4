{{/* The prefix of all object names. It leaves room for the longest suffix within a DNS label. */}}
{{- define "milena.name" -}}
{{ .Values.fullnameOverride | default .Release.Name | trunc 44 | trimSuffix "-" }}
{{- end }}

{{/* The labels that select the pods of a component. The argument is (list $ COMPONENT). */}}
{{- define "milena.selector" -}}
app.kubernetes.io/name: milena
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* The labels of an object. The argument is (list $ COMPONENT). */}}
{{- define "milena.labels" -}}
{{ include "milena.selector" . }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
helm.sh/chart: {{ (first .).Chart.Name }}-{{ (first .).Chart.Version }}
{{- end }}

{{/* The domain under which each node's pod has its DNS name. */}}
{{- define "milena.nodeDomain" -}}
{{ include "milena.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "milena.bootstrapHost" -}}
{{ include "milena.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "milena.secret" -}}
{{- if and (.Values.security.certManager).enabled (not .Values.security.existingSecret) }}
{{- fail "security.existingSecret is required. Run 'kubectl create secret generic milena --from-literal=cluster-secret=$(openssl rand -hex 32)'" }}
{{- end -}}
{{ required "security.existingSecret is required. Run 'bin/milena certs init --export milena-ca' and 'kubectl create secret generic milena --from-file=milena-ca', or set security.enabled=false" .Values.security.existingSecret }}
{{- end }}

{{- define "milena.httpScheme" -}}
{{ ternary "HTTPS" "HTTP" .Values.security.enabled }}
{{- end }}

{{/* The fields that all pods share. They satisfy the "restricted" Pod Security Standard. */}}
{{- define "milena.pod" -}}
automountServiceAccountToken: false
# The variables that Kubernetes derives from the Services would look like settings of Milena.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "milena.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Converts a quantity to bytes, because Kubernetes stores 1024Gi as 1Ti. */}}
{{- define "milena.bytes" -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit) | printf "%.0f" }}
{{- end }}

{{/* The claim of the volume "data". The argument is a `storage` value. */}}
{{- define "milena.claim" -}}
- metadata:
    name: data
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .className }}
    storageClassName: {{ . }}
    {{- end }}
    resources:
      requests: {storage: {{ .size }}}
{{- end }}

{{/*
Copies settings into a dictionary under their dotted names, because `--set config.a.b=1` creates nested maps. It also rejects literal
secrets. The argument is (list DICTIONARY PREFIX SETTINGS).
*/}}
{{- define "milena.flatten" -}}
{{- $flat := index . 0 }}
{{- $prefix := index . 1 }}
{{- range $key, $value := index . 2 }}
  {{- $name := print $prefix $key }}
  {{- if kindIs "map" $value }}
    {{- include "milena.flatten" (list $flat (print $name ".") $value) }}
  {{- else if not (kindIs "invalid" $value) }}
    {{- if hasKey $flat $name }}
      {{- fail (printf "The setting %s is specified twice, with a dotted name and as nested keys. With --set, escape the dots of its name" $name) }}
    {{- end }}
    {{- $isSecret := regexMatch `(^|[._-])(password|secret|secret[._-]?key|token|jaas\.config|keystore\.key)$` (lower $name) }}
    {{- if and $isSecret $value (not (contains "${env:" (toString $value))) }}
      {{- fail (printf "The value of %s would be readable without access to Secrets. Set it to ${env:NAME}, and define NAME in env with a secretKeyRef" $name) }}
    {{- end }}
    {{- $_ := set $flat $name $value }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The text of a setting's value, in which a list is comma-separated. toJson keeps large numbers out of scientific notation. */}}
{{- define "milena.text" -}}
{{- if kindIs "slice" . }}
  {{- range $index, $item := . }}{{ if $index }},{{ end }}{{ include "milena.text" $item }}{{ end }}
{{- else }}
  {{- kindIs "string" . | ternary . (toJson .) }}
{{- end }}
{{- end }}

{{/* Turns settings into -o arguments. ${env:NAME} becomes $(NAME), which Kubernetes expands. */}}
{{- define "milena.options" -}}
{{- $settings := dict }}
{{- include "milena.flatten" (list $settings "" .) }}
{{- range $name, $value := $settings }}
- -o
- {{ printf "%s=%s" $name (regexReplaceAll `\$\{env:(\w+)\}` (include "milena.text" $value) "$$(${1})") | quote }}
{{- end }}
{{- end }}
