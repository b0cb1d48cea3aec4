{{- $name := include "milena.name" . }}
{{- $nodes := list . "node" }}
{{- $certManager := .Values.security.certManager | default dict }}
{{- $scheme := include "milena.httpScheme" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" $nodes | nindent 4 }}
  annotations:
    milena.io/secured: {{ .Values.security.enabled | quote }}
    milena.io/cert-manager: {{ $certManager.enabled | default false | quote }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ int .Values.replicas }}
  # No node becomes ready until a majority is running, so an ordered startup would deadlock. An update still replaces one pod at a time.
  podManagementPolicy: Parallel
  # A replaced node first takes its own partitions and clients back, so that it is no longer cold when it gets those of the next one.
  # Leadership returns only about ten seconds after the node is in sync.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "milena.selector" $nodes | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "milena.selector" $nodes | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/nodes-config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "milena.pod" . | nindent 6 }}
      {{- if (.Values.serviceAccount).create }}
      serviceAccountName: {{ $name }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add .Values.safeToStopWaitSeconds 120 }}
      {{- $affinity := deepCopy (.Values.affinity | default dict) }}
      {{- if .Values.requireSeparateMachines }}
      {{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "milena.selector" $nodes | fromYaml)) }}
      {{- $terms := append (dig "podAntiAffinity" $required list $affinity) $term }}
      {{- $affinity = mergeOverwrite $affinity (dict "podAntiAffinity" (dict $required $terms)) }}
      {{- end }}
      affinity: {{ toJson $affinity }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "milena.selector" $nodes | nindent 14 }}
        {{- end }}
        {{- end }}
      containers:
        - name: {{ .Values.containerName }}
          {{- include "milena.container" . | nindent 10 }}
          command: [bash, /etc/milena/config/start.sh]
          {{- with (.Values.tier).existingSecret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            {{- with .Values.rack.label }}
            - name: RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ . }}']"}}
            {{- end }}
            # The volume's root belongs to another user, and a node keeps its data directory private.
            - {name: MILENA_DATA, value: /var/lib/milena/data}
            {{- if .Values.security.enabled }}
            - {name: MILENA_KEYS, value: /run/milena/keys}
            {{- end }}
            {{- if $certManager.enabled }}
            - name: MILENA_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: {{ include "milena.secret" . }}, key: cluster-secret}}
            {{- end }}
            - name: CPU_REQUEST
              valueFrom: {resourceFieldRef: {resource: requests.cpu}}
            {{- with .Values.heap }}
            - {name: MILENA_HEAP, value: {{ quote . }}}
            {{- end }}
            {{- with (.Values.tier).region }}
            - {name: AWS_REGION, value: {{ quote . }}}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: replication, containerPort: 9093}
            - {name: cluster, containerPort: 19092}
            - {name: http, containerPort: 8080}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
          # The HTTP port is closed while the node waits for a majority. A restart after 30 minutes interrupts only that wait, because
          # the port opens without waiting for log recovery.
          startupProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            # A pause that the cluster waits for must not fail the probe. One failure is then enough, so that the disruption budget
            # protects the other pods as soon as this one is fenced.
            timeoutSeconds: 4
            failureThreshold: 1
            {{- if semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version }}
            # These versions ignore minReadySeconds in a rollout of parallel pods, so the probe waits for as long instead.
            successThreshold: 15
            {{- end }}
          {{- if .Values.safeToStopWaitSeconds }}
          lifecycle:
            preStop:
              # The kubelet ignores the status, but reads the body to its end. An image of release 0.5.0 knows only "wait".
              {{- $seconds := int .Values.safeToStopWaitSeconds }}
              httpGet: {path: "/health/safe-to-stop?hold={{ $seconds }}&wait={{ min $seconds 60 }}", port: http, scheme: {{ $scheme }}}
          {{- end }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/milena}
            - {name: config, mountPath: /etc/milena/config}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.security.enabled }}
            - {name: keys, mountPath: /run/milena}
            {{- if $certManager.enabled }}
            - {name: tls, mountPath: /etc/milena/tls}
            {{- else }}
            - {name: ca, mountPath: /etc/milena/ca}
            {{- end }}
            {{- if .Values.security.previousSecret }}
            - {name: previous-ca, mountPath: /etc/milena/previous-ca}
            {{- end }}
            {{- end }}
            {{- with .Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: tmp, emptyDir: {}}
        {{- if .Values.security.enabled }}
        # The node creates its keys again from the Secrets, so that they reach no disk and no snapshot.
        - {name: keys, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        {{- if not $certManager.enabled }}
        - {name: ca, secret: {secretName: {{ include "milena.secret" . }}, defaultMode: 288}}  # 0440
        {{- else if $certManager.trustBundle }}
        - name: tls
          projected:
            defaultMode: 288
            sources:
              - secret: {name: {{ $name }}-tls, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
              - configMap: {name: {{ quote $certManager.trustBundle }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- else }}
        - {name: tls, secret: {secretName: {{ $name }}-tls, defaultMode: 288}}
        {{- end }}
        {{- with .Values.security.previousSecret }}
        # Only the first step needs this Secret, so a pod still starts after it has been deleted.
        - {name: previous-ca, secret: {secretName: {{ quote . }}, defaultMode: 288, optional: true}}
        {{- end }}
        {{- end }}
        {{- with .Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates: {{- include "milena.claim" .Values.storage | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" $nodes | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "milena.selector" $nodes | nindent 6 }}
