{{- $sql := .Values.sql }}
{{- if $sql.enabled }}
{{- $name := printf "%s-sql" (include "milena.name" .) }}
{{- $server := list . "sql" }}
{{- $tier := .Values.tier | default dict }}
{{- $flink := $sql.flink | default dict }}
{{- $replicas := int ($sql.replicas | default 1) }}
{{- $settings := dict }}
{{- include "milena.flatten" (list $settings "" $sql.config) }}
{{- if $sql.sharedCheckpoints }}
  {{- $url := required "sql.sharedCheckpoints requires tier.url. For another place, set checkpoints.url in sql.config instead" $tier.url }}
  {{- $_ := set $settings "checkpoints.url" (printf "%s/sql" (trimSuffix "/" $url)) }}
  {{- with $tier.endpoint }}
    {{- $_ := set $settings "checkpoints.endpoint" . }}
  {{- end }}
{{- end }}
{{- if and (or $flink.enabled (gt $replicas 1)) (not (hasKey $settings "checkpoints.url")) }}
  {{- fail "Several SQL servers and a Flink cluster need shared checkpoints. Set sql.sharedCheckpoints=true" }}
{{- end }}
{{- if $flink.enabled }}
  {{- $_ := set $settings "flink.url" (printf "http://%s-flink-rest:8081" (include "milena.name" .)) }}
{{- end }}
# The server needs no Service, because it connects to the nodes and receives its requests from them.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" $server | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $replicas }}
  selector:
    matchLabels: {{- include "milena.selector" $server | nindent 6 }}
  template:
    metadata:
      labels: {{- include "milena.selector" $server | nindent 8 }}
    spec:
      {{- include "milena.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 90
      containers:
        - name: sql
          {{- include "milena.container" . | nindent 10 }}
          command: [milena, sql, start]
          args:
            - --bootstrap={{ include "milena.bootstrapHost" . }}:9092
            {{- if .Values.security.enabled }}
            - --command-config=/etc/milena/login/client.properties
            {{- end }}
            {{- include "milena.options" $settings | indent 12 }}
          env:
            {{- if and $sql.sharedCheckpoints $tier.existingSecret }}
            {{- range $name := list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - {name: {{ $name }}, valueFrom: {secretKeyRef: {name: {{ quote $tier.existingSecret }}, key: {{ $name }}, optional: true}}}
            {{- end }}
            {{- end }}
            - {name: HOME, value: /var/lib/milena}
            - {name: MILENA_SQL_DATA, value: /var/lib/milena/data}
            - {name: MILENA_SQL_LIBRARIES, value: /var/lib/milena/libraries}
            {{- if and $sql.sharedCheckpoints $tier.region }}
            - {name: AWS_REGION, value: {{ quote $tier.region }}}
            {{- end }}
            {{- with $sql.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          readinessProbe:
            exec: {command: [test, -e, /var/lib/milena/data/server.ready]}
          resources: {{ toJson $sql.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/milena}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.security.enabled }}
            - {name: login, mountPath: /etc/milena/login}
            {{- end }}
            {{- with $sql.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if .Values.security.enabled }}
        - name: login
          secret:
            secretName: {{ $sql.existingSecret | default (include "milena.secret" .) }}
            items: [{key: client.properties, path: client.properties}]
            defaultMode: 288  # 0440
        {{- end }}
        {{- with $sql.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates: {{- include "milena.claim" $sql.storage | nindent 4 }}
{{- end }}
