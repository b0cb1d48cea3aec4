package io.milena.http.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.notation.CsvRecord;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.FieldCondition;
import io.milena.schema.client.DataDecoder;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** A record as displayed to a reader. Its key and value are decoded lazily, at most once. */
public final class DecodedRecord {

  /**
   * A key or a value.
   *
   * @param bytes the stored bytes, or the text produced by a deserializer
   * @param format the deserializer that was applied; null for none
   * @param schema the schema that was applied; null for none
   * @param error why the chosen deserializer could not be applied; null if it could
   */
  record Data(
      @Nullable ByteBuffer bytes,
      @Nullable DataFormat format,
      DataDecoder.@Nullable Schema schema,
      @Nullable String error) {}

  private final Record stored;
  private final Decoding decoding;
  private @Nullable Data key;
  private @Nullable Data value;

  DecodedRecord(Record stored, Decoding decoding) {
    this.stored = stored;
    this.decoding = decoding;
  }

  /** Returns the record as it is stored in the log. */
  Record stored() {
    return stored;
  }

  Data key() {
    if (key == null) {
      key = decoding.decode(stored.key(), stored, true);
    }
    return key;
  }

  Data value() {
    if (value == null) {
      value = decoding.decode(stored.value(), stored, false);
    }
    return value;
  }

  /** Tests a field of the value. In Connect's envelope, its path may begin with {@code payload}. */
  public boolean matches(FieldCondition condition) {
    ByteBuffer shown = value().bytes();
    return asShown(condition).matches(shown)
        || (shown != null
            && value().format() == DataFormat.CONNECT
            && condition.path().startsWith("payload")
            && condition.matches(UTF_8.encode("{\"payload\":" + Utils.utf8(shown) + "}")));
  }

  /** Returns whether the value has a field that a condition cannot compare. */
  public boolean isIncomparable(FieldCondition condition) {
    return asShown(condition).test(value().bytes()) == FieldCondition.Verdict.INCOMPARABLE;
  }

  /** Returns a condition whose path is spelled as the value shows it. */
  FieldCondition asShown(FieldCondition condition) {
    DataDecoder.Schema schema = value().schema();
    if (schema != null) {
      for (String path : schema.codec().otherSpellings(condition.path())) {
        if (condition.at(path).existence().matches(value().bytes())) {
          return condition.at(path);
        }
      }
    }
    return condition;
  }

  /** Returns the record for an export to CSV. */
  public CsvRecord csv(TopicPartition partition, @Nullable String transaction) {
    return new CsvRecord(
        partition,
        stored.offset(),
        stored.timestamp(),
        cell(key(), stored.key()),
        cell(value(), stored.value()),
        List.of(stored.headers()),
        transaction);
  }

  private static CsvRecord.Cell cell(Data shown, @Nullable ByteBuffer bytes) {
    return shown.format() == null || shown.bytes() == null
        ? CsvRecord.Cell.of(bytes)
        : new CsvRecord.Cell(Utils.utf8(shown.bytes()), shown.format().toString(), bytes);
  }
}
