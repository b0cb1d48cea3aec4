package io.milena.sql.kafka;

import static java.util.Objects.requireNonNull;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.format.Defect;
import io.milena.sql.format.OutgrownKeyException;
import io.milena.sql.format.RowCodec;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The current rows of a table, held in memory. The table reads its topic only during {@link
 * #refresh}. Rows have the {@link Definition#scannedColumns}, and can have a {@link #defect}. This
 * class is thread-safe.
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
  private final Definition definition;
  private final String topic;
  private final RowCodec codec;
  private final int[] keyColumns;
  private final SkippedRecords skipped;
  private final LongConsumer memory;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private LogGaps gaps;
  private final Map<List<?>, Row> rows = new LinkedHashMap<>();
  private final List<Index> indexes = new ArrayList<>();

  /** The next offset to apply. After a failure, it is before the consumer's position. */
  private final Map<TopicPartition, Long> applied = new HashMap<>();

  /** The partitions in which compaction or retention may have removed the earlier rows of a key. */
  private final Set<TopicPartition> incomplete = new HashSet<>();

  /** The partitions in which a record has replaced a row, which compaction would have removed. */
  private final Set<TopicPartition> pastCompaction = new HashSet<>();

  /** The offsets before which invalid records were reported, before the topic was read again. */
  private final Map<TopicPartition, Long> reported = new HashMap<>();

  private final int rowtimeColumn;
  private @Nullable RowHistory history;
  private long defects;
  private @Nullable String outgrownKey;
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
    this.definition = definition;
    this.topic = topic.name();
    this.codec = new RowCodec(definition, new CachedSchemas(cluster.schemas()));
    this.keyColumns = RowCodec.identityIndexes(definition);
    this.skipped = new SkippedRecords(cluster.deadLetters(), false, "invalid");
    skipped.expectRowsOfTables();
    this.memory = memory;
    this.gaps = new LogGaps(cluster);
    this.rowtimeColumn = definition.scannedColumns().indexOf(Column.ROWTIME);
    this.consumer = cluster.consumer("table-" + definition.name(), topic.partitions());
  }

  /** Applies at least the records that were committed before this call. */
  public synchronized void refresh() {
    if (history != null && history.isOutdated()) {
      startOver();
    }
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
    if (history != null) {
      history.onEndOfTopic();
    }
  }

  /** Reads the topic again unless the table already has a history, and keeps one from now on. */
  public synchronized void keepHistory() {
    if (history == null) {
      startOver();
      refresh();
    }
  }

  private void startOver() {
    RowHistory empty = new RowHistory(definition, record -> values(codec.decode(record)));
    closeHistory();
    history = empty;
    gaps = new LogGaps(cluster);
    List.copyOf(rows.keySet()).forEach(key -> replace(key, null));
    applied.forEach((partition, offset) -> reported.merge(partition, offset, Math::max));
    applied.clear();
    incomplete.clear();
    pastCompaction.clear();
    consumer.seekToBeginning(consumer.assignment());
  }

  private static List<@Nullable Object> values(RowCodec.Decoded decoded) {
    if (decoded.defect() == null) {
      return decoded.row();
    }
    List<@Nullable Object> values = new ArrayList<>(decoded.row());
    values.add(decoded.defect());
    return values;
  }

  private void apply(ConsumerRecord<byte[], byte[]> record) {
    TopicPartition partition = new TopicPartition(topic, record.partition());
    if (history != null
        && record.offset() != applied.getOrDefault(partition, 0L)
        && !pastCompaction.contains(partition)
        && !incomplete.contains(partition)
        && !gaps.isIntactBefore(partition, record.offset())) {
      incomplete.add(partition);
    }
    try {
      RowCodec.Decoded decoded = codec.decode(record);
      List<?> key = RowCodec.select(decoded.row(), keyColumns);
      long size =
          ROW_OVERHEAD_BYTES
              + (long) COLUMN_OVERHEAD_BYTES * decoded.row().size()
              + (long) HEAP_BYTES_PER_RECORD_BYTE
                  * (record.serializedKeySize() + record.serializedValueSize());
      if (history != null) {
        boolean isNew = !rows.containsKey(key);
        history.add(record, decoded, time(decoded.row()), isNew && incomplete.contains(partition));
        if (!isNew) {
          onReplacement(partition);
        }
      }
      if (decoded.defect() != null) {
        defects++;
      }
      replace(key, decoded.isTombstone() ? null : new Row(values(decoded), size));
    } catch (InvalidPayloadException | OutgrownKeyException invalid) {
      if (invalid instanceof OutgrownKeyException) {
        outgrownKey = invalid.getMessage();
      }
      if (record.offset() >= reported.getOrDefault(partition, 0L)) {
        skipped.add(record, String.valueOf(invalid.getMessage()));
      }
    }
    applied.put(partition, record.offset() + 1);
  }

  private long time(List<?> row) {
    return (Long) requireNonNull(row.get(rowtimeColumn));
  }

  /**
   * Once a key appears twice, the compacted part of the log has ended, so a key without a row had
   * none, unless retention deleted it.
   */
  private void onReplacement(TopicPartition partition) {
    if (pastCompaction.add(partition)
        && incomplete.contains(partition)
        && cluster.startOffsets(List.of(partition)).getOrDefault(partition, 0L) == 0) {
      incomplete.remove(partition);
    }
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

  /** Returns the invalid parts of the record that a row comes from, or null if there are none. */
  public static @Nullable Defect defect(List<?> row) {
    return row.getLast() instanceof Defect defect ? defect : null;
  }

  /** Returns a number that increases with each row that has a {@link #defect}. */
  public synchronized long defects() {
    return defects;
  }

  /** Returns why a key that is valid in its schema has not fit the key columns, or null. */
  public synchronized @Nullable String outgrownKey() {
    return outgrownKey;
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

  /** Like {@link #lookUp(int[], List)}, but as of an event time if the table keeps its history. */
  public synchronized List<List<@Nullable Object>> lookUp(
      int[] columns, List<?> values, long time) {
    if (history != null && !history.isLoaded()) {
      refresh(); // That of another query has failed.
    }
    List<List<@Nullable Object>> current = lookUp(columns, values);
    return history == null
            || history.isCurrent(time)
            || (Arrays.equals(columns, keyColumns)
                && !current.isEmpty()
                && time(current.getFirst()) <= time)
        ? current
        : history.lookUp(columns, values, time);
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

  /** Returns the records that are missing from the table because their keys are invalid. */
  public SkippedRecords skipped() {
    return skipped;
  }

  @Override
  public synchronized void close() {
    Cluster.close(consumer);
    closeHistory();
    memory.accept(-bytes);
    bytes = 0;
  }

  private void closeHistory() {
    gaps.close();
    if (history != null) {
      history.close();
      history = null;
    }
  }
}
