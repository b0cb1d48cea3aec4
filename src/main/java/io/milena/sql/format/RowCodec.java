package io.milena.sql.format;

import static java.util.Objects.requireNonNull;

import io.milena.common.budget.RecordLimits;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.TimestampColumn;
import io.milena.sql.model.Window;
import io.milena.sql.plan.Scan;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the records of a topic and the rows of a stream or table. Malformed input causes
 * an {@link InvalidPayloadException}. This class is not thread-safe.
 */
public final class RowCodec {

  /**
   * The content of a record.
   *
   * @param row a value for each of {@link Definition#scannedColumns}
   * @param hasKey whether the record has a key, which can still have only NULL columns
   * @param isTombstone whether the record has no value, in which case the value columns are null
   * @param defect the invalid parts, whose columns are null, or null if there are none
   */
  public record Decoded(
      List<@Nullable Object> row, boolean hasKey, boolean isTombstone, @Nullable Defect defect) {}

  private final Definition definition;
  private final @Nullable FieldsCodec keys;
  private final FieldsCodec values;
  private final int[] keyIndexes;
  private final int[] valueIndexes;
  private final int columnCount;
  private final int rowtimeIndex;
  private final int timestampIndex;

  /** The window that follows each key, or null if there is none or it is in the key's fields. */
  private final @Nullable Window appendedWindow;

  /**
   * Encodes NULL if a key is only the value of its column, because compaction needs a key. A sink
   * would take JSON's null for a missing key, and append each update as another row.
   */
  private final byte @Nullable [] nullKey;

  /** The invalid columns of the record that is being decoded. */
  private final Map<Integer, String> invalidColumns = new TreeMap<>();

  private final Set<Integer> outgrownColumns = new HashSet<>();

  /**
   * Creates a codec without contacting the schema registry.
   *
   * @throws InvalidPayloadException if a format cannot hold its columns
   */
  public RowCodec(Definition definition, SchemaLookup schemas) {
    this.definition = definition;
    this.keys = Layout.of(definition, true).codec(schemas);
    this.values = requireNonNull(Layout.of(definition, false).codec(schemas));
    this.nullKey = definition.hasNullableKey() ? new byte[] {0} : null;
    boolean hasWindowFields = Layout.hasWindowFields(definition);
    this.appendedWindow = hasWindowFields ? null : definition.window();
    this.keyIndexes =
        hasWindowFields ? identityIndexes(definition) : indexes(definition, Column.Role.KEY);
    this.valueIndexes = indexes(definition, Column.Role.VALUE);
    this.columnCount = definition.columns().size();
    this.rowtimeIndex = definition.writtenColumns().size() - 1;
    TimestampColumn timestamp = definition.timestamp();
    this.timestampIndex =
        timestamp == null
            ? -1
            : definition.scannedColumns().stream()
                .map(Column::name)
                .toList()
                .indexOf(timestamp.name());
  }

  /** Returns the positions of the columns with a role. */
  public static int[] indexes(Definition definition, Column.Role role) {
    return IntStream.range(0, definition.columns().size())
        .filter(i -> definition.columns().get(i).role() == role)
        .toArray();
  }

  /** Returns whether rows can be written. Data inside an envelope, such as Debezium's, cannot. */
  public static boolean isWritable(Definition definition) {
    return Stream.of(true, false)
        .map(Layout::pathOption)
        .noneMatch(definition.formatOptions()::containsKey);
  }

  /** Returns the positions of the columns that identify a row: the key columns and the window. */
  public static int[] identityIndexes(Definition definition) {
    int count = definition.columns().size();
    return IntStream.range(0, definition.writtenColumns().size() - 1)
        .filter(i -> i >= count || definition.columns().get(i).role() == Column.Role.KEY)
        .toArray();
  }

  /**
   * Checks that schemas can be generated for the columns, without registering them.
   *
   * @throws InvalidPayloadException otherwise
   */
  public static void checkSchemas(Definition definition) {
    for (Layout layout : List.of(Layout.of(definition, true), Layout.of(definition, false))) {
      if (layout.format().hasSchema() && !layout.columns().isEmpty()) {
        var _ = TypedWriter.schemaText(layout);
      }
    }
  }

  /** Registers the schemas for writing, unless the latest schemas have all columns. */
  public void registerSchemas() {
    if (keys != null) {
      keys.registerSchema();
    }
    values.registerSchema();
  }

  /** Fails as {@link #registerSchemas} would, but registers nothing. */
  public void checkRegistration() {
    if (keys != null) {
      keys.checkRegistration();
    }
    values.checkRegistration();
  }

