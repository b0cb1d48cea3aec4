# Prometheus alerts for Milena. Scrape every node: GET /metrics on its HTTP port (docs/http.md names the metrics).
groups:
  - name: milena
    rules:
      - alert: MilenaNodeDown
        expr: up{job="milena"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
          description: "Its process is gone, stalled or cut off. Partitions with other replicas in sync go on."
      - alert: MilenaNodeNotReady
        expr: milena_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} has been starting for 10 minutes"
          description: "GET /health/ready says how many logs are open; its log says what it recovers."
      - alert: MilenaPartitionsOffline
        expr: max(milena_offline_partitions) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "They can be neither written nor read. Start the nodes that hold them: milena topics describe names them."
      - alert: MilenaReplicaOffline
        expr: milena_replicas{role="offline"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} logs on {{ $labels.instance }} have failed"
          description: "A disk error, or damage that was found at the start. The node's log names each with its reason."
      - alert: MilenaUnderReplicated
        expr: sum(milena_under_replicated_partitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have fewer in-sync replicas than they should"
          description: "One more failure may stop writes (min.insync.replicas). Look for nodes that are down, fenced or slow."
      - alert: MilenaNodeFenced
        expr: max(milena_nodes_fenced) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes are fenced"
          description: "They are registered, and not heard of by the metadata leader."
      - alert: MilenaConsumerGroupBehind
        expr: max by (group) (milena_group_lag_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind"
          description: "'bin/milena groups describe {{ $labels.group }}' shows in which partitions, and who reads them."
      - alert: MilenaConsumerGroupLagUnknown
        expr: max by (group) (milena_group_lag_unknown_partitions) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The lag of consumer group {{ $labels.group }} is unknown in {{ $value }} partitions"
          description: "They hold records but have no committed offset, or have no leader. See 'bin/milena groups describe {{ $labels.group }}'."
      - alert: MilenaMalformedConnections
        expr: rate(milena_kafka_connections_malformed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} send what is not the Kafka protocol"
          description: "The node's log names the peers and the reasons."
      - alert: MilenaFileDescriptors
        expr: process_files_open_files / process_files_max_files > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "Raise its limit (LimitNOFILE), or have fewer partitions or connections."
      - alert: MilenaHttpErrors
        expr: sum by (instance) (rate(milena_http_requests_seconds_count{status=~"5.."}[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The HTTP port of {{ $labels.instance }} answers {{ $value }} requests a second with errors of its own"
          description: "milena_http_requests_seconds_count by resource and status says which."
