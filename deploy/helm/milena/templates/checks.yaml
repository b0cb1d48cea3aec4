{{- /* This template renders nothing. It rejects values that would harm the cluster or have no effect. */}}
{{- $name := include "milena.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $certManager := .Values.security.certManager | default dict }}
{{- $scaleDownTo := int .Values.scaleDownTo }}

{{- /* The running nodes are found by their labels, because the new values may change their name. */}}
{{- $selector := include "milena.selector" (list . "node") | fromYaml }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := dig "spec" "selector" "matchLabels" dict . }}
  {{- $set := . }}
  {{- range $component, $values := dict "node" $.Values "connect" $.Values.connect "sql" $.Values.sql }}
    {{- $isKept := or (eq $component "node") $values.enabled }}
    {{- if and $isKept (deepEqual $labels (include "milena.selector" (list $ $component) | fromYaml)) }}
      {{- $claim := (first $set.spec.volumeClaimTemplates).spec }}
      {{- $size := $claim.resources.requests.storage }}
      {{- if ne (include "milena.bytes" $size) (include "milena.bytes" $values.storage.size) }}
        {{- fail (printf "Kubernetes cannot change the volume size of the StatefulSet %s from %v to %v. Volumes cannot shrink. To enlarge them, raise spec.resources.requests.storage of each PersistentVolumeClaim data-%[1]s-N, run 'kubectl -n %[4]s delete statefulset %[1]s --cascade=orphan', which keeps the pods running, and repeat this upgrade without other changes" $set.metadata.name $size $values.storage.size $.Release.Namespace) }}
      {{- end }}
      {{- if ne ($claim.storageClassName | default "") ($values.storage.className | default "") }}
        {{- fail (printf "Kubernetes cannot change the StorageClass of the StatefulSet %s. Set its storage.className to %q" $set.metadata.name ($claim.storageClassName | default "")) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- if deepEqual $labels $selector }}
    {{- if ne .metadata.name $name }}
      {{- fail (printf "fullnameOverride cannot be changed after the installation, because renaming the StatefulSet %s to %s would replace the cluster with an empty one. Set fullnameOverride=%[1]s" .metadata.name $name) }}
    {{- end }}
    {{- if and (gt (int .spec.replicas) $replicas) (ne $scaleDownTo $replicas) }}
      {{- fail (printf "Lowering replicas would stop nodes that may hold data. Run 'milena cluster decommission N' for nodes %d to %d, and then set scaleDownTo=%d" (add1 $replicas) (int .spec.replicas) $replicas) }}
    {{- end }}
    {{- /* A rollout stops the pod with the highest ordinal even while another one is down, and ignores the disruption budget. */}}
    {{- /* The pods that a scale-down removes do not count, because a decommissioned node is never ready again. */}}
    {{- $kept := min .spec.replicas $replicas | int }}
    {{- $ready := 0 }}
    {{- range until $kept }}
      {{- range dig "status" "conditions" list (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .)) }}
        {{- if and (eq .type "Ready") (eq .status "True") }}
          {{- $ready = add1 $ready }}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- if and $ready (lt $ready $kept) (ne (int $.Values.upgradeUnreadyAt) $.Release.Revision) }}
      {{- fail (printf "Only %d of the %d pods of the StatefulSet %s are ready, so replacing another one can stop the cluster. Wait until all are ready, or confirm this upgrade with upgradeUnreadyAt=%d" $ready $kept $name $.Release.Revision) }}
    {{- end }}
    {{- if ne (dig "metadata" "annotations" "milena.io/secured" "" .) (toString $.Values.security.enabled) }}
      {{- fail "security.enabled cannot be changed by a rolling update, because secured and unsecured nodes cannot communicate. Delete the StatefulSet first, which keeps its volumes" }}
    {{- end }}
    {{- if ne (dig "metadata" "annotations" "milena.io/cert-manager" "false" .) (toString ($certManager.enabled | default false)) }}
      {{- fail "security.certManager.enabled cannot be changed by a rolling update, because nodes with different CAs cannot communicate. See docs/operations/node-keys.md" }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* A confirmation that was kept while the cluster grew would also confirm a later scale-down. */}}
{{- if and $scaleDownTo (ne $scaleDownTo $replicas) }}
  {{- fail (printf "scaleDownTo is %d, but replicas is %d. If it remains from an earlier scale-down, set scaleDownTo=0" $scaleDownTo $replicas) }}
{{- end }}

{{- with .Values.security.rotation }}
  {{- if not $.Values.security.enabled }}
    {{- fail "security.rotation has no effect without security.enabled. Remove it" }}
  {{- end }}
  {{- if and (has . (list "trust" "switch")) $.Values.sql.enabled (not $.Values.sql.existingSecret) }}
    {{- fail "The SQL server cannot use the administrator's credentials while security.rotation replaces them. Set sql.existingSecret to a Secret whose client.properties has another user and trusts both CAs" }}
  {{- end }}
{{- end }}

