# Prometheus alerts for Milena. Scrape every node: GET /metrics on its HTTP port (docs/reference/metrics.md lists the metrics).
# The labels namespace and milena_cluster distinguish clusters, so every aggregation must keep them. A single cluster needs neither.
# Each alert needs a case in alerts-test.yaml and a section in the runbook. The runbook_url is relative to the root of the repository.
groups:
  - name: milena
    rules:
      - alert: MilenaNodeDown
        # The second part reports a registered node that service discovery omits, such as a pod that is pending.
        expr: |
          up{job="milena"} == 0
          or (
            max by (namespace, milena_cluster) (milena_nodes_fenced) > 0
            unless count by (namespace, milena_cluster) (up{job="milena"} == 0 or milena_ready == 0)
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ or $labels.instance \"without a target\" }} is not responding"
          description: "The process has exited, has stalled or is unreachable. Partitions with other in-sync replicas remain available."
          runbook_url: docs/operations/runbook.md#milenanodedown
      - alert: MilenaTargetsMissing
        # The first part reports each cluster that had targets during the last day. The second applies if no cluster had any.
        expr: |
          (
            group by (namespace, milena_cluster) (max_over_time(up{job="milena"}[1d]))
            unless group by (namespace, milena_cluster) (up{job="milena"})
          )
          or on () absent(up{job="milena"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no targets for {{ or $labels.milena_cluster \"the cluster\" }}"
          description: "Service discovery returns no nodes, so no other alert can fire for this cluster."
          runbook_url: docs/operations/runbook.md#milenatargetsmissing
      - alert: MilenaNodeNotReady
        expr: milena_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} has not been ready for 10 minutes"
          description: "GET /health/ready reports whether it is starting, fenced or isolated. The node's log has the details."
          runbook_url: docs/operations/runbook.md#milenanodenotready
      - alert: MilenaPartitionsOffline
        expr: max by (namespace, milena_cluster) (milena_offline_partitions) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "These partitions cannot be written or read. Start the nodes that host their replicas; 'bin/milena topics describe' lists them."
          runbook_url: docs/operations/runbook.md#milenapartitionsoffline
      - alert: MilenaReplicaOffline
        expr: milena_replicas{role="offline"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} logs on {{ $labels.instance }} have failed"
          description: "The cause is a disk error, or corruption that was detected at startup. The node's log lists each partition with the reason."
          runbook_url: docs/operations/runbook.md#milenareplicaoffline
      - alert: MilenaUnderReplicated
        expr: sum by (namespace, milena_cluster) (milena_under_replicated_partitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          description: "One more failure may stop writes (min.insync.replicas). Look for nodes that are down, fenced or slow."
          runbook_url: docs/operations/runbook.md#milenaunderreplicated
      - alert: MilenaUnderMinIsr
        expr: sum by (namespace, milena_cluster) (milena_under_min_isr_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions reject writes with acks=all"
          description: "Fewer than min.insync.replicas replicas are in sync. Start the nodes that are down."
          runbook_url: docs/operations/runbook.md#milenaunderminisr
      - alert: MilenaNoActiveController
        expr: sum by (namespace, milena_cluster) (milena_active_controller) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The metadata quorum has no leader"
          description: "Failed leaders are not replaced, and topics cannot be changed. Start a majority of the voters."
          runbook_url: docs/operations/runbook.md#milenanoactivecontroller
      - alert: MilenaUncleanElection
        # increase() ignores the first value of a series, which counts what happened before a new node's first scrape.
        expr: |
          sum by (namespace, milena_cluster) (
            (milena_unclean_elections_total > 0 unless last_over_time(milena_unclean_elections_total[1h] offset 10m))
            or increase(milena_unclean_elections_total[10m])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: "Partitions have elected a leader that was not in sync"
          description: "Acknowledged records may have been lost."
          runbook_url: docs/operations/runbook.md#milenauncleanelection
      - alert: MilenaLogDirectoryOffline
        expr: milena_log_dir_offline > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Log directory {{ $labels.path }} on {{ $labels.instance }} has failed"
          description: "Its replicas are offline. The node's log has the I/O error."
          runbook_url: docs/operations/runbook.md#milenalogdirectoryoffline
      - alert: MilenaLogDirectoryStalled
        # A disk that stalls again and again is often working at the moment of a scrape.
        expr: max_over_time(milena_log_dir_stalled[2m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Log directory {{ $labels.path }} on {{ $labels.instance }} has stopped completing writes"
          description: "Its partitions take no writes unless enough other replicas are in sync."
          runbook_url: docs/operations/runbook.md#milenalogdirectorystalled
      - alert: MilenaReplicationLinkFailed
        expr: milena_replication_link_failed > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.peer }} at {{ $labels.address }}"
          description: "The partitions that both nodes share take no writes unless enough other replicas are in sync."
          runbook_url: docs/operations/runbook.md#milenareplicationlinkfailed
      - alert: MilenaQuorumLinkFailed
        expr: milena_quorum_link_failed > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the cluster port of node {{ $labels.peer }} at {{ $labels.address }}"
          description: "If the metadata leader stops, its replacement may fail, or leave this node without a leader."
          runbook_url: docs/operations/runbook.md#milenaquorumlinkfailed
      - alert: MilenaDiskFilling
        expr: milena_log_dir_free_bytes / milena_log_dir_size_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.path }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free"
          description: "Writes fail when the disk is full. Add capacity, or reduce the retention."
          runbook_url: docs/operations/runbook.md#milenadiskfilling
      - alert: MilenaCertificateExpiring
        expr: milena_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.listener }} on {{ $labels.instance }} expires within 30 days"
          description: "New connections fail once it has expired."
          runbook_url: docs/operations/runbook.md#milenacertificateexpiring
      - alert: MilenaFailedAuthentications
        expr: rate(milena_failed_authentications_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients fail to authenticate on {{ $labels.listener }} of {{ $labels.instance }}"
          description: "The node's log lists the addresses and the reasons."
          runbook_url: docs/operations/runbook.md#milenafailedauthentications
      - alert: MilenaNodeFenced
        expr: max by (namespace, milena_cluster) (milena_nodes_fenced) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} node(s) are fenced"
          description: "These nodes are registered, but they do not follow the metadata quorum."
          runbook_url: docs/operations/runbook.md#milenanodefenced
      - alert: MilenaNodesFlapping
        # increase() extrapolates, so two fencings can count as slightly more than 2.
        expr: sum by (namespace, milena_cluster) (increase(milena_node_fencings_total[15m])) > 2.5
        labels: {severity: warning}
        annotations:
          summary: "Running nodes are fenced repeatedly"
          description: "Nodes pause, are overloaded or lose their network for longer than milena.cluster.session.timeout."
          runbook_url: docs/operations/runbook.md#milenanodesflapping
      - alert: MilenaMetadataLeaderFlapping
        expr: max by (namespace, milena_cluster) (increase(milena_metadata_elections_total[15m])) >= 10
        labels: {severity: warning}
        annotations:
          summary: "The leader of the metadata quorum changes repeatedly"
          description: "Voters pause, are overloaded or wait for their disks for a second or more."
          runbook_url: docs/operations/runbook.md#milenametadataleaderflapping
      - alert: MilenaConsumerGroupBehind
        # The oldest job of a share group is old by design while jobs are delayed. A group that a link copies runs in the source.
        expr: |
          max by (namespace, milena_cluster, group) (
            milena_group_lag_seconds unless on (namespace, milena_cluster, group, topic, partition) milena_share_jobs{state="delayed"} > 0
            unless (
              milena_group_lag_seconds
              and on (namespace, milena_cluster, topic) milena_link_lag_seconds
              and on (namespace, milena_cluster, group) milena_group_members == 0
            )
          ) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind"
          description: "'bin/milena groups describe {{ $labels.group }}' shows the lag and the consumer of each partition."
          runbook_url: docs/operations/runbook.md#milenaconsumergroupbehind
      - alert: MilenaConsumerGroupLagUnknown
        expr: max by (namespace, milena_cluster, group) (milena_group_lag_unknown_partitions) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The lag of consumer group {{ $labels.group }} is unknown in {{ $value }} partitions"
          description: "These partitions hold records but have no committed offset, or have no leader. See 'bin/milena groups describe {{ $labels.group }}'."
          runbook_url: docs/operations/runbook.md#milenaconsumergrouplagunknown
      - alert: MilenaConsumerGroupMissedRecords
        # The metric returns to 0 when the group commits again, so the alert remembers it.
        expr: max by (namespace, milena_cluster, group) (max_over_time(milena_group_missed_records[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} records were deleted before consumer group {{ $labels.group }} committed them"
          description: "Raise the topic's retention.ms, or add consumers."
          runbook_url: docs/operations/runbook.md#milenaconsumergroupmissedrecords
      - alert: MilenaShareGroupPaused
        expr: max by (namespace, milena_cluster, group, reason) (milena_share_paused{reason!="lock_limit"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} is held up: {{ $labels.reason }}"
          description: "'bin/milena groups describe {{ $labels.group }}' shows the cause and the remedy."
          runbook_url: docs/operations/runbook.md#milenasharegrouppaused
      - alert: MilenaShareGroupLostJobs
        expr: sum by (namespace, milena_cluster, group) (increase(milena_share_skipped_jobs_total{reason="lost"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Jobs of share group {{ $labels.group }} were deleted before they were processed"
          description: "Raise the topic's retention.ms, or add workers."
          runbook_url: docs/operations/runbook.md#milenasharegrouplostjobs
      - alert: MilenaMalformedConnections
        expr: rate(milena_kafka_connections_malformed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} are sending malformed Kafka requests"
          description: "The node's log lists the peers and the reasons."
          runbook_url: docs/operations/runbook.md#milenamalformedconnections
      - alert: MilenaFileDescriptors
        expr: process_files_open_files{job="milena"} / process_files_max_files > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "Raise the open file limit (LimitNOFILE), or reduce the number of partitions or connections."
          runbook_url: docs/operations/runbook.md#milenafiledescriptors
      - alert: MilenaHeapNearlyFull
        # The live size is measured after a collection of long-lived objects, whereas the used size includes garbage.
        expr: jvm_gc_live_data_size_bytes{job="milena"} / jvm_gc_max_data_size_bytes{job="milena"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Live objects fill {{ $value | humanizePercentage }} of the heap space for long-lived objects on {{ $labels.instance }}"
          description: "The node spends more time on garbage collection, and will reject new state. Raise MILENA_HEAP or the memory limit."
          runbook_url: docs/operations/runbook.md#milenaheapnearlyfull
      - alert: MilenaStateNearlyFull
        # This includes the room that the node reserves for a failover, so it can fire while most of the heap is free.
        expr: milena_heap_state_bytes / milena_heap_state_max_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the state that its heap admits"
          description: "At 100%, the node rejects new partitions, groups and producers. Raise MILENA_HEAP or the memory limit, or delete unused topics and groups."
          runbook_url: docs/operations/runbook.md#milenastatenearlyfull
      - alert: MilenaMetricsOmitted
        expr: milena_metrics_omitted_series > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} omits {{ $value | humanize }} series, because its heap is too small"
          description: "The alerts for the lag of some groups cannot fire. Raise MILENA_HEAP or the memory limit."
          runbook_url: docs/operations/runbook.md#milenametricsomitted
      - alert: MilenaLongGcPause
        expr: max by (namespace, milena_cluster, instance) (max_over_time(jvm_gc_pause_seconds_max{job="milena"}[15m])) > 1
        labels: {severity: warning}
        annotations:
          summary: "A garbage collection paused {{ $labels.instance }} for {{ $value | humanizeDuration }}"
          description: "A node that pauses for 3 s is fenced. logs/gc.log in its data directory shows the cause."
          runbook_url: docs/operations/runbook.md#milenalonggcpause
      - alert: MilenaHttpErrors
        expr: sum by (namespace, milena_cluster, instance) (rate(milena_http_requests_seconds_count{status=~"5.."}[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The HTTP port of {{ $labels.instance }} returns {{ $value }} server errors (5xx) per second"
          description: "Group milena_http_requests_seconds_count by resource and status to find the failing requests."
          runbook_url: docs/operations/runbook.md#milenahttperrors
      - alert: MilenaLinkRecordsStale
        expr: min by (namespace, milena_cluster, link) (milena_link_records_age_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The records of the link {{ $labels.link }} are more than a minute old"
          description: "A selected topic lags or has no mirror. 'bin/milena link status' shows the cause and the remedy."
          runbook_url: docs/operations/runbook.md#milenalinkrecordsstale
      - alert: MilenaLinkOffsetsStale
        expr: min by (namespace, milena_cluster, link) (milena_link_offsets_age_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The group offsets of the link {{ $labels.link }} are more than a minute old"
          description: "A group would repeat that much after a failover. 'bin/milena link status' shows the cause and the remedy."
          runbook_url: docs/operations/runbook.md#milenalinkoffsetsstale
      - alert: MilenaLinkLagging
        expr: max by (namespace, milena_cluster, link) (milena_link_lag_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The link {{ $labels.link }} lags by {{ $value }} seconds"
          description: "A failover would lose the records of that time. bin/milena link status shows the cause."
          runbook_url: docs/operations/runbook.md#milenalinklagging
      - alert: MilenaLinkStopped
        expr: max by (namespace, milena_cluster, link, topic) (milena_link_stopped) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The link {{ $labels.link }} has stopped copying {{ $labels.topic }}"
          description: "bin/milena link status shows the reason."
          runbook_url: docs/operations/runbook.md#milenalinkstopped
      - alert: MilenaCorruptionUnrepaired
        expr: milena_partition_corruptions_unrepaired > 0 or ignoring (topic, partition) (milena_corruptions_unrepaired > 0 or milena_scrub_skipped > 0)
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has records{{ if $labels.topic }} of {{ $labels.topic }}-{{ $labels.partition }}{{ end }} that are corrupt, missing or could not be verified"
          description: "Whatever depends on them waits. Restore them, or accept the loss with 'bin/milena scrub --accept-loss'. 'bin/milena cluster' names the files."
          runbook_url: docs/operations/runbook.md#milenacorruptionunrepaired
      - alert: MilenaCorruptionFound
        # The last part reports what a node found while it started, before its first scrape.
        expr: |
          increase(milena_corruptions_found_total[1h]) > 0
          or increase(milena_tier_corruptions_found_total[1h]) > 0
          or 1 * (milena_corruptions_found_total > 0 unless last_over_time(milena_corruptions_found_total[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt or missing records"
          description: "Even if they were repaired, the cause remains. 'bin/milena check' names the partition."
          runbook_url: docs/operations/runbook.md#milenacorruptionfound
      - alert: MilenaRecordsQuarantined
        expr: milena_quarantined_logs > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} quarantined log(s)"
          description: "They may hold the only copy of committed records. 'bin/milena cluster' lists them."
          runbook_url: docs/operations/runbook.md#milenarecordsquarantined
      - alert: MilenaClockNotConfirmed
        expr: milena_clock_confirmed == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The other nodes do not confirm the clock of {{ $labels.instance }}"
          description: "The node delays expiry by the difference, and keeps new tombstones. Synchronize the clocks."
          runbook_url: docs/operations/runbook.md#milenaclocknotconfirmed
      - alert: MilenaScrubOverdue
        expr: milena_scrub_age_seconds > 2 * (milena_scrub_interval_seconds > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not completed a scrub pass for twice its interval"
          description: "Remove or raise milena.scrub.max-bytes-per-second, or check the disks."
          runbook_url: docs/operations/runbook.md#milenascruboverdue
      - alert: MilenaBalancingStalled
        expr: max by (namespace, milena_cluster) (milena_balance_stalled + milena_balance_blocked_nodes + milena_balance_failing_nodes) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A replica move is stalled or keeps failing, or a node cannot be emptied"
          description: "'bin/milena cluster rebalance --status' shows the cause and the remedy."
          runbook_url: docs/operations/runbook.md#milenabalancingstalled
      - alert: MilenaUploadsStalled
        expr: milena_tier_pending_age_seconds > 2 * milena_tier_interval_seconds + 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not keep up with its uploads to the bucket"
          description: "Records stay on disk until they are uploaded. 'bin/milena tier' shows the cause."
          runbook_url: docs/operations/runbook.md#milenauploadsstalled
      - alert: MilenaStalledUploadsFillDisk
        expr: milena_tier_disk_full_seconds < 6 * 3600
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A disk of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}, because uploads are stalled"
          description: "Restore access to the bucket, or add disk space."
          runbook_url: docs/operations/runbook.md#milenastalleduploadsfilldisk
      - alert: MilenaBackupStale
        # Any node can write the next restore point, so each must be able to open the last one.
        # The shortest interval applies, because the node that writes the restore points may have a longer one by mistake.
        expr: |
          max by (namespace, milena_cluster) (milena_tier_complete_point_age_seconds)
          - 2 * min by (namespace, milena_cluster) (milena_tier_interval_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No restore point of the last two intervals is complete and readable by every node"
          description: "'bin/milena tier' shows the cause and the remedy."
          runbook_url: docs/operations/runbook.md#milenabackupstale
      - alert: MilenaRestorePointOverdue
        expr: min by (namespace, milena_cluster) (milena_tier_restore_point_age_seconds - 2 * milena_tier_interval_seconds) > 10
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has not written a restore point for twice its interval"
          description: "A restore would lose everything since the last one. 'bin/milena tier' shows the cause."
          runbook_url: docs/operations/runbook.md#milenarestorepointoverdue
      - alert: MilenaRestorePointIncomplete
        expr: max by (namespace, milena_cluster) (milena_tier_restore_point_gaps) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The restore points lack the newest records of some partitions"
          description: "The other partitions are backed up. 'bin/milena tier' shows the partitions and the cause."
          runbook_url: docs/operations/runbook.md#milenarestorepointincomplete
      - alert: MilenaBucketLostRecords
        expr: max by (namespace, milena_cluster) (milena_tier_damaged_partitions) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Objects in the bucket are missing or corrupt, and have not been repaired"
          description: "Consumers and restores cannot read their records. 'bin/milena tier' shows the offsets."
          runbook_url: docs/operations/runbook.md#milenabucketlostrecords
      - alert: MilenaStoreRequestsFailing
        expr: rate(milena_tier_errors_total[10m]) > 0.1 * rate(milena_tier_requests_total[10m])
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 10% of the {{ $labels.operation }} requests of {{ $labels.instance }} to the bucket fail"
          description: "Check the store and the credentials. 'bin/milena tier' shows the error."
          runbook_url: docs/operations/runbook.md#milenastorerequestsfailing
      - alert: MilenaConnectWorkersDown
        expr: max by (namespace, milena_cluster, group) (milena_pipeline_state{state="waiting"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The pipelines of worker group {{ $labels.group }} have no worker"
          description: "No data is copied, and PostgreSQL retains its log for each source. Run 'bin/milena connect start'."
          runbook_url: docs/operations/runbook.md#milenaconnectworkersdown
      - alert: MilenaPipelineFailing
        expr: max by (namespace, milena_cluster, group, pipeline) (milena_pipeline_state{state=~"failed|retrying|rejected"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Pipeline {{ $labels.pipeline }} is not copying data"
          description: "'bin/milena connect status' shows the cause and the remedy."
          runbook_url: docs/operations/runbook.md#milenapipelinefailing
      - alert: MilenaPipelineSkippedRecords
        expr: |
          max by (namespace, milena_cluster, group, pipeline) (
            milena_pipeline_dead_letters > 0
            or increase(milena_pipeline_skipped_records_total[1h]) > 0
          )
        labels: {severity: warning}
        annotations:
          summary: "Pipeline {{ $labels.pipeline }} has skipped records"
          description: "Its copy differs from its source. 'bin/milena connect errors' lists the dead letters of a sink."
          runbook_url: docs/operations/runbook.md#milenapipelineskippedrecords
      - alert: MilenaPipelineBehind
        expr: max by (namespace, milena_cluster, group, pipeline) (milena_pipeline_delay_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Pipeline {{ $labels.pipeline }} is {{ $value | humanizeDuration }} behind"
          description: "'bin/milena connect status' shows the delay of each pipeline."
          runbook_url: docs/operations/runbook.md#milenapipelinebehind
      - alert: MilenaSlotRetainsWal
        expr: max by (namespace, milena_cluster, group, pipeline) (milena_pipeline_slot_retained_bytes) > 1073741824
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "PostgreSQL retains {{ $value | humanize1024 }}B of WAL for pipeline {{ $labels.pipeline }}"
          description: "The disk of the database fills until the pipeline catches up or is removed."
          runbook_url: docs/operations/runbook.md#milenaslotretainswal
      - alert: MilenaSqlServerDown
        expr: max by (namespace, milena_cluster, service) (milena_sql_query_state{state="stopped"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The persistent queries of SQL service {{ $labels.service }} have no server"
          description: "Their results are outdated. Run 'bin/milena sql start'."
          runbook_url: docs/operations/runbook.md#milenasqlserverdown
      - alert: MilenaQueryFailing
        expr: max by (namespace, milena_cluster, service, query) (milena_sql_query_state{state="error"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Query {{ $labels.query }} has failed"
          description: "SHOW QUERIES in 'bin/milena sql' shows the cause."
          runbook_url: docs/operations/runbook.md#milenaqueryfailing
      - alert: MilenaQuerySkippedRecords
        expr: |
          max by (namespace, milena_cluster, service, query) (
            increase(milena_sql_query_skipped_records_total[1h]) > 0
            or increase(milena_sql_query_late_records_total[1h]) > 0
            or increase(milena_sql_query_expression_errors_total[1h]) > 0
          )
        labels: {severity: warning}
        annotations:
          summary: "Query {{ $labels.query }} has rejected records"
          description: "Its result omits them. Its dead letters have each record with the cause."
          runbook_url: docs/operations/runbook.md#milenaqueryskippedrecords
      - alert: MilenaQueryBehind
        expr: max by (namespace, milena_cluster, service, query) (milena_sql_query_lag_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Query {{ $labels.query }} is {{ $value | humanizeDuration }} behind"
          description: "SHOW QUERIES in 'bin/milena sql' shows its state and its lag."
          runbook_url: docs/operations/runbook.md#milenaquerybehind