  /**
   * Decodes a record.
   *
   * @throws InvalidPayloadException if the key of a table or a window is invalid. Anything else is
   *     a {@link Defect}
   * @throws OutgrownKeyException if that key is valid, but its schema has changed
   */
  public Decoded decode(ConsumerRecord<byte[], byte[]> record) {
    Header[] headers = record.headers().toArray();
    @Nullable Object[] row = new Object[rowtimeIndex + 3];
    invalidColumns.clear();
    outgrownColumns.clear();
    boolean hasKey = record.key() != null && decodeKey(record.key(), headers, row);
    if (definition.kind() == Definition.Kind.TABLE || definition.window() != null) {
      if (!outgrownColumns.isEmpty()) {
        throw new OutgrownKeyException(invalidColumns.values().iterator().next());
      } else if (!hasKey || !invalidColumns.isEmpty()) {
        throw new InvalidPayloadException(
            hasKey
                ? invalidColumns.values().iterator().next()
                : "the record has no key, which a table or a window requires");
      }
      requireCompleteKey(Arrays.asList(row), "");
    }
    decodeHeaders(record.headers(), row);
    row[rowtimeIndex] = record.timestamp();
    row[rowtimeIndex + 1] = record.partition();
    row[rowtimeIndex + 2] = record.offset();
    boolean hasValue = true;
    String reason = null;
    try {
      hasValue = record.value() != null && decodeValue(record.value(), headers, row);
    } catch (InvalidPayloadException | DateTimeException invalid) {
      reason = String.valueOf(invalid.getMessage());
    }
    return new Decoded(
        Arrays.asList(row),
        hasKey,
        !hasValue,
        reason == null && invalidColumns.isEmpty()
            ? null
            : new Defect(
                record, reason, new TreeMap<>(invalidColumns), Set.copyOf(outgrownColumns)));
  }

  private boolean decodeValue(byte[] value, Header[] headers, @Nullable Object[] row) {
    if (!decode(values, "value", value, headers, valueIndexes, row)) {
      return false;
    }
    TimestampColumn timestamp = definition.timestamp();
    if (timestamp != null) {
      if (invalidColumns.containsKey(timestampIndex)) {
        throw new InvalidPayloadException(invalidColumns.get(timestampIndex));
      }
      row[rowtimeIndex] = timestamp.rowtime(row[timestampIndex]);
    }
    // The value of a captured table repeats the fields of its key.
    String name = values.otherField();
    if (name != null
        && !Boolean.parseBoolean(definition.formatOptions().get(Definition.WRAP_KEY))) {
      invalidColumns.put(
          Scan.OTHER_FIELDS,
          "it has the field '"
              + name
              + "', which * omits because the first and last records lack it");
    }
    return true;
  }

  private void requireCompleteKey(List<?> row, String remedy) {
    if (definition.hasNullableKey()) {
      return;
    }
    for (int index : keyIndexes) {
      if (definition.kind() == Definition.Kind.TABLE && row.get(index) == null) {
        throw new InvalidPayloadException(
            "the column %s of the table's primary key is NULL%s"
                .formatted(Names.quote(definition.writtenColumns().get(index).name()), remedy));
      }
    }
  }

  private boolean decodeKey(byte[] key, Header[] headers, @Nullable Object[] row) {
    byte[] data = appendedWindow == null ? key : removeWindow(key, appendedWindow, row);
    try {
      return keys == null
          || Arrays.equals(data, nullKey)
          || decode(keys, "key", data, headers, keyIndexes, row);
    } catch (InvalidPayloadException invalid) {
      Arrays.stream(keyIndexes)
          .forEach(index -> invalidColumns.put(index, String.valueOf(invalid.getMessage())));
      return true;
    }
  }

  /** Kafka Streams appends the start of a window to a key, and for a session, its end first. */
  private byte[] removeWindow(byte[] key, Window window, @Nullable Object[] row) {
    boolean isSession = window.type() == Window.Type.SESSION;
    int length = key.length - (isSession ? 2 : 1) * Long.BYTES;
    if (length < 0) {
      throw new InvalidPayloadException("the key is too short to contain a window");
    }
    long start = ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
    row[columnCount] = start;
    row[columnCount + 1] =
        isSession ? ByteBuffer.wrap(key).getLong(length) : start + window.sizeMs();
    return Arrays.copyOf(key, length);
  }

