{{- if .Values.networkPolicy.enabled }}
{{- $nodes := list . "node" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "milena.name" . }}
  labels: {{- include "milena.labels" $nodes | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "milena.selector" $nodes | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: kafka}
        - {port: http}
        {{- if .Values.external.enabled }}
        - {port: external}
        {{- end }}
    - from:
        - podSelector:
            matchLabels: {{- include "milena.selector" $nodes | nindent 14 }}
      ports:
        - {port: replication}
        - {port: cluster}
    {{- with .Values.networkPolicy.ingress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
