package io.milena.node.settings.component;

import com.typesafe.config.ConfigException;
import io.milena.common.Durations;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.ReplicaContext;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.config.TopicConfig;

/** The settings of a node's partition replicas, from the node's configuration. */
public final class ReplicaSettings {

  private ReplicaSettings() {}

  /** Returns the intervals of the replicas' periodic maintenance tasks. */
  public static ReplicaContext.Intervals intervals(NodeConfig config) {
    // One task enforces retention and expires producers.
    long maintainMs =
        Math.min(
            config.kafkaLong("log.retention.check.interval.ms", 300_000),
            config.kafkaLong("producer.id.expiration.check.interval.ms", Long.MAX_VALUE));
    return new ReplicaContext.Intervals(
        Durations.ofMillis(Math.max(1, maintainMs)),
        millis(config, "replica.high.watermark.checkpoint.interval.ms", 5_000),
        millis(config, "log.flush.offset.checkpoint.interval.ms", 60_000));
  }

  /** Returns how long a replica may lag before it is removed from the ISR. */
  public static Duration lagMax(NodeConfig config) {
    return millis(config, "replica.lag.time.max.ms", 30_000);
  }

  /**
   * Returns how long an election that has a candidate waits for a replica whose node is down.
   *
   * @throws StartupException if the value is invalid
   */
  public static Duration absentReplicaWait(NodeConfig config) {
    String setting = "milena.election.absent-replica-wait";
    try {
      Duration wait = Durations.ofMillis(config.akka().getDuration(setting, TimeUnit.MILLISECONDS));
      if (wait.isNegative()) {
        throw StartupException.wrongConfiguration(setting + " must not be negative");
      }
      return wait;
    } catch (ConfigException invalid) {
      throw StartupException.wrongConfiguration(
          setting + " must be a duration, such as 30 s: " + invalid.getMessage(), invalid);
    }
  }

  private static Duration millis(NodeConfig config, String setting, int otherwise) {
    return Durations.ofMillis(Math.max(1, config.kafkaLong(setting, otherwise)));
  }

  /**
   * Returns the effective configuration of a topic's replicas.
   *
   * @param staticConfig the node's static configuration, under Kafka's names
   */
  public static ReplicaConfig ofTopic(
      MetadataImage image, Map<String, String> staticConfig, String topic) {
    Function<String, String> value =
        name ->
            Objects.requireNonNull(
                EffectiveConfigs.effectiveTopicValue(image, staticConfig, topic, name));
    return new ReplicaConfig(
        EffectiveConfigs.logConfig(image, staticConfig, topic),
        Integer.parseInt(value.apply(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG).trim()),
        Boolean.parseBoolean(value.apply(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG)),
        image.topics().mirror(topic));
  }
}
