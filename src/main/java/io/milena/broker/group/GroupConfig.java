package io.milena.broker.group;

/**
 * The configuration of the group coordinator. The settings have Kafka's names.
 *
 * @param initialRebalanceDelayMs {@code group.initial.rebalance.delay.ms}: how long an empty group
 *     waits for more members before its first rebalance completes
 * @param minSessionTimeoutMs {@code group.min.session.timeout.ms}, inclusive
 * @param maxSessionTimeoutMs {@code group.max.session.timeout.ms}, inclusive
 * @param maxSize {@code group.max.size}: the maximum number of members in a group
 * @param newMemberJoinTimeoutMs how long the JoinGroup request of a new member may be pending
 *     before the member is removed
 * @param offsetMetadataMaxLength {@code offset.metadata.max.bytes}: the maximum length of an
 *     offset's metadata. As in Kafka, it is counted in characters despite the name.
 * @param offsetsRetentionMs {@code offsets.retention.minutes}, in milliseconds
 * @param offsetsRetentionCheckIntervalMs {@code offsets.retention.check.interval.ms}
 * @param offsetsCommitTimeoutMs {@code offsets.commit.timeout.ms}: how long a write may wait for
 *     the in-sync replicas
 * @param offsetsTopicPartitions {@code offsets.topic.num.partitions}
 * @param offsetsTopicReplicationFactor {@code offsets.topic.replication.factor}, which is capped at
 *     the number of nodes
 * @param offsetsTopicSegmentBytes {@code offsets.topic.segment.bytes}
 */
public record GroupConfig(
    int initialRebalanceDelayMs,
    int minSessionTimeoutMs,
    int maxSessionTimeoutMs,
    int maxSize,
    int newMemberJoinTimeoutMs,
    int offsetMetadataMaxLength,
    long offsetsRetentionMs,
    long offsetsRetentionCheckIntervalMs,
    int offsetsCommitTimeoutMs,
    int offsetsTopicPartitions,
    int offsetsTopicReplicationFactor,
    int offsetsTopicSegmentBytes) {

  /** Kafka's defaults. */
  public static final GroupConfig DEFAULT =
      new GroupConfig(
          3_000,
          6_000,
          1_800_000,
          Integer.MAX_VALUE,
          300_000,
          4_096,
          7L * 24 * 3_600_000,
          600_000,
          5_000,
          50,
          3,
          104_857_600);
}
