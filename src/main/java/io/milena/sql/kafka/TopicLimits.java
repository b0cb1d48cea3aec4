package io.milena.sql.kafka;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * The limits for the records of a topic. A record must be checked before it is sent, because a
 * rejection would fail the other records of its batch and its transaction too.
 *
 * @param sizeMax the size in bytes of the largest batch that the topic and the producer accept
 * @param beforeMaxMs how far a timestamp may be in the past
 * @param afterMaxMs how far a timestamp may be in the future
 */
public record TopicLimits(boolean needsKey, int sizeMax, long beforeMaxMs, long afterMaxMs) {

  /** An upper bound for the bytes that a batch adds to the key and value of its only record. */
  private static final int BATCH_OVERHEAD = 96;

  /** Returns the current limits. */
  public static TopicLimits of(Cluster cluster, String topic) {
    return of(cluster.find(topic).map(cluster::config).orElse(Map.of()));
  }

  static TopicLimits of(Map<String, String> config) {
    boolean keepsTimestamps =
        !"LogAppendTime".equals(config.get(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG));
    Map<String, String> times = keepsTimestamps ? config : Map.of();
    return new TopicLimits(
        Cluster.isCompacted(config),
        (int) Math.min(Cluster.BATCH_SIZE_MAX, limit(config, TopicConfig.MAX_MESSAGE_BYTES_CONFIG)),
        limit(times, TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG),
        limit(times, TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG));
  }

  private static long limit(Map<String, String> config, String name) {
    String value = config.get(name);
    return value == null ? Long.MAX_VALUE : Long.parseLong(value);
  }

  /** Returns the reason why a record without headers would be rejected now, if there is one. */
  public Optional<String> violation(ProducerRecord<byte[], byte[]> record, long nowMs) {
    long size = BATCH_OVERHEAD + length(record.key()) + length(record.value());
    long timestamp = record.timestamp() == null ? nowMs : record.timestamp();
    if (needsKey && record.key() == null) {
      return Optional.of("the key is NULL, but the topic is compacted");
    } else if (size > sizeMax) {
      return Optional.of(
          "the record needs %d bytes, but %s is %d"
              .formatted(
                  size,
                  sizeMax < Cluster.BATCH_SIZE_MAX
                      ? "the topic's max.message.bytes"
                      : "the limit of a query",
                  sizeMax));
    } else if (timestamp - nowMs > afterMaxMs) {
      return Optional.of(
          "the timestamp %d exceeds the topic's message.timestamp.after.max.ms"
              .formatted(timestamp));
    } else if (nowMs - timestamp > beforeMaxMs) {
      return Optional.of(
          "the timestamp %d exceeds the topic's message.timestamp.before.max.ms"
              .formatted(timestamp));
    }
    return Optional.empty();
  }

  private static long length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }
}
