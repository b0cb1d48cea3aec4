# Tests of alerts.yaml: promtool test rules deploy/prometheus/alerts-test.yaml
# Each case checks that its alert is silent at one time, and fires exactly once at a later time. The series have one sample per minute.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="milena", instance="n1"}', values: 1 1 0x9}
      - {series: 'up{job="other", instance="n2"}', values: 0x11}
    alert_rule_test: [{alertname: MilenaNodeDown, eval_time: 2m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaNodeDown", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_ready{instance="n1"}', values: 0x15}
      - {series: 'milena_ready{instance="n2"}', values: 0x5 1x9}
    alert_rule_test: [{alertname: MilenaNodeNotReady, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaNodeNotReady", alertstate="firing"})', eval_time: 11m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_offline_partitions{instance="n1"}', values: 0 0 3x5}
      - {series: 'milena_offline_partitions{instance="n2"}', values: 0 0 3x5}
    alert_rule_test: [{alertname: MilenaPartitionsOffline, eval_time: 1m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaPartitionsOffline", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_replicas{instance="n1", role="offline"}', values: 0 0 2x5}
      - {series: 'milena_replicas{instance="n1", role="leader"}', values: 9x7}
    alert_rule_test: [{alertname: MilenaReplicaOffline, eval_time: 1m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaReplicaOffline", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_under_replicated_partitions{instance="n1"}', values: 4 4 0 4x9}
    alert_rule_test: [{alertname: MilenaUnderReplicated, eval_time: 7m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaUnderReplicated", alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_under_min_isr_partitions{instance="n1"}', values: 0 0 4x5}
    alert_rule_test: [{alertname: MilenaUnderMinIsr, eval_time: 2m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaUnderMinIsr", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_active_controller{instance="n1"}', values: 1 1 0x9}
      - {series: 'milena_active_controller{instance="n2"}', values: 0 0 1 1 0x7}
    alert_rule_test: [{alertname: MilenaNoActiveController, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaNoActiveController", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_unclean_elections_total{instance="n1"}', values: 5x14 6x4}
    alert_rule_test: [{alertname: MilenaUncleanElection, eval_time: 14m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaUncleanElection", alertstate="firing"})', eval_time: 16m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_log_dir_offline{instance="n1", path="/a"}', values: 0 0 1x5}
      - {series: 'milena_log_dir_offline{instance="n1", path="/b"}', values: 0x7}
    alert_rule_test: [{alertname: MilenaLogDirectoryOffline, eval_time: 1m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLogDirectoryOffline", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_log_dir_stalled{instance="n1", path="/a"}', values: 0 0 1 0x5}
      - {series: 'milena_log_dir_stalled{instance="n1", path="/b"}', values: 0x8}
    alert_rule_test: [{alertname: MilenaLogDirectoryStalled, eval_time: 1m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLogDirectoryStalled", alertstate="firing"})', eval_time: 3m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_replication_link_failed{instance="n1", peer="2", address="n2:9092"}', values: 0 0 1x5}
    alert_rule_test: [{alertname: MilenaReplicationLinkFailed, eval_time: 1m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaReplicationLinkFailed", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_quorum_link_failed{instance="n1", peer="2", address="n2:19092"}', values: 0 0 1x5}
    alert_rule_test: [{alertname: MilenaQuorumLinkFailed, eval_time: 2m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaQuorumLinkFailed", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_log_dir_free_bytes{instance="n1", path="/a"}', values: 16x9 14x9}
      - {series: 'milena_log_dir_size_bytes{instance="n1", path="/a"}', values: 100x19}
    alert_rule_test: [{alertname: MilenaDiskFilling, eval_time: 14m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaDiskFilling", alertstate="firing"})', eval_time: 16m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_certificate_expiry_timestamp_seconds{instance="n1", listener="SSL"}', values: 2595600x130}
    alert_rule_test: [{alertname: MilenaCertificateExpiring, eval_time: 119m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaCertificateExpiring", alertstate="firing"})', eval_time: 125m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_failed_authentications_total{instance="n1", listener="SSL"}', values: 0+60x20}
      - {series: 'milena_failed_authentications_total{instance="n1", listener="HTTP"}', values: 0+1x20}
    alert_rule_test: [{alertname: MilenaFailedAuthentications, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaFailedAuthentications", alertstate="firing"})', eval_time: 15m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_nodes_fenced{instance="n1"}', values: 1x9}
    alert_rule_test: [{alertname: MilenaNodeFenced, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaNodeFenced", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_node_fencings_total{instance="n1"}', values: 0x16 1x9}
      - {series: 'milena_node_fencings_total{instance="n2"}', values: 0x18 1x7}
      - {series: 'milena_node_fencings_total{instance="n3"}', values: 0x22 1x3}
    alert_rule_test: [{alertname: MilenaNodesFlapping, eval_time: 22m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaNodesFlapping", alertstate="firing"})', eval_time: 24m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_metadata_elections_total{instance="n1"}', values: 1x15 3+2x8}
      - {series: 'milena_metadata_elections_total{instance="n2"}', values: 1x15 3+2x8}
    alert_rule_test: [{alertname: MilenaMetadataLeaderFlapping, eval_time: 18m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaMetadataLeaderFlapping", alertstate="firing"})', eval_time: 22m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_group_lag_seconds{group="slow", topic="t", partition="0"}', values: 900x15}
      - {series: 'milena_group_lag_seconds{group="delayed", topic="t", partition="0"}', values: 900x15}
      - {series: 'milena_share_jobs{group="delayed", topic="t", partition="0", state="delayed"}', values: 1x15}
      - {series: 'milena_group_lag_seconds{group="copied", topic="mirror", partition="0"}', values: 900x15}
      - {series: 'milena_group_members{group="copied"}', values: 0x15}
      - {series: 'milena_group_lag_seconds{group="local", topic="mirror", partition="0"}', values: 900x15}
      - {series: 'milena_group_members{group="local"}', values: 1x15}
      - {series: 'milena_link_lag_seconds{link="dr", topic="mirror"}', values: 0x15}
    alert_rule_test: [{alertname: MilenaConsumerGroupBehind, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaConsumerGroupBehind", alertstate="firing"})', eval_time: 11m, exp_samples: [{value: 2}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_group_lag_unknown_partitions{group="g"}', values: 2x35}
    alert_rule_test: [{alertname: MilenaConsumerGroupLagUnknown, eval_time: 29m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaConsumerGroupLagUnknown", alertstate="firing"})', eval_time: 31m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_group_missed_records{group="g"}', values: 0x4 990 0x9}
    alert_rule_test: [{alertname: MilenaConsumerGroupMissedRecords, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaConsumerGroupMissedRecords", alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_share_paused{group="g", reason="memory_limit"}', values: 1x9}
      - {series: 'milena_share_paused{group="g", reason="lock_limit"}', values: 1x9}
    alert_rule_test: [{alertname: MilenaShareGroupPaused, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaShareGroupPaused", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_share_skipped_jobs_total{group="g", reason="lost"}', values: 0x4 3x4}
      - {series: 'milena_share_skipped_jobs_total{group="h", reason="filtered"}', values: 0+9x9}
    alert_rule_test: [{alertname: MilenaShareGroupLostJobs, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaShareGroupLostJobs", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_kafka_connections_malformed_total{instance="n1"}', values: 0+60x20}
      - {series: 'milena_kafka_connections_malformed_total{instance="n2"}', values: 0+1x20}
    alert_rule_test: [{alertname: MilenaMalformedConnections, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaMalformedConnections", alertstate="firing"})', eval_time: 15m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'process_files_open_files{job="milena", instance="n1"}', values: 79x9 81x9}
      - {series: 'process_files_max_files{job="milena", instance="n1"}', values: 100x19}
      - {series: 'process_files_open_files{job="other", instance="n2"}', values: 99x19}
      - {series: 'process_files_max_files{job="other", instance="n2"}', values: 100x19}
    alert_rule_test: [{alertname: MilenaFileDescriptors, eval_time: 14m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaFileDescriptors", alertstate="firing"})', eval_time: 16m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_http_requests_seconds_count{instance="n1", status="503"}', values: 0+600x15}
      - {series: 'milena_http_requests_seconds_count{instance="n2", status="404"}', values: 0+600x15}
    alert_rule_test: [{alertname: MilenaHttpErrors, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaHttpErrors", alertstate="firing"})', eval_time: 10m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_link_records_age_seconds{instance="n1", link="a"}', values: 5 Inf Inf Inf Inf Inf Inf Inf}
      - {series: 'milena_link_records_age_seconds{instance="n1", link="b"}', values: 5x8}
    alert_rule_test: [{alertname: MilenaLinkRecordsStale, eval_time: 5m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLinkRecordsStale", alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_link_offsets_age_seconds{instance="n1", link="a"}', values: 5+60x3 stale}
      - {series: 'milena_link_offsets_age_seconds{instance="n2", link="a"}', values: 5+60x8}
      - {series: 'milena_link_offsets_age_seconds{instance="n1", link="b"}', values: 5x8}
      - {series: 'milena_link_offsets_age_seconds{instance="n2", link="b"}', values: 90x8}
    alert_rule_test: [{alertname: MilenaLinkOffsetsStale, eval_time: 5m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLinkOffsetsStale", alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_link_lag_seconds{instance="n1", link="a", topic="t"}', values: 90x10}
      - {series: 'milena_link_lag_seconds{instance="n1", link="b", topic="t"}', values: 0x10}
    alert_rule_test: [{alertname: MilenaLinkLagging, eval_time: 0m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLinkLagging", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_link_stopped{instance="n1", link="a", topic="t"}', values: 1x10}
      - {series: 'milena_link_stopped{instance="n1", link="b", topic="t"}', values: 0x10}
    alert_rule_test: [{alertname: MilenaLinkStopped, eval_time: 0m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLinkStopped", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_corruptions_unrepaired{instance="n1"}', values: 1x15}
      - {series: 'milena_partition_corruptions_unrepaired{instance="n1", topic="t", partition="0"}', values: 1x15}
      - {series: 'milena_scrub_skipped{instance="n2"}', values: 1x15}
      - {series: 'milena_corruptions_unrepaired{instance="n3"}', values: 1x3 0x12}
    alert_rule_test: [{alertname: MilenaCorruptionUnrepaired, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaCorruptionUnrepaired", alertstate="firing"})', eval_time: 11m, exp_samples: [{value: 2}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_corruptions_found_total{instance="n1"}', values: 0x4 1x4}
      - {series: 'milena_tier_corruptions_found_total{instance="n2"}', values: 0x4 1x4}
    alert_rule_test: [{alertname: MilenaCorruptionFound, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaCorruptionFound", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 2}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_scrub_age_seconds{instance="n1"}', values: 201x70}
      - {series: 'milena_scrub_interval_seconds{instance="n1"}', values: 100x70}
      - {series: 'milena_scrub_age_seconds{instance="n2"}', values: 201x70}
      - {series: 'milena_scrub_interval_seconds{instance="n2"}', values: 0x70}
    alert_rule_test: [{alertname: MilenaScrubOverdue, eval_time: 59m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaScrubOverdue", alertstate="firing"})', eval_time: 61m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_quarantined_logs{instance="n1"}', values: 2x20}
      - {series: 'milena_quarantined_logs{instance="n2"}', values: 1x5 0x14}
    alert_rule_test: [{alertname: MilenaRecordsQuarantined, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaRecordsQuarantined", alertstate="firing"})', eval_time: 11m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_clock_confirmed{instance="n1"}', values: 0x20}
      - {series: 'milena_clock_confirmed{instance="n2"}', values: 0x2 1x17}
    alert_rule_test: [{alertname: MilenaClockNotConfirmed, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaClockNotConfirmed", alertstate="firing"})', eval_time: 11m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_balance_stalled{instance="n1"}', values: 1x19 0x59}
      - {series: 'milena_balance_blocked_nodes{instance="n1"}', values: 0x24 1x19 0x34}
      - {series: 'milena_balance_failing_nodes{instance="n1"}', values: 0x49 1x29}
    alert_rule_test:
      - {alertname: MilenaBalancingStalled, eval_time: 14m, exp_alerts: []}
      - {alertname: MilenaBalancingStalled, eval_time: 22m, exp_alerts: []}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="MilenaBalancingStalled", alertstate="firing"})', eval_time: 16m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="MilenaBalancingStalled", alertstate="firing"})', eval_time: 41m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="MilenaBalancingStalled", alertstate="firing"})', eval_time: 66m, exp_samples: [{value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'milena_tier_pending_age_seconds{instance="n1"}', values: 0+60x20}
      - {series: 'milena_tier_pending_age_seconds{instance="n2"}', values: 375x20}
      - {series: 'milena_tier_interval_seconds{instance="n1"}', values: 300x20}
      - {series: 'milena_tier_interval_seconds{instance="n2"}', values: 300x20}
    alert_rule_test: [{alertname: MilenaUploadsStalled, eval_time: 15m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaUploadsStalled", alertstate="firing"})', eval_time: 17m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_disk_full_seconds{instance="n1"}', values: 90000x4 3600x9}
      - {series: 'milena_tier_disk_full_seconds{instance="n2"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf}
    alert_rule_test: [{alertname: MilenaStalledUploadsFillDisk, eval_time: 6m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaStalledUploadsFillDisk", alertstate="firing"})', eval_time: 8m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_complete_point_age_seconds{instance="n1"}', values: 0+60x20}
      - {series: 'milena_tier_complete_point_age_seconds{instance="n2"}', values: 0+60x12 Inf Inf Inf Inf Inf}
      - {series: 'milena_tier_interval_seconds{instance="n1"}', values: 86400x20}
      - {series: 'milena_tier_interval_seconds{instance="n2"}', values: 300x20}
    alert_rule_test: [{alertname: MilenaBackupStale, eval_time: 15m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaBackupStale", alertstate="firing"})', eval_time: 17m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_complete_point_age_seconds{instance="n1"}', values: 60x9}
      - {series: 'milena_tier_complete_point_age_seconds{instance="n2"}', values: Inf Inf Inf Inf Inf Inf Inf Inf}
      - {series: 'milena_tier_interval_seconds{instance="n1"}', values: 300x9}
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaBackupStale", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_restore_point_age_seconds{instance="n1"}', values: 0+60x25}
      - {series: 'milena_tier_restore_point_age_seconds{instance="n2"}', values: 0+60x25}
      - {series: 'milena_tier_interval_seconds{instance="n1"}', values: 300x25}
      - {series: 'milena_tier_interval_seconds{instance="n2"}', values: 300x25}
    alert_rule_test: [{alertname: MilenaRestorePointOverdue, eval_time: 20m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaRestorePointOverdue", alertstate="firing"})', eval_time: 22m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_restore_point_gaps{instance="n1"}', values: 0 1x20}
    alert_rule_test: [{alertname: MilenaRestorePointIncomplete, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaRestorePointIncomplete", alertstate="firing"})', eval_time: 18m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_damaged_partitions{instance="n1"}', values: 0 1x20}
    alert_rule_test: [{alertname: MilenaBucketLostRecords, eval_time: 9m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaBucketLostRecords", alertstate="firing"})', eval_time: 18m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_tier_errors_total{instance="n1", operation="copy"}', values: 0+50x20}
      - {series: 'milena_tier_errors_total{instance="n1", operation="fetch"}', values: 0+1x20}
      - {series: 'milena_tier_requests_total{instance="n1", operation="copy"}', values: 0+100x20}
      - {series: 'milena_tier_requests_total{instance="n1", operation="fetch"}', values: 0+100x20}
    alert_rule_test: [{alertname: MilenaStoreRequestsFailing, eval_time: 14m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaStoreRequestsFailing", alertstate="firing"})', eval_time: 17m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'jvm_gc_live_data_size_bytes{job="milena", instance="n1"}', values: 70 70 85x15}
      - {series: 'jvm_gc_max_data_size_bytes{job="milena", instance="n1"}', values: 100x17}
      - {series: 'jvm_gc_live_data_size_bytes{job="milena", instance="n2"}', values: 90x5 40x11}
      - {series: 'jvm_gc_max_data_size_bytes{job="milena", instance="n2"}', values: 100x17}
      - {series: 'jvm_gc_live_data_size_bytes{job="other", instance="n3"}', values: 99x17}
      - {series: 'jvm_gc_max_data_size_bytes{job="other", instance="n3"}', values: 100x17}
    alert_rule_test: [{alertname: MilenaHeapNearlyFull, eval_time: 11m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaHeapNearlyFull", alertstate="firing"})', eval_time: 13m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_heap_state_bytes{instance="n1"}', values: 80 95x10}
      - {series: 'milena_heap_state_max_bytes{instance="n1"}', values: 100x11}
      - {series: 'milena_heap_state_bytes{instance="n2"}', values: 85x11}
      - {series: 'milena_heap_state_max_bytes{instance="n2"}', values: 100x11}
    alert_rule_test: [{alertname: MilenaStateNearlyFull, eval_time: 5m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaStateNearlyFull", alertstate="firing"})', eval_time: 8m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_metrics_omitted_series{instance="n1"}', values: 500x20}
      - {series: 'milena_metrics_omitted_series{instance="n2"}', values: 500x5 0x15}
    alert_rule_test: [{alertname: MilenaMetricsOmitted, eval_time: 14m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaMetricsOmitted", alertstate="firing"})', eval_time: 17m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'jvm_gc_pause_seconds_max{job="milena", instance="n1", action="end of major GC"}', values: 0.4x4 1.5 0x25}
      - {series: 'jvm_gc_pause_seconds_max{job="milena", instance="n1", action="end of minor GC"}', values: 0.1x4 1.1 0x25}
      - {series: 'jvm_gc_pause_seconds_max{job="other", instance="n2"}', values: 5x30}
    alert_rule_test:
      - {alertname: MilenaLongGcPause, eval_time: 4m, exp_alerts: []}
      - {alertname: MilenaLongGcPause, eval_time: 22m, exp_alerts: []}
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaLongGcPause", alertstate="firing"})', eval_time: 10m, exp_samples: [{value: 1}]}]
  - name: the targets of one cluster disappear, and then those of the other
    interval: 1m
    input_series:
      - {series: 'up{job="milena", milena_cluster="a", instance="n1"}', values: 1x4 stale}
      - {series: 'up{job="milena", milena_cluster="b", instance="n2"}', values: 1x4 stale}
      - {series: 'up{job="milena", milena_cluster="b", instance="n3"}', values: 1x14 stale}
    alert_rule_test: [{alertname: MilenaTargetsMissing, eval_time: 9m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (milena_cluster) (ALERTS{alertname="MilenaTargetsMissing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{milena_cluster="a"}', value: 1}]
      - expr: count by (milena_cluster) (ALERTS{alertname="MilenaTargetsMissing", alertstate="firing"})
        eval_time: 21m
        exp_samples: [{labels: '{milena_cluster="a"}', value: 1}, {labels: '{milena_cluster="b"}', value: 1}]
  - name: there has never been a target
    interval: 1m
    input_series:
      - {series: 'up{job="other", instance="n1"}', values: 1x9}
    alert_rule_test: [{alertname: MilenaTargetsMissing, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaTargetsMissing", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - name: a healthy cluster does not hide the problems of another
    interval: 1m
    input_series:
      - {series: 'milena_active_controller{namespace="prod", milena_cluster="a"}', values: 0x15}
      - {series: 'milena_active_controller{namespace="prod", milena_cluster="b"}', values: 1x15}
      - {series: 'milena_active_controller{namespace="staging", milena_cluster="a"}', values: 1x15}
      - {series: 'milena_group_lag_seconds{namespace="prod", milena_cluster="a", group="g", topic="t", partition="0"}', values: 900x15}
      - {series: 'milena_share_jobs{namespace="prod", milena_cluster="b", group="g", topic="t", partition="0", state="delayed"}', values: 1x15}
    promql_expr_test:
      - expr: count by (alertname, namespace, milena_cluster) (ALERTS{namespace!="", alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="MilenaNoActiveController", namespace="prod", milena_cluster="a"}', value: 1}
          - {labels: '{alertname="MilenaConsumerGroupBehind", namespace="prod", milena_cluster="a"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'milena_pipeline_state{instance="n1", group="g", pipeline="a", state="waiting"}', values: 0 0 1x9}
      - {series: 'milena_pipeline_state{instance="n2", group="g", pipeline="b", state="waiting"}', values: 0 0 1x9}
      - {series: 'milena_pipeline_state{instance="n1", group="h", pipeline="a", state="paused"}', values: 1x11}
    alert_rule_test: [{alertname: MilenaConnectWorkersDown, eval_time: 3m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaConnectWorkersDown", alertstate="firing"})', eval_time: 5m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_pipeline_state{group="g", pipeline="a", state="retrying"}', values: 1 1 1 0x8}
      - {series: 'milena_pipeline_state{group="g", pipeline="a", state="failed"}', values: 0 0 0 1x8}
      - {series: 'milena_pipeline_state{group="g", pipeline="b", state="running"}', values: 1x11}
    alert_rule_test: [{alertname: MilenaPipelineFailing, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaPipelineFailing", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_pipeline_skipped_records_total{group="g", pipeline="a"}', values: 5 5 5 6x5}
      - {series: 'milena_pipeline_dead_letters{group="g", pipeline="a"}', values: 0x8}
    alert_rule_test: [{alertname: MilenaPipelineSkippedRecords, eval_time: 2m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaPipelineSkippedRecords", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_pipeline_delay_seconds{group="g", pipeline="a"}', values: 5 900x14}
      - {series: 'milena_pipeline_delay_seconds{group="g", pipeline="b"}', values: 599x15}
    alert_rule_test: [{alertname: MilenaPipelineBehind, eval_time: 10m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaPipelineBehind", alertstate="firing"})', eval_time: 12m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_pipeline_slot_retained_bytes{group="g", pipeline="a"}', values: 0 2000000000x19}
      - {series: 'milena_pipeline_slot_retained_bytes{group="g", pipeline="b"}', values: 2000000000x5 0x14}
    alert_rule_test: [{alertname: MilenaSlotRetainsWal, eval_time: 15m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaSlotRetainsWal", alertstate="firing"})', eval_time: 17m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_sql_query_state{service="s", query="a", state="stopped"}', values: 0 0 1x9}
      - {series: 'milena_sql_query_state{service="s", query="b", state="stopped"}', values: 0 0 1x9}
    alert_rule_test: [{alertname: MilenaSqlServerDown, eval_time: 3m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaSqlServerDown", alertstate="firing"})', eval_time: 5m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_sql_query_state{service="s", query="a", state="error"}', values: 1x9}
      - {series: 'milena_sql_query_state{service="s", query="b", state="running"}', values: 1x9}
    alert_rule_test: [{alertname: MilenaQueryFailing, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaQueryFailing", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_sql_query_skipped_records_total{service="s", query="a"}', values: 5x8}
      - {series: 'milena_sql_query_late_records_total{service="s", query="a"}', values: 0 0 0 1x5}
    alert_rule_test: [{alertname: MilenaQuerySkippedRecords, eval_time: 2m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaQuerySkippedRecords", alertstate="firing"})', eval_time: 4m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_sql_query_lag_seconds{service="s", query="a"}', values: 5 900x14}
    alert_rule_test: [{alertname: MilenaQueryBehind, eval_time: 10m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaQueryBehind", alertstate="firing"})', eval_time: 12m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'up{job="milena", instance="n1"}', values: 1x12}
      - {series: 'milena_nodes_fenced{instance="n1"}', values: 0 0 1x10}
      - {series: 'milena_ready{instance="n2"}', values: 0x5 stale}
    alert_rule_test: [{alertname: MilenaNodeDown, eval_time: 5m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaNodeDown", alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_unclean_elections_total{instance="n1"}', values: _x5 1x4}
    alert_rule_test: [{alertname: MilenaUncleanElection, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaUncleanElection", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
  - interval: 1m
    input_series:
      - {series: 'milena_corruptions_found_total{instance="n1"}', values: _x5 1x4}
    alert_rule_test: [{alertname: MilenaCorruptionFound, eval_time: 4m, exp_alerts: []}]
    promql_expr_test: [{expr: 'count(ALERTS{alertname="MilenaCorruptionFound", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}]
