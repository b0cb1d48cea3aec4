{{- $connect := .Values.connect }}
{{- if $connect.enabled }}
{{- $name := printf "%s-connect" (include "milena.name" .) }}
{{- $workers := list . "connect" }}
{{- range $file, $text := $connect.pipelines }}
{{- if regexMatch `(?i)\.\w*(password|secret)["']?[ \t]*[=:][ \t]*["']?[^$"'\s]` (regexReplaceAll `(?i)[=:][ \t"]*(true|false)\b` $text "") }}
{{- fail (printf "the pipeline %s has a password, which a ConfigMap would store in clear text: write ${env:NAME}, and define NAME in connect.env with a secretKeyRef" $file) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" $workers | nindent 4 }}
data: {{ toJson $connect.pipelines }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" $workers | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: 1
  selector:
    matchLabels: {{- include "milena.selector" $workers | nindent 6 }}
  template:
    metadata:
      labels: {{- include "milena.selector" $workers | nindent 8 }}
    spec:
      {{- include "milena.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 90
      {{- with $connect.plugins }}
      initContainers:
        - name: install
          command: {{ concat (list "milena" "connect" "install") . | toJson }}
          {{- include "milena.connectContainer" $ | nindent 10 }}
      {{- end }}
      containers:
        - name: connect
          command: [milena, connect, start, --dir, /etc/milena/pipelines]
          args:
            - --bootstrap={{ include "milena.bootstrapHost" . }}:9092
            {{- if .Values.security.enabled }}
            - --config=/etc/milena/login/login.properties
            {{- end }}
            {{- include "milena.options" $connect.config | indent 12 }}
          {{- include "milena.connectContainer" . | nindent 10 }}
      volumes:
        - {name: pipelines, configMap: {name: {{ $name }}}}
        - {name: tmp, emptyDir: {}}
        {{- if .Values.security.enabled }}
        {{- $login := required "connect.existingSecret is required. Run 'bin/milena connect grant', and create a Secret from the login.properties that it writes" $connect.existingSecret }}
        - {name: login, secret: {secretName: {{ $login }}, defaultMode: 288}}  # 0440
        {{- end }}
        {{- with $connect.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates: {{- include "milena.claim" $connect.storage | nindent 4 }}
{{- end }}

{{- define "milena.connectContainer" -}}
{{ include "milena.container" . }}
env:
  - {name: HOME, value: /var/lib/milena}
  - {name: MILENA_CONNECT_DATA, value: /var/lib/milena/data}
  - {name: MILENA_PLUGINS, value: /var/lib/milena/plugins}
  {{- with .Values.connect.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
resources: {{ toJson .Values.connect.resources }}
volumeMounts:
  - {name: data, mountPath: /var/lib/milena}
  - {name: pipelines, mountPath: /etc/milena/pipelines}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.security.enabled }}
  - {name: login, mountPath: /etc/milena/login}
  {{- end }}
  {{- with .Values.connect.volumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
