package io.milena.node.settings.component;

import io.milena.broker.transaction.TransactionConfig;
import java.util.Map;

/** The settings of the transaction coordinator, from the node's effective configuration. */
public final class TransactionSettings {

  private TransactionSettings() {}

  public static TransactionConfig of(Map<String, String> values) {
    TransactionConfig otherwise = TransactionConfig.DEFAULT;
    return new TransactionConfig(
        IntegerSettings.of(values, "transaction.max.timeout.ms", otherwise.timeoutMaxMs()),
        IntegerSettings.of(
            values, "transactional.id.expiration.ms", (int) otherwise.idExpirationMs()),
        IntegerSettings.of(
            values,
            "transaction.remove.expired.transaction.cleanup.interval.ms",
            (int) otherwise.idExpiryIntervalMs()),
        IntegerSettings.of(
            values, "transaction.state.log.num.partitions", otherwise.topicPartitions()),
        IntegerSettings.of(
            values, "transaction.state.log.replication.factor", otherwise.topicReplicationFactor()),
        IntegerSettings.of(
            values, "transaction.state.log.min.isr", otherwise.topicMinInSyncReplicas()),
        IntegerSettings.of(
            values, "transaction.state.log.segment.bytes", otherwise.topicSegmentBytes()));
  }
}
