package io.milena.connect.copy.source;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.Ranges;
import io.milena.connect.copy.RowText;
import io.milena.connect.copy.WorkerRuntime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fields that a table's rows have in their topic. Unlike the source's offsets, those
 * survive a reset and the removal of the pipeline.
 */
final class WrittenFields implements AutoCloseable {

  /** The search for a table's latest row goes back by this many records, and then by more. */
  private static final int WINDOW = 64;

  private final WorkerRuntime worker;
  private final Map<String, String> settings;
  private final TableTopics topics;
  private final RowText text = new RowText();
  private final Map<TopicPartition, Tail> tails = new HashMap<>();
  private @Nullable KafkaConsumer<byte[], byte[]> consumer;

  private record Row(long timestampMs, List<String> fields) {}

  /** The part of a partition that has been searched. Many tables may share a topic. */
  private static final class Tail {
    final Map<String, Row> latest = new HashMap<>();
    long start;

    Tail(long end) {
      start = end;
    }
  }

  WrittenFields(WorkerRuntime worker, Map<String, String> settings, TableTopics topics) {
    this.worker = worker;
    this.settings = settings;
    this.topics = topics;
  }

  /** Returns the fields of the table's latest row in the topic that a transformed row lacks. */
  List<String> missingFrom(SourceRecord row, String table) {
    Row latest = null;
    try {
      for (var each : consumer().partitionsFor(row.topic())) {
        Row found = latest(new TopicPartition(each.topic(), each.partition()), table);
        if (found != null && (latest == null || found.timestampMs > latest.timestampMs)) {
          latest = found;
        }
      }
    } catch (AuthorizationException _) {
      // The user grants the topics that a transform chooses, and may have granted only Write.
    }
    if (latest == null) {
      return List.of();
    }
    Set<String> present =
        fields(row.valueSchema(), row.value()).map(WrittenFields::bare).collect(Collectors.toSet());
    return latest.fields.stream().filter(field -> !present.contains(bare(field))).toList();
  }

  /** The converters for Avro and Protobuf may replace the other characters of a name. */
  private static String bare(String field) {
    return field.replaceAll("[^A-Za-z0-9]", "_");
  }

  private @Nullable Row latest(TopicPartition partition, String table) {
    List<TopicPartition> only = List.of(partition);
    Tail tail =
        tails.computeIfAbsent(
            partition, _ -> new Tail(consumer().endOffsets(only).getOrDefault(partition, 0L)));
    long first =
        tail.start == 0 ? 0 : consumer().beginningOffsets(only).getOrDefault(partition, 0L);
    for (long count = WINDOW; tail.start > first && !tail.latest.containsKey(table); count *= 8) {
      long from = Math.max(first, tail.start - count);
      Map<String, ConsumerRecord<byte[], byte[]>> rows = new HashMap<>();
      Ranges.read(
          consumer(),
          partition,
          from,
          tail.start,
          record -> {
            String origin = record.value() == null ? null : topics.tableOf(record);
            if (origin != null) {
              rows.put(origin, record);
            }
          });
      rows.forEach((origin, record) -> tail.latest.computeIfAbsent(origin, _ -> decoded(record)));
      tail.start = from;
    }
    return tail.latest.get(table);
  }

  private Row decoded(ConsumerRecord<byte[], byte[]> record) {
    Converter reader = worker.reader(settings, false);
    try {
      SchemaAndValue value = reader.toConnectData(record.topic(), record.headers(), record.value());
      return new Row(record.timestamp(), fields(value.schema(), value.value()).toList());
    } catch (DataException _) {
      // The format of another vendor's converter is unknown.
      return new Row(record.timestamp(), List.of());
    } finally {
      Utils.closeQuietly(reader, "a converter");
    }
  }

  private Stream<String> fields(@Nullable Schema schema, @Nullable Object data) {
    JsonNode value = text.tree(schema, data);
    JsonNode row =
        RowText.rowOf(value).isObject() || !value.has("before")
            ? RowText.rowOf(value)
            : value.path("before");
    return row.propertyStream().map(Map.Entry::getKey).filter(RowText::isColumn);
  }

  private KafkaConsumer<byte[], byte[]> consumer() {
    if (consumer == null) {
      // An open transaction must not delay the source. Aborted rows have passed this check too.
      consumer =
          worker.consumer(
              settings, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted"));
    }
    return consumer;
  }

  /** Releases the consumer. A later call of {@link #missingFrom} creates another. */
  @Override
  public void close() {
    Utils.closeQuietly(consumer, "a consumer");
    consumer = null;
    tails.clear();
  }
}
