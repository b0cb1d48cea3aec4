{{- $external := .Values.external }}
{{- if $external.enabled }}
{{- $name := include "milena.name" . }}
{{- $nodes := list . "node" }}
{{- $isNodePort := eq $external.type "NodePort" }}
{{- /* The ordinal -1 stands for the bootstrap Service. */}}
{{- range $ordinal := untilStep -1 (int .Values.replicas) 1 }}
{{- $isBootstrap := lt $ordinal 0 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external{{ if not $isBootstrap }}-{{ $ordinal }}{{ end }}
  labels: {{- include "milena.labels" $nodes | nindent 4 }}
  annotations: {{ ternary $external.bootstrapAnnotations $external.annotations $isBootstrap | toJson | replace "{ordinal}" (toString $ordinal) }}
spec:
  type: {{ $external.type }}
  # Local keeps the address of the client, which ACLs and quotas use. It cannot be used if a client may connect to any machine.
  externalTrafficPolicy: {{ ternary "Cluster" "Local" (and $isNodePort (or $isBootstrap (not (empty $external.host)))) }}
  {{- if not $isNodePort }}
  loadBalancerSourceRanges: {{ toJson $external.loadBalancerSourceRanges }}
  {{- end }}
  publishNotReadyAddresses: {{ not $isBootstrap }}
  selector:
    {{- include "milena.selector" $nodes | nindent 4 }}
    {{- if not $isBootstrap }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $ordinal }}
    {{- end }}
  ports:
    - name: kafka
      port: {{ int $external.port }}
      targetPort: external
      {{- if $isNodePort }}
      nodePort: {{ add $external.nodePort 1 $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
