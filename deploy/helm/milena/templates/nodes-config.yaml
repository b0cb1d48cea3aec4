{{- $name := include "milena.name" . }}
{{- $external := .Values.external }}
{{- $config := dict }}
{{- include "milena.flatten" (list $config "" .Values.config) }}
{{- $protocol := ternary "SASL_SSL" "PLAINTEXT" .Values.security.enabled }}
{{- /* The first three nodes are the join addresses, so that adding a node does not restart the others. */}}
{{- $contacts := min 3 .Values.replicas | int }}
{{- $join := list }}
{{- range until $contacts }}
{{- $join = append $join (printf "%s-%d.%s:9093" $name . (include "milena.nodeDomain" $)) }}
{{- end }}
{{- $managed := dict
  "listeners" (print "CLIENT://0.0.0.0:9092,REPLICATION://0.0.0.0:9093" (ternary ",EXTERNAL://0.0.0.0:9094" "" $external.enabled))
  "listener.security.protocol.map" (printf "CLIENT:%[1]s,REPLICATION:%[1]s,EXTERNAL:%[1]s" $protocol)
  "inter.broker.listener.name" "REPLICATION"
  "milena.cluster.port" 19092
  "milena.http" "0.0.0.0:8080"
  "milena.secure" .Values.security.enabled
  "milena.cluster.join" (eq $contacts 1 | ternary "none" (join "," $join)) }}
{{- /* The values that --reuse-values takes from an older chart have no tier. */}}
{{- $tier := .Values.tier | default dict }}
{{- $tierSettings := dict
  "milena.tier.url" $tier.url
  "milena.tier.endpoint" $tier.endpoint
  "milena.tier.all-topics" $tier.allTopics
  "milena.tier.restore.from" ($tier.restore).from
  "milena.tier.restore.at" ($tier.restore).at
  "milena.tier.restore.accept" ($tier.restore).accept
  "milena.tier.restore.no-retention" ($tier.restore).noRetention
  "milena.tier.restore.nodes" (and ($tier.restore).from (int .Values.replicas)) }}
{{- range $setting, $value := $tierSettings }}
{{- if $value }}
{{- $_ := set $managed $setting $value }}
{{- end }}
{{- end }}
{{- if and $tier.url (kindIs "bool" $tier.allTopics) }}
{{- $_ := set $managed "milena.tier.all-topics" $tier.allTopics }}
{{- end }}
{{- range concat (keys $managed $tierSettings) (list "milena.tier" "node.id" "broker.id" "broker.rack" "advertised.listeners" "milena.cluster.ca-directory" "milena.cluster.ca-rotation" "milena.cluster.previous-ca-directory" "milena.cluster.certificate-directory" "milena.cluster.certificate-name" "milena.key-directory") }}
{{- if hasKey $config . }}
{{- fail (printf "config must not contain %s, which the chart derives from its other values" .) }}
{{- end }}
{{- end }}
{{- /* A smaller cluster raises its defaults as it grows. */}}
{{- $defaults := eq $contacts 3 | ternary (dict "default.replication.factor" 3 "min.insync.replicas" 2) dict }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list $name $service (printf "%s.svc" $service) (include "milena.bootstrapHost" .) }}
{{- if not .Values.security.enabled }}
{{- $_ := set $defaults "milena.http-port.allowed-hosts" (append $hosts $external.bootstrapHost | compact | join ",") }}
{{- else if (.Values.security.certManager).enabled }}
{{- if hasKey $config "milena.cluster.secret" }}
{{- fail "config must not contain milena.cluster.secret, which comes from security.existingSecret" }}
{{- end }}
{{- $_ := set $managed "milena.cluster.certificate-directory" "/etc/milena/tls" }}
{{- $_ := set $managed "milena.cluster.certificate-name" (include "milena.nodeDomain" . | lower) }}
{{- $_ := set $managed "milena.cluster.secret" "${env:MILENA_CLUSTER_SECRET}" }}
{{- else }}
{{- $hosts = concat $hosts (list $external.bootstrapHost (get $config "milena.certificate-hosts" | include "milena.text")) }}
{{- $_ := set $managed "milena.certificate-hosts" (compact $hosts | join ",") }}
{{- $_ := set $managed "milena.cluster.ca-directory" "/etc/milena/ca" }}
{{- if .Values.security.previousSecret }}
{{- $_ := set $managed "milena.cluster.previous-ca-directory" "/etc/milena/previous-ca" }}
{{- end }}
{{- with .Values.security.rotation }}
{{- $_ := set $managed "milena.cluster.ca-rotation" . }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
data:
  milena.conf: |
    {{- range $setting, $value := mergeOverwrite $defaults $config $managed }}
    {{- /* Kafka's names are quoted, because max.connections.per.ip would otherwise replace max.connections in HOCON. */}}
    {{- $path := regexMatch `^(milena|akka)\.` $setting | ternary $setting (quote $setting) }}
    {{- /* ${env:NAME} becomes the substitution ${NAME}, which must be outside of the quotes. */}}
    {{ $path }} = {{ regexReplaceAll `\$\{env:(\w+)\}` (toJson $value) `"$${${1}}"` }}
    {{- end }}
  start.sh: |
    set -euo pipefail
    ordinal=${POD_NAME##*-}
    pod=$POD_NAME.{{ include "milena.nodeDomain" . }}
    advertised=CLIENT://{{ $name }}-node-$ordinal.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:9092,REPLICATION://$pod:9093
    {{- if and .Values.security.enabled (not (hasKey $config "milena.jmx.host")) }}
    # With TLS, JMX would advertise the node's Service, which has no port for it.
    [[ ${KAFKA_JMX_OPTS:-} == *.host* ]] || export KAFKA_JMX_HOSTNAME=${KAFKA_JMX_HOSTNAME:-$pod}
    {{- end }}
    {{- if $external.enabled }}
    {{- $host := $external.host | replace "{ordinal}" "${ordinal}" | default "$HOST_IP" }}
    {{- if eq $external.type "NodePort" }}
    advertised+=,EXTERNAL://{{ $host }}:$(({{ int $external.nodePort }} + 1 + ordinal))
    {{- else }}
    advertised+=,EXTERNAL://{{ $host }}:{{ int $external.port }}
    {{- end }}
    {{- end }}
    {{- if not ((.Values.resources).limits).cpu }}
    # The JVM ignores a CPU request, and would size its thread pools for the whole machine.
    processors=$((CPU_REQUEST > 4 ? 2 * CPU_REQUEST : 8))
    (($(nproc) <= processors)) || export MILENA_OPTS="-XX:ActiveProcessorCount=$processors ${MILENA_OPTS:-}"
    {{- end }}
    exec milena start --config /etc/milena/config/milena.conf -o "node.id=$((ordinal + 1))" \
      -o "advertised.listeners=$advertised" ${RACK:+-o "broker.rack=$RACK"}
