{{- $sql := .Values.sql }}
{{- if $sql.enabled }}
{{- $name := printf "%s-sql" (include "milena.name" .) }}
{{- $server := list . "sql" }}
# The server needs no Service, because it connects to the nodes and receives its requests from them.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" $server | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: 1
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
            {{- include "milena.options" $sql.config | indent 12 }}
          env:
            - {name: HOME, value: /var/lib/milena}
            - {name: MILENA_SQL_DATA, value: /var/lib/milena/data}
            - {name: MILENA_SQL_LIBRARIES, value: /var/lib/milena/libraries}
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
