package io.milena.sql.kafka;

import io.milena.sql.http.QueryReaders;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Copies the records that a query rejects to the dead-letter topic of their source, with the
 * headers of KIP-1034. This class is thread-safe.
 */
public final class DeadLetters {

  private static final String SUFFIX = QueryReaders.DEAD_LETTERS_SUFFIX;

  /** The letters that must expire do not share a topic with those that must stay. */
  private static final String EXPIRING_SUFFIX = SUFFIX + "-expiring";

  private static final String HEADER_PREFIX = "__streams.errors.";
  private static final int TOPIC_NAME_LENGTH_MAX = 249;

  /** Queries read the same record again and again. This many are remembered as already copied. */
  private static final int REMEMBERED_MAX = 10_000;

  /** The key and the value of a record that is too large are each truncated to this many bytes. */
  private static final int TRUNCATED_SIZE = 16 << 10;

  /** Describing the topic for each record of a burst would take as long as writing the record. */
  private static final Duration ENSURE_INTERVAL = Duration.ofSeconds(1);

  /** The retention of the letters that can have the values of a table's row. */
  private static final String ERASURE_MS = Long.toString(Duration.ofDays(7).toMillis());

  private record Kind(String source, boolean mustExpire) {}

  private record Ensured(String topic, long timeNanos) {}

  private record Position(
      String topic, int partition, long offset, long timestamp, String reason) {}

  private final Cluster cluster;
  private final SequencedSet<Position> copied = new LinkedHashSet<>();
  private final Map<Kind, Ensured> ensured = new HashMap<>();

  DeadLetters(Cluster cluster) {
    this.cluster = cluster;
  }

  private static String topicFor(String topic, String suffix) {
    return topic.substring(0, Math.min(topic.length(), TOPIC_NAME_LENGTH_MAX - suffix.length()))
        + suffix;
  }

  /**
   * Copies a record, and waits for the acknowledgement. A record that is too large is truncated.
   *
   * @param record the record; its offset is negative if it is a row that could not be written
   * @param mustExpire whether the record or the reason can have values of a table, which must not
   *     outlast the deletion of their row
   * @return the name of the topic that has the copy
   * @throws StatementException if the topic cannot be created or written to
   */
  synchronized String copy(
      ConsumerRecord<byte[], byte[]> record, String reason, boolean mustExpire) {
    String topic = ensure(record.topic(), mustExpire);
    Position position =
        new Position(
            record.topic(), record.partition(), record.offset(), record.timestamp(), reason);
    if (record.offset() >= 0 && copied.contains(position)) {
      return topic;
    }
    Headers headers = new RecordHeaders(record.headers().toArray());
    headers.add(HEADER_PREFIX + "topic", Utils.utf8(record.topic()));
    headers.add(HEADER_PREFIX + "partition", Utils.utf8(Integer.toString(record.partition())));
    headers.add(HEADER_PREFIX + "offset", Utils.utf8(Long.toString(record.offset())));
    headers.add(HEADER_PREFIX + "message", Utils.utf8(reason));
    try {
      write(topic, record.key(), record.value(), headers);
    } catch (StatementException failure) {
      if (!(failure.getCause() instanceof RecordTooLargeException)) {
        throw failure;
      }
      headers.add(HEADER_PREFIX + "truncated", Utils.utf8("true"));
      write(topic, truncate(record.key()), truncate(record.value()), headers);
    }
    copied.add(position);
    if (copied.size() > REMEMBERED_MAX) {
      copied.removeFirst();
    }
    return topic;
  }

  /** Returns the topic for a letter, and creates it if necessary. */
  private String ensure(String source, boolean mustExpire) {
    Kind kind = new Kind(source, mustExpire);
    Ensured known = ensured.get(kind);
    if (known != null && System.nanoTime() - known.timeNanos() < ENSURE_INTERVAL.toNanos()) {
      return known.topic();
    }
    // The nodes let all letters of a compacted topic expire; see QueryReaders.
    String name = topicFor(source, mustExpire && !isCompacted(source) ? EXPIRING_SUFFIX : SUFFIX);
    Map<String, String> config = new HashMap<>();
    config.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
    config.put(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(Cluster.BATCH_SIZE_MAX));
    if (mustExpire) {
      config.put(TopicConfig.RETENTION_MS_CONFIG, ERASURE_MS);
    }
    var _ = cluster.ensure(new NewTopic(name, Optional.of(1), Optional.empty()).configs(config));
    long nowNanos = System.nanoTime();
    ensured.values().removeIf(each -> nowNanos - each.timeNanos() > ENSURE_INTERVAL.toNanos());
    ensured.put(kind, new Ensured(name, nowNanos));
    return name;
  }

  private boolean isCompacted(String topic) {
    return cluster.find(topic).map(cluster::config).filter(Cluster::isCompacted).isPresent();
  }

  private void write(
      String topic, byte @Nullable [] key, byte @Nullable [] value, Headers headers) {
    // The producer makes the headers of a record read-only, so it gets a copy.
    cluster.write(
        List.of(new ProducerRecord<>(topic, null, key, value, List.of(headers.toArray()))));
  }

  private static byte @Nullable [] truncate(byte @Nullable [] bytes) {
    return bytes == null ? null : Arrays.copyOf(bytes, Math.min(bytes.length, TRUNCATED_SIZE));
  }
}
