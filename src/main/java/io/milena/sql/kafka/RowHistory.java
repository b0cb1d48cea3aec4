package io.milena.sql.kafka;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.format.JsonStyle;
import io.milena.sql.format.JsonValues;
import io.milena.sql.format.RowCodec;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.state.TableHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The earlier rows of a {@link MaterializedTable}, as records in a temporary {@link DiskMap}. This
 * class is not thread-safe.
 */
final class RowHistory implements AutoCloseable {

  /** The rows of a deleted key must leave the disk within a day of leaving the topic. */
  private static final Duration ERASURE_INTERVAL = Duration.ofHours(12);

  /** A history may grow by this much, or by the size of its topic if that is larger. */
  private static final long GROWTH_BYTES_MIN = 4L << 30;

  private final String topic;
  private final List<SqlType> types;
  private final int[] keyColumns;
  private final Function<ConsumerRecord<byte[], byte[]>, List<@Nullable Object>> decoder;
  private final DiskMap store;
  private final TableHistory history;
  private final List<int[]> indexes = new ArrayList<>();
  private final long createdNanos = System.nanoTime();
  private boolean hasDeletion;
  private long bytes;
  private long loadedBytes = -1;

  RowHistory(
      Definition table, Function<ConsumerRecord<byte[], byte[]>, List<@Nullable Object>> decoder) {
    this.topic = table.topic();
    this.types = table.scannedColumns().stream().map(Column::type).toList();
    this.keyColumns = RowCodec.identityIndexes(table);
    this.decoder = decoder;
    try {
      this.store = new DiskMap();
    } catch (IOException failure) {
      throw new StatementException("Cannot create a temporary directory: " + failure, failure);
    }
    this.history = new TableHistory(store);
  }

  /** See {@link TableHistory#add}. */
  void add(
      ConsumerRecord<byte[], byte[]> record,
      RowCodec.Decoded decoded,
      long time,
      boolean mayLackPast) {
    byte[] key = name(keyColumns, RowCodec.select(decoded.row(), keyColumns));
    byte[] stored = decoded.isTombstone() ? null : pack(record);
    history.add(key, time, stored, mayLackPast);
    if (stored != null) {
      indexes.forEach(columns -> link(columns, key, decoded.row()));
    }
    hasDeletion |= stored == null;
    bytes += key.length + (stored == null ? 0 : stored.length);
  }

  /** Returns whether the topic has been read to its end once. */
  boolean isLoaded() {
    return loadedBytes >= 0;
  }

  void onEndOfTopic() {
    loadedBytes = isLoaded() ? loadedBytes : bytes;
  }

  /**
   * Returns whether to read the topic again, so as to forget what compaction has removed from it.
   */
  boolean isOutdated() {
    return isLoaded()
        && (bytes - loadedBytes > Math.max(GROWTH_BYTES_MIN, loadedBytes)
            || (hasDeletion && System.nanoTime() - createdNanos > ERASURE_INTERVAL.toNanos()));
  }

  boolean isCurrent(long time) {
    return history.isCurrent(time);
  }

  /** Returns the rows that had the given values in some columns at a time. */
  List<List<@Nullable Object>> lookUp(int[] columns, List<?> values, long time) {
    byte[] wanted = name(columns, values);
    List<List<@Nullable Object>> found = new ArrayList<>();
    for (byte[] key :
        Arrays.equals(columns, keyColumns) ? List.of(wanted) : keysOf(columns, wanted)) {
      byte[] record = history.recordAt(key, time);
      if (record != null) {
        found.add(decoder.apply(unpack(record)));
      }
    }
    found.removeIf(row -> !RowCodec.select(row, columns).equals(values));
    return found;
  }

  private List<byte[]> keysOf(int[] columns, byte[] group) {
    if (indexes.stream().noneMatch(index -> Arrays.equals(index, columns))) {
      history.forEach((key, record) -> link(columns, key, decoder.apply(unpack(record))));
      indexes.add(columns);
    }
    return history.keysOf(group);
  }

  private void link(int[] columns, byte[] key, List<?> row) {
    history.link(name(columns, RowCodec.select(row, columns)), key);
  }

  /** Returns bytes that are equal for equal values of the same columns. */
  private byte[] name(int[] columns, List<?> values) {
    SqlType type = Types.tuple(Arrays.stream(columns).mapToObj(types::get).toList());
    return Utils.utf8(
        Arrays.toString(columns)
            + JsonValues.toText(JsonValues.toJson(values, type, JsonStyle.RESULT)));
  }

  private static byte[] pack(ConsumerRecord<byte[], byte[]> record) {
    List<byte @Nullable []> parts = new ArrayList<>(Arrays.asList(record.key(), record.value()));
    for (Header header : record.headers()) {
      parts.addAll(Arrays.asList(Utils.utf8(header.key()), header.value()));
    }
    int size = Integer.BYTES + 2 * Long.BYTES;
    for (byte[] part : parts) {
      size += Integer.BYTES + (part == null ? 0 : part.length);
    }
    ByteBuffer out =
        ByteBuffer.allocate(size)
            .putInt(record.partition())
            .putLong(record.offset())
            .putLong(record.timestamp());
    for (byte[] part : parts) {
      out.putInt(part == null ? -1 : part.length).put(part == null ? new byte[0] : part);
    }
    return out.array();
  }

  private ConsumerRecord<byte[], byte[]> unpack(byte[] packed) {
    ByteBuffer in = ByteBuffer.wrap(packed);
    ConsumerRecord<byte[], byte[]> record =
        new ConsumerRecord<>(
            topic,
            in.getInt(),
            in.getLong(),
            in.getLong(),
            TimestampType.CREATE_TIME,
            ConsumerRecord.NULL_SIZE,
            ConsumerRecord.NULL_SIZE,
            part(in),
            part(in),
            new RecordHeaders(),
            Optional.empty());
    while (in.hasRemaining()) {
      record.headers().add(Utils.utf8(requireNonNull(part(in))), part(in));
    }
    return record;
  }

  private static byte @Nullable [] part(ByteBuffer in) {
    int length = in.getInt();
    return length < 0 ? null : Utils.getNullableArray(in, length);
  }

  @Override
  public void close() {
    Utils.closeQuietly(store, "the history of a table");
  }
}
