package io.milena.sql.kafka;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.format.RowCodec;
import io.milena.sql.model.Definition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The current rows of a table, held in memory. The table reads its topic only during {@link
 * #refresh}. Rows have the {@link Definition#scannedColumns}. This class is thread-safe.
 */
public final class MaterializedTable implements AutoCloseable {

  /** The estimated heap size of a row is a constant plus a multiple of its record's size. */
  private static final int ROW_OVERHEAD_BYTES = 200;

  private static final int COLUMN_OVERHEAD_BYTES = 24;
  private static final int HEAP_BYTES_PER_RECORD_BYTE = 2;

  private record Row(List<@Nullable Object> values, long bytes) {}

  /** The rows by the values of some columns, and then by their key. */
  @SuppressWarnings("ArrayRecordComponent") // Indexes are never compared.
  private record Index(int[] columns, Map<List<?>, Map<List<?>, Row>> entries) {

    void add(List<?> key, Row row) {
      entries
          .computeIfAbsent(RowCodec.select(row.values(), columns), _ -> new LinkedHashMap<>(2))
          .put(key, row);
    }

    void remove(List<?> key, Row row) {
      entries.computeIfPresent(
          RowCodec.select(row.values(), columns),
          (_, rows) -> {
            rows.remove(key);
            return rows.isEmpty() ? null : rows;
          });
    }
  }

  private final Cluster cluster;
  private final String topic;
  private final RowCodec codec;
  private final int[] keyColumns;
  private final SkippedRecords skipped;
  private final LongConsumer memory;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Map<List<?>, Row> rows = new LinkedHashMap<>();
  private final List<Index> indexes = new ArrayList<>();

  /** The next offset to apply. After a failure, it is before the consumer's position. */
  private final Map<TopicPartition, Long> applied = new HashMap<>();

  private long bytes;

  /**
   * Creates an empty table.
   *
   * @param memory is notified before the estimated size changes, in bytes, and may throw to reject
   *     an increase
   */
  public MaterializedTable(
      Cluster cluster, Definition definition, Topic topic, LongConsumer memory) {
    this.cluster = cluster;
    this.topic = topic.name();
    this.codec = new RowCodec(definition, new SchemaCache(cluster.schemas()));
    this.keyColumns = RowCodec.identityIndexes(definition);
    this.skipped = new SkippedRecords(cluster.deadLetters(), false);
    this.memory = memory;
    this.consumer = cluster.consumer(topic.partitions());
  }

  /** Applies at least the records that were committed before this call. */
  public synchronized void refresh() {
    int count = consumer.partitionsFor(topic).size();
    if (count > consumer.assignment().size()) {
      consumer.assign(
          IntStream.range(0, count).mapToObj(i -> new TopicPartition(topic, i)).toList());
    }
    try {
      Cluster.readUntil(consumer, cluster.endOffsets(consumer.assignment()), this::apply);
    } catch (RuntimeException failure) {
      consumer.resume(consumer.assignment());
      consumer.seekToBeginning(consumer.assignment());
      applied.forEach(consumer::seek);
      throw failure;
    }
  }

  private void apply(ConsumerRecord<byte[], byte[]> record) {
    try {
      RowCodec.Decoded decoded = codec.decode(record);
      List<?> key = RowCodec.select(decoded.row(), keyColumns);
      long size =
          ROW_OVERHEAD_BYTES
              + (long) COLUMN_OVERHEAD_BYTES * decoded.row().size()
              + (long) HEAP_BYTES_PER_RECORD_BYTE
                  * (record.serializedKeySize() + record.serializedValueSize());
      replace(key, decoded.isTombstone() ? null : new Row(decoded.row(), size));
    } catch (InvalidPayloadException invalid) {
      skipped.add(record, String.valueOf(invalid.getMessage()));
    }
    applied.put(new TopicPartition(topic, record.partition()), record.offset() + 1);
  }

  private void replace(List<?> key, @Nullable Row row) {
    Row old = rows.get(key);
    long growth = (row == null ? 0 : row.bytes()) - (old == null ? 0 : old.bytes());
    memory.accept(growth);
    bytes += growth;
    if (old != null) {
      indexes.forEach(index -> index.remove(key, old));
    }
    if (row == null) {
      rows.remove(key);
    } else {
      rows.put(key, row);
      indexes.forEach(index -> index.add(key, row));
    }
  }

  /** Returns all rows, in the order in which their keys first appeared. */
  public synchronized List<List<@Nullable Object>> rows() {
    return rows.values().stream().map(Row::values).toList();
  }

  /** Returns the rows that have the given values in the columns at the given positions. */
  public synchronized List<List<@Nullable Object>> lookUp(int[] columns, List<?> values) {
    Stream<Row> found =
        Arrays.equals(columns, keyColumns)
            ? Stream.ofNullable(rows.get(values))
            : index(columns).entries().getOrDefault(values, Map.of()).values().stream();
    return found.map(Row::values).toList();
  }

  private Index index(int[] columns) {
    for (Index index : indexes) {
      if (Arrays.equals(index.columns(), columns)) {
        return index;
      }
    }
    Index index = new Index(columns, new HashMap<>());
    rows.forEach(index::add);
    indexes.add(index);
    return index;
  }

  /** Returns the records that are missing from the table because they cannot be decoded. */
  public SkippedRecords skipped() {
    return skipped;
  }

  @Override
  public synchronized void close() {
    Cluster.close(consumer);
    memory.accept(-bytes);
    bytes = 0;
  }
}
