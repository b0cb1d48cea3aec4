package io.milena.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.notation.InputException;
import io.milena.notation.JsonRecord;
import io.milena.notation.NewRecord;
import io.milena.notation.SentJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A record as a line of JSON ({@link JsonRecord}), the same for {@code consume --output json} and
 * {@code produce --input json}, so that one can be piped into the other; and so can a stream of the
 * HTTP port.
 */
final class RecordJson {

  /** What a stream says of its reader's place; before the first record in a line of its own. */
  private static final String POSITION = "position";

  /** What a line says of where its record was: nothing for where it is copied to. */
  private static final Set<String> PLACE = Set.of("topic", "offset", "timestampType", POSITION);

  /** The last line of a stream may say why it ends. */
  private static final String ERROR = "message";

  private RecordJson() {}

  static byte[] write(ConsumerRecord<byte[], byte[]> record) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = SentJson.generator(bytes)) {
      json.writeStartObject();
      JsonRecord.writePlace(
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
   * Reads one line.
   *
   * @param partition overrides the line's own partition; null leaves it to the line
   * @param isByKey whether the line's own partition is of no account either
   * @return null for a line that has none, as streams send them while nothing comes
   * @throws InputException where the line is no record, or says more than one
   * @throws CliException where it is the error that a stream ended with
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
    } catch (InputException refused) {
      if (fields.error != null && fields.names.contains("error_code")) {
        throw new CliException(ExitCode.FAILURE, "the stream ended: " + fields.error);
      }
      throw refused;
    }
    if (fields.names.equals(Set.of(POSITION))) {
      return null;
    }
    if (!fields.names.contains("value") && !fields.names.contains("valueBase64")) {
      throw new InputException("no \"value\" (a tombstone says \"value\":null)");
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

  /** The fields of a line. */
  private static final class Fields implements JsonRecord.OwnField {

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
      if (PLACE.contains(name)) {
        json.skipChildren();
        return true;
      }
      return false;
    }
  }
}
