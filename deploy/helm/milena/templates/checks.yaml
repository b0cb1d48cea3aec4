{{- /* This template renders nothing. It rejects values that would harm the cluster or have no effect. */}}
{{- $name := include "milena.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $scaleDownTo := int .Values.scaleDownTo }}

{{- /* The running nodes are found by their labels, because the new values may change their name. */}}
{{- $selector := include "milena.selector" (list . "node") | fromYaml }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := dig "spec" "selector" "matchLabels" dict . }}
  {{- if deepEqual $labels $selector }}
    {{- if ne .metadata.name $name }}
      {{- fail (printf "fullnameOverride cannot be changed after the installation, because renaming the StatefulSet %s to %s would replace the cluster with an empty one. Set fullnameOverride=%[1]s" .metadata.name $name) }}
    {{- end }}
    {{- if and (gt (int .spec.replicas) $replicas) (ne $scaleDownTo $replicas) }}
      {{- fail (printf "Lowering replicas would stop nodes that may hold data. Run 'milena cluster decommission N' for nodes %d to %d, and then set scaleDownTo=%d" (add1 $replicas) (int .spec.replicas) $replicas) }}
    {{- end }}
    {{- if ne (dig "metadata" "annotations" "milena.io/secured" "" .) (toString $.Values.security.enabled) }}
      {{- fail "security.enabled cannot be changed by a rolling update, because secured and unsecured nodes cannot communicate. Delete the StatefulSet first, which keeps its volumes" }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* A confirmation that was kept while the cluster grew would also confirm a later scale-down. */}}
{{- if and $scaleDownTo (ne $scaleDownTo $replicas) }}
  {{- fail (printf "scaleDownTo is %d, but replicas is %d. If it remains from an earlier scale-down, set scaleDownTo=0" $scaleDownTo $replicas) }}
{{- end }}
