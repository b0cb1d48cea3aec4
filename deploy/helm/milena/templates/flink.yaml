{{- $flink := .Values.sql.flink | default dict }}
{{- if and .Values.sql.enabled $flink.enabled }}
{{- $name := printf "%s-flink" (include "milena.name" .) }}
{{- $tier := ternary (.Values.tier | default dict) dict (.Values.sql.sharedCheckpoints | default false) }}
{{- /* Each query needs a slot for each of its tasks, and few of them are busy all the time. */}}
{{- $config := dict "taskmanager.numberOfTaskSlots" "8" "taskmanager.load-balance.mode" "SLOTS" "jobmanager.scheduler" "Adaptive" "web.submit.enable" "false" "execution.checkpointing.num-retained" "3" }}
{{- with $tier.endpoint }}
  {{- $_ := set $config "s3.endpoint" (regexReplaceAll `//BUCKET\.` (first (splitList "?" .)) "//") }}
  {{- $_ := set $config "s3.path.style.access" (toString (not (contains "//BUCKET." .))) }}
{{- end }}
{{- range $setting, $value := $flink.config }}
  {{- $_ := set $config $setting (include "milena.text" $value) }}
{{- end }}
# A FlinkDeployment without a job is a session cluster. The operator gives it the Service {{ $name }}-rest.
apiVersion: flink.apache.org/v1beta1
kind: FlinkDeployment
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" (list . "flink") | nindent 4 }}
spec:
  image: {{ required "sql.flink.image must be an image of Flink 2.3 on Java 25: see docs/operations/scale-sql.md" $flink.image | quote }}
  flinkVersion: v2_3
  mode: standalone
  serviceAccount: {{ quote $flink.serviceAccount }}
  flinkConfiguration: {{- toYaml $config | nindent 4 }}
  jobManager:
    resources: {{ toJson $flink.jobManagerResources }}
  taskManager:
    replicas: {{ int $flink.taskManagers }}
    resources: {{ toJson $flink.taskManagerResources }}
  podTemplate:
    spec:
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      containers:
        - name: flink-main-container
          env:
            {{- with $tier.region }}
            - {name: AWS_REGION, value: {{ quote . }}}
            {{- end }}
            {{- /* The Secret also has the key that protects the cluster's backups, which Flink must not get. */}}
            {{- range $variable := ternary (list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY") list (not (empty $tier.existingSecret)) }}
            - name: {{ $variable }}
              valueFrom: {secretKeyRef: {name: {{ quote $tier.existingSecret }}, key: {{ $variable }}, optional: true}}
            {{- end }}
---
# Flink's ports have no authentication, and any client that reaches one can run code with the tokens of the queries.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "milena.labels" (list . "flink") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {app: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: {{ $name }}}
        - podSelector:
            matchLabels: {{- include "milena.selector" (list . "sql") | nindent 14 }}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ $flink.operatorNamespace | default .Release.Namespace | quote }}}
          podSelector:
            matchLabels: {app.kubernetes.io/name: flink-kubernetes-operator}
{{- end }}
