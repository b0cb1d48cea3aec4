{{- $name := include "milena.name" . }}
{{- $nodes := list . "node" }}
{{- $labels := merge (include "milena.labels" $nodes | fromYaml) .Values.monitoring.labels }}
{{- $monitor := .Values.monitoring.podMonitor }}
{{- if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  # The alert rules expect job="milena".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "milena.selector" $nodes | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ $monitor.interval }}
      # The alert rules and the dashboard distinguish clusters by this label.
      relabelings:
        - {action: replace, targetLabel: milena_cluster, replacement: {{ .Release.Namespace }}/{{ $name }}}
        # A replaced pod has a new address, but continues the series of its node.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
      {{- if .Values.security.enabled }}
      {{- $user := required "monitoring.podMonitor.existingSecret is required, because a secured node authenticates requests for /metrics" $monitor.existingSecret }}
      scheme: https
      tlsConfig:
        serverName: {{ include "milena.bootstrapHost" . }}
        ca:
          {{- if not (.Values.security.certManager).enabled }}
          secret: {name: {{ include "milena.secret" . }}, key: ca.pem}
          {{- else if .Values.security.certManager.trustBundle }}
          configMap: {name: {{ quote .Values.security.certManager.trustBundle }}, key: ca.crt}
          {{- else }}
          secret: {name: {{ $name }}-tls, key: ca.crt}
          {{- end }}
      basicAuth:
        username: {name: {{ $user }}, key: username}
        password: {name: {{ $user }}, key: password}
      {{- end }}
{{- end }}
{{- with .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- nindent 2 . }}
{{- end }}
