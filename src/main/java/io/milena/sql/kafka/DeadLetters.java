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
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the records that a query rejects to the dead-letter topic of their source, with the
 * headers of KIP-1034. This class is thread-safe.
 */
public final class DeadLetters {

  private static final String SUFFIX = QueryReaders.DEAD_LETTERS_SUFFIX;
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

  private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);

  private record Position(
      String topic, int partition, long offset, long timestamp, String reason) {}

  private final Cluster cluster;
  private final SequencedSet<Position> copied = new LinkedHashSet<>();

  private String ensuredTopic = "";
  private long ensuredNanos;
  private boolean isEnsuredToExpire;

  DeadLetters(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Returns the name of a topic's dead-letter topic. */
  public static String topicFor(String topic) {
    return topic.substring(0, Math.min(topic.length(), TOPIC_NAME_LENGTH_MAX - SUFFIX.length()))
        + SUFFIX;
  }

  /**
   * Copies a record, and waits for the acknowledgement. A record that is too large is truncated.
   *
   * @param record the record; its offset is negative if it is a row that could not be written
   * @param mustExpire whether the record or the reason can have values of a table, which must not
   *     outlast the deletion of their row
   * @throws StatementException if the topic cannot be created or written to
   */
  synchronized void copy(ConsumerRecord<byte[], byte[]> record, String reason, boolean mustExpire) {
    Position position =
        new Position(
            record.topic(), record.partition(), record.offset(), record.timestamp(), reason);
    if (record.offset() >= 0 && copied.contains(position)) {
      return;
    }
    String topic = topicFor(record.topic());
    if (!topic.equals(ensuredTopic)
        || (mustExpire && !isEnsuredToExpire)
        || System.nanoTime() - ensuredNanos > ENSURE_INTERVAL.toNanos()) {
      ensure(topic, mustExpire);
      isEnsuredToExpire = mustExpire;
      ensuredTopic = topic;
      ensuredNanos = System.nanoTime();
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
  }

  private void ensure(String name, boolean mustExpire) {
    Map<String, String> config = new HashMap<>();
    config.put(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(Cluster.BATCH_SIZE_MAX));
    if (mustExpire) {
      config.put(TopicConfig.RETENTION_MS_CONFIG, ERASURE_MS);
    }
    Topic topic =
        cluster.ensure(new NewTopic(name, Optional.of(1), Optional.empty()).configs(config));
    // The built-in retention keeps dead letters. One that an operator has set stays as it is.
    if (mustExpire && !cluster.config(topic).containsKey(TopicConfig.RETENTION_MS_CONFIG)) {
      if (topic.operations().contains(AclOperation.ALTER_CONFIGS)) {
        AlterConfigOp change =
            new AlterConfigOp(
                new ConfigEntry(TopicConfig.RETENTION_MS_CONFIG, ERASURE_MS),
                AlterConfigOp.OpType.SET);
        var _ =
            StatementException.await(
                cluster
                    .admin()
                    .incrementalAlterConfigs(
                        Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, name), List.of(change)))
                    .all(),
                "set the retention of topic '" + name + "'");
      } else if (!name.equals(ensuredTopic) || !isEnsuredToExpire) {
        LOG.warn("Topic {} can have the rows of a table. Check that it has a retention.ms.", name);
      }
    }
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