{{- if and (eq (toString .Values.security.rotation) "trust") (not .Values.security.previousSecret) (not $certManager.enabled) }}
  {{- fail "The step trust needs the key of the current CA, which the volumes do not contain. Set security.previousSecret to its Secret" }}
{{- end }}

{{- if $certManager.enabled }}
  {{- if not (and .Values.security.enabled ($certManager.issuerRef).name) }}
    {{- fail "security.certManager requires security.enabled and security.certManager.issuerRef.name" }}
  {{- end }}
  {{- if or .Values.security.rotation .Values.security.previousSecret }}
    {{- fail "security.rotation and security.previousSecret apply only to the cluster's own CA. With cert-manager, change the issuer or the trust bundle" }}
  {{- end }}
  {{- if and .Values.sql.enabled (not .Values.sql.existingSecret) }}
    {{- fail "With cert-manager, no Secret has the administrator's credentials. Set sql.existingSecret to a Secret with the SQL server's client.properties" }}
  {{- end }}
  {{- if and .Values.external.enabled (not .Values.external.host) }}
    {{- fail "With cert-manager, external.host is required, because the certificate cannot name the addresses of the machines" }}
  {{- end }}
{{- else if or $certManager.issuerRef $certManager.trustBundle }}
  {{- fail "The values in security.certManager have no effect without security.certManager.enabled" }}
{{- end }}

{{- with .Values.tier }}
  {{- if and (not .url) (or .endpoint .region .allTopics .existingSecret (.restore).from) }}
    {{- fail "The values in tier have no effect without tier.url. Set it to s3://BUCKET/PREFIX" }}
  {{- end }}
  {{- if and (.restore).at (not (.restore).from) }}
    {{- fail "tier.restore.at requires tier.restore.from" }}
  {{- end }}
{{- end }}
{{- if and (.Values.serviceAccount).annotations (not (.Values.serviceAccount).create) }}
  {{- fail "serviceAccount.annotations requires serviceAccount.create" }}
{{- end }}

{{- $external := .Values.external }}
{{- if $external.enabled }}
  {{- if not .Values.security.enabled }}
    {{- fail "external.enabled requires security.enabled, because anyone who reaches an unsecured listener controls the cluster" }}
  {{- end }}
  {{- if eq $external.type "NodePort" }}
    {{- if $external.loadBalancerSourceRanges }}
      {{- fail "external.loadBalancerSourceRanges cannot restrict a NodePort. Use external.type=LoadBalancer, or remove the ranges and use a firewall" }}
    {{- end }}
    {{- if ne (int $external.port) 9094 }}
      {{- fail "external.port applies only to load balancers. With NodePort, set external.nodePort instead" }}
    {{- end }}
  {{- else }}
    {{- if ne (int $external.nodePort) 31090 }}
      {{- fail "external.nodePort requires external.type=NodePort. With load balancers, set external.port instead" }}
    {{- end }}
    {{- if not (and (contains "{ordinal}" $external.host) $external.bootstrapHost) }}
      {{- fail "Load balancers require external.host, such as kafka-{ordinal}.example.com, and external.bootstrapHost" }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $config := dict }}
{{- include "milena.flatten" (list $config "" .Values.config) }}
{{- if .Values.security.enabled }}
  {{- $clientAuth := get $config "listener.name.http.ssl.client.auth" | default (get $config "ssl.client.auth") }}
  {{- if eq (toString $clientAuth | trim | lower) "required" }}
    {{- fail "The HTTP port cannot require client certificates, because the kubelet's probes have none. In config, set listener.name.http.ssl.client.auth to requested or none, or require certificates for one listener, as with listener.name.external.ssl.client.auth" }}
  {{- end }}
{{- else }}
  {{- range $setting, $_ := $config }}
    {{- if regexMatch `^(listener\.name\..+\.)?(ssl|sasl)\.|^milena\.certificate-hosts$` $setting }}
      {{- fail (printf "%s in config has no effect without security.enabled. Remove it, or enable security" $setting) }}
    {{- end }}
  {{- end }}
  {{- range $section, $values := dict "security" .Values.security "connect" .Values.connect "sql" .Values.sql "monitoring.podMonitor" .Values.monitoring.podMonitor }}
    {{- if $values.existingSecret }}
      {{- fail (printf "%s.existingSecret has no effect without security.enabled. Remove it, or enable security" $section) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range $label, $_ := $selector }}
  {{- if hasKey $.Values.podLabels $label }}
    {{- fail (printf "podLabels must not contain %s, which the chart sets" $label) }}
  {{- end }}
{{- end }}
{{- range $label, $_ := include "milena.labels" (list . "node") | fromYaml }}
  {{- if hasKey $.Values.monitoring.labels $label }}
    {{- fail (printf "monitoring.labels must not contain %s, which the chart sets" $label) }}
  {{- end }}
{{- end }}
{{- range .Values.env }}
  {{- if and $.Values.heap (eq .name "MILENA_HEAP") }}
    {{- fail "MILENA_HEAP in env would override heap. Remove one of them" }}
  {{- end }}
{{- end }}