  private boolean decode(
      FieldsCodec codec,
      String part,
      byte[] data,
      Header[] headers,
      int[] indexes,
      @Nullable Object[] row) {
    List<?> fields;
    try {
      if (data.length > RecordLimits.TEXT_BYTES_MAX) {
        throw new InvalidPayloadException(
            "it has more than %d bytes: increase the heap of the SQL server"
                .formatted(RecordLimits.TEXT_BYTES_MAX));
      }
      fields = codec.decode(data, headers);
    } catch (InvalidPayloadException invalid) {
      throw new InvalidPayloadException("invalid " + part + ": " + invalid.getMessage());
    }
    for (int i = 0; fields != null && i < indexes.length; i++) {
      if (fields.get(i) instanceof InvalidValue(String reason)) {
        invalidColumns.put(indexes[i], "invalid " + part + ": " + reason);
      } else if (fields.get(i) instanceof OutgrownValue(String reason, SqlType written)) {
        invalidColumns.put(indexes[i], "invalid " + part + ": " + reason);
        String column = definition.writtenColumns().get(indexes[i]).name();
        if (!definition.formatOptions().containsKey(OutgrownValue.knownOption(column, written))) {
          outgrownColumns.add(indexes[i]);
        }
      } else {
        row[indexes[i]] = fields.get(i);
      }
    }
    return fields != null;
  }

  private void decodeHeaders(Headers headers, @Nullable Object[] row) {
    for (int i = 0; i < columnCount; i++) {
      Column column = definition.columns().get(i);
      if (column.role() == Column.Role.HEADERS || column.role() == Column.Role.SYSTEM) {
        row[i] = toRows(headers.toArray());
      } else if (column.role() == Column.Role.HEADER) {
        Header header = headers.lastHeader(column.header());
        row[i] = header == null ? null : Utils.wrapNullable(header.value());
      }
    }
  }

  /** This runs for every record, and a stream would cost a tenth of the decoding time. */
  private static List<List<?>> toRows(Header[] headers) {
    List<List<?>> rows = new ArrayList<>(headers.length);
    for (Header header : headers) {
      rows.add(Arrays.asList(header.key(), Utils.wrapNullable(header.value())));
    }
    return rows;
  }

  /**
   * Encodes a row.
   *
   * @param row a value for each of {@link Definition#writtenColumns}. If ROWTIME is null, the
   *     producer assigns the current time
   * @param isTombstone whether to omit the value
   */
  public ProducerRecord<byte[], byte[]> encode(List<?> row, boolean isTombstone) {
    return encode(row, true, isTombstone);
  }

  /**
   * Like {@link #encode(List, boolean)}, but omits the key columns unless {@code hasKey} is set.
   */
  public ProducerRecord<byte[], byte[]> encode(List<?> row, boolean hasKey, boolean isTombstone) {
    requireCompleteKey(row, ", which this table cannot store: give it a value with COALESCE");
    byte[] key = keys == null || !hasKey ? null : encodeKey(keys, row);
    Window window = appendedWindow;
    Long timestamp = (Long) row.get(rowtimeIndex);
    if (timestamp != null && timestamp < 0) {
      throw new InvalidPayloadException("the timestamp " + timestamp + " is negative");
    }
    return new ProducerRecord<>(
        definition.topic(),
        null,
        timestamp,
        window == null ? key : appendWindow(key == null ? new byte[0] : key, window, row),
        isTombstone ? null : values.encode(select(row, valueIndexes)));
  }

  private byte @Nullable [] encodeKey(FieldsCodec codec, List<?> row) {
    byte[] key = codec.encode(select(row, keyIndexes));
    if (key != null && Arrays.equals(key, nullKey)) {
      throw new InvalidPayloadException(
          "its key is the one that represents NULL: create the table with KEY_FORMAT = 'JSON'");
    }
    return key == null ? nullKey : key;
  }

  private byte[] appendWindow(byte[] key, Window window, List<?> row) {
    boolean isSession = window.type() == Window.Type.SESSION;
    ByteBuffer out = ByteBuffer.allocate(key.length + (isSession ? 2 : 1) * Long.BYTES).put(key);
    if (!(row.get(columnCount) instanceof Long start
        && row.get(columnCount + 1) instanceof Long end)) {
      throw new InvalidPayloadException("the row has no window");
    }
    return (isSession ? out.putLong(end) : out).putLong(start).array();
  }

  /** Returns the values at the given positions of a row. */
  public static List<@Nullable Object> select(List<?> row, int[] indexes) {
    List<@Nullable Object> values = new ArrayList<>(indexes.length);
    for (int index : indexes) {
      values.add(row.get(index));
    }
    return values;
  }
}
