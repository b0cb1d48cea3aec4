{{- if (.Values.security.certManager).enabled }}
{{- $name := include "milena.name" . }}
{{- $domain := include "milena.nodeDomain" . }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $external := .Values.external }}
{{- $config := dict }}
{{- include "milena.flatten" (list $config "" .Values.config) }}
{{- /* The first name identifies the nodes to each other. Commands in a pod, and port forwarding, connect to the loopback address. */}}
{{- $hosts := list $domain (print "*." $domain) $name $service (print $service ".svc") (include "milena.bootstrapHost" .) "localhost" "127.0.0.1" }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $hosts = append $hosts (printf "%s-node-%d.%s.svc.%s" $name $ordinal $.Release.Namespace $.Values.clusterDomain) }}
{{- if $external.enabled }}
{{- $hosts = concat $hosts (list (replace "{ordinal}" (toString $ordinal) $external.host) $external.bootstrapHost) }}
{{- end }}
{{- end }}
{{- $hosts = concat $hosts (get $config "milena.certificate-hosts" | include "milena.text" | nospace | splitList ",") | compact | uniq }}
{{- $names := list }}
{{- $addresses := list }}
{{- range $hosts }}
{{- if regexMatch `^[0-9.]+$|:` . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
# All nodes share this certificate, because the pods of a StatefulSet mount the same Secrets.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" (list . "node") | nindent 4 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson .Values.security.certManager.issuerRef }}
  # Nodes warn about a certificate in its last 30 days, so it is renewed before then.
  duration: 2160h
  renewBefore: 1080h
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  usages: [digital signature, server auth, client auth]
  dnsNames: {{ toJson $names }}
  ipAddresses: {{ toJson $addresses }}
{{- end }}
