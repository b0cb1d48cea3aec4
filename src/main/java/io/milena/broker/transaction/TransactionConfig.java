package io.milena.broker.transaction;

/**
 * The configuration of the transaction coordinator. The settings have Kafka's names.
 *
 * @param timeoutMaxMs {@code transaction.max.timeout.ms}: the maximum transaction timeout that a
 *     producer may request
 * @param idExpirationMs {@code transactional.id.expiration.ms}: how long an unused transactional ID
 *     is retained
 * @param idExpiryIntervalMs {@code transaction.remove.expired.transaction.cleanup.interval.ms}
 * @param topicPartitions {@code transaction.state.log.num.partitions}
 * @param topicReplicationFactor {@code transaction.state.log.replication.factor}, which is capped
 *     at the number of nodes
 * @param topicMinInSyncReplicas {@code transaction.state.log.min.isr}
 * @param topicSegmentBytes {@code transaction.state.log.segment.bytes}
 */
public record TransactionConfig(
    int timeoutMaxMs,
    long idExpirationMs,
    long idExpiryIntervalMs,
    int topicPartitions,
    int topicReplicationFactor,
    int topicMinInSyncReplicas,
    int topicSegmentBytes) {

  /** Kafka's defaults. */
  public static final TransactionConfig DEFAULT =
      new TransactionConfig(900_000, 7L * 24 * 3_600_000, 3_600_000, 50, 3, 2, 104_857_600);
}
