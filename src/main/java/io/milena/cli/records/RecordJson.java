package io.milena.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StrictJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts between records and lines of JSON ({@link JsonRecord}). {@code consume --output json},
 * {@code produce --input json} and the HTTP stream endpoint share this format, so their output can
 * be piped into {@code produce}.
 */
final class RecordJson {

  /**
   * The field with an HTTP stream's read position. It is sent on its own line before the first
   * record.
   */
  private static final String POSITION = "position";

  /** The fields that describe a record's origin. They are ignored when the record is copied. */
  private static final Set<String> ORIGIN_FIELDS =
      Set.of("topic", "offset", "timestampType", POSITION);

  /** The field in which the last line of an HTTP stream may report an error. */
  private static final String ERROR = "message";

  private RecordJson() {}

  static byte[] write(ConsumerRecord<byte[], byte[]> record) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = StrictJson.generator(bytes)) {
      json.writeStartObject();
      JsonRecord.writePosition(
          json, record.topic(), record.partition(), record.offset(), record.timestamp());
      json.writeStringField("timestampType", record.timestampType().name);
      JsonRecord.writeData(json, "key", Utils.wrapNullable(record.key()));
      JsonRecord.writeData(json, "value", Utils.wrapNullable(record.value()));
      JsonRecord.writeHeaders(json, record.headers().toArray());
      json.writeEndObject();
    } catch (IOException impossible) {
      throw new IllegalStateException("writing to memory", impossible);
    }
    return bytes.toByteArray();
  }

  /**
   * Parses one line.
   *
   * @param partition overrides the line's partition; null to use the line's
   * @param isByKey whether to ignore the line's partition
   * @return the record, or null for a blank or position-only line, which idle streams send
   * @throws InputException if the line is not a record or has additional content
   * @throws CliException if the line is the error that ended a stream
   */
  static @Nullable ProducerRecord<byte[], byte[]> read(
      byte[] line, String topic, @Nullable Integer partition, boolean isByKey) {
    if (isBlank(line)) {
      return null;
    }
    Fields fields = new Fields();
    NewRecord record;
    try {
      record = JsonRecord.read(line, "it", fields);
    } catch (InputException e) {
      if (fields.error != null && fields.names.contains("error_code")) {
        throw new CliException(ExitCode.FAILURE, "the stream ended: " + fields.error);
      }
      throw e;
    }
    if (fields.names.equals(Set.of(POSITION))) {
      return null;
    }
    if (!fields.names.contains("value") && !fields.names.contains("valueBase64")) {
      throw new InputException("no \"value\" (for a tombstone, specify \"value\":null)");
    }
    return new ProducerRecord<>(
        topic,
        partition == null && !isByKey ? record.partition() : partition,
        record.timestampMs(),
        Utils.toNullableArray(record.key()),
        Utils.toNullableArray(record.value()),
        record.headers());
  }

  private static boolean isBlank(byte[] line) {
    for (byte each : line) {
      if (each != ' ' && each != '\t' && each != '\r') {
        return false;
      }
    }
    return true;
  }

  /** Collects the field names of a line and handles the fields that are specific to streams. */
  private static final class Fields implements JsonRecord.ExtraFieldHandler {

    private final Set<String> names = new HashSet<>();
    private @Nullable String error;

    @Override
    public boolean take(String name, JsonParser json) throws IOException {
      names.add(name);
      if (name.equals(ERROR)) {
        error = json.getText();
      }
      if (name.equals("transaction")) {
        throw new InputException(
            "the record's transaction is %s, but a copy would be visible to all consumers. Read the stream with isolation=read_committed"
                .formatted(json.getText()));
      }
      if (ORIGIN_FIELDS.contains(name)) {
        json.skipChildren();
        return true;
      }
      return false;
    }
  }
}
