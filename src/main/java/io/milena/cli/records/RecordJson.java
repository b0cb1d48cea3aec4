package io.milena.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StreamLine;
import io.milena.common.notation.StrictJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts between records and lines of JSON ({@link JsonRecord}). {@code consume --output json},
 * {@code produce --input json} and the HTTP stream endpoint share this format, so their output can
 * be piped into {@code produce}.
 */
final class RecordJson {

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
   * Parses one record.
   *
   * @param line the line of the file on which it begins
   * @return the record, or null for a position, which idle streams send
   * @throws InputException if the JSON is not a record or has additional content
   * @throws CliException if it is the error that ended a stream
   */
  static @Nullable NewRecord read(byte[] source, long line) {
    try (JsonParser json = StrictJson.parser(source)) {
      json.nextToken();
      NewRecord record =
          StreamLine.read(json, source, error -> new CliException(ExitCode.FAILURE, error));
      StrictJson.end(json);
      return record;
    } catch (IOException wrong) {
      throw StrictJson.notJson("it", wrong, line);
    }
  }
}
