package io.milena.http.view;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.budget.RecordLimits;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.Utf8;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.JsonDocument;
import io.milena.http.Responses;
import io.milena.storage.batch.OversizedRecordException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Writes a record as one line of JSON, like {@code milena consume --output json}. Valid UTF-8 is
 * written as text in {@code key} and {@code value}, and other data as Base64 in {@code keyBase64}
 * and {@code valueBase64}.
 *
 * @param positions whether each record includes the reader's position after it
 * @param truncatedBytes the size to which keys and values are truncated, text at a character
 *     boundary; their full size is then reported in {@code keySize} and {@code valueSize}
 * @param keepsStored whether {@code key} and {@code value} have the stored bytes, so that the line
 *     can be produced again; decoded text is then in {@code keyDecoded} and {@code valueDecoded}
 */
public record RecordJson(Values style, boolean positions, int truncatedBytes, boolean keepsStored) {

  private static final String POSITION = "position";

  /** How values are written. */
  public enum Values {
    /** As text, if they are valid UTF-8. */
    TEXT,
    /** As embedded JSON if they are a valid JSON document, otherwise as text. */
    JSON
  }

  /** Writes the fields that follow those of the record. */
  @FunctionalInterface
  public interface ExtraFields {
    void writeTo(JsonGenerator json) throws IOException;
  }

  /**
   * Creates a writer from the query parameters {@code value}, {@code truncate} and {@code stored}.
   *
   * @throws HttpFailure 400 if a parameter is invalid
   */
  public static RecordJson of(Exchange exchange, boolean positions) {
    Values style =
        switch (exchange.query("value").orElse("text")) {
          case "text" -> Values.TEXT;
          case "json" -> Values.JSON;
          default -> throw HttpFailure.badRequest("value must be text or json");
        };
    return new RecordJson(
        style,
        positions,
        (int) exchange.queryLong("truncate", Integer.MAX_VALUE, 0, Integer.MAX_VALUE),
        exchange.queryFlag("stored", false));
  }

  /** Returns a line that contains only the reader's start position. */
  public static byte[] position(String position) {
    return Responses.bytes(Responses.object().put(POSITION, position));
  }

  /**
   * Returns the line for a record, without a line terminator.
   *
   * @param position called only if positions are enabled
   * @param transaction "aborted" or "pending"; null if all consumers see the record
   */
  public byte[] write(
      TopicPartition partition,
      DecodedRecord decoded,
      Supplier<String> position,
      @Nullable String transaction) {
    return write(
        partition,
        decoded,
        json -> {
          if (transaction != null) {
            json.writeStringField("transaction", transaction);
          }
          if (positions) {
            json.writeStringField(POSITION, position.get());
          }
        });
  }

  /**
   * Returns the line for a record that has further fields, without a line terminator. If this
   * writer truncates, a record that is too large is truncated to nothing, with the reason in {@code
   * valueError}.
   *
   * @throws OversizedRecordException if the record is too large, and this writer does not truncate
   */
  public byte[] write(TopicPartition partition, DecodedRecord decoded, ExtraFields extra) {
    Record record = decoded.stored();
    try {
      return line(
          partition,
          record,
          json -> {
            put(json, "key", record.key(), decoded.key(), Values.TEXT);
            put(json, "value", record.value(), decoded.value(), keepsStored ? Values.TEXT : style);
            if (record.headers().length > 0) {
              JsonRecord.writeHeaders(json, record.headers());
            }
            extra.writeTo(json);
          });
    } catch (OversizedRecordException oversized) {
      if (truncatedBytes == Integer.MAX_VALUE) {
        throw oversized;
      }
      return line(
          partition,
          record,
          json -> {
            putOmitted(json, "key", record.keySize());
            putOmitted(json, "value", record.valueSize());
            json.writeStringField("valueError", oversized.getMessage());
            extra.writeTo(json);
          });
    }
  }

  /** Returns a writer that truncates a record that is too large, instead of failing. */
  public RecordJson truncatingOversized() {
    return new RecordJson(
        style, positions, Math.min(truncatedBytes, Integer.MAX_VALUE - 1), keepsStored);
  }

  private static byte[] line(TopicPartition partition, Record record, ExtraFields fields) {
    Line bytes = new Line(record);
    try (JsonGenerator json = Responses.JSON.createGenerator((OutputStream) bytes)) {
      json.writeStartObject();
      JsonRecord.writePosition(
          json, partition.topic(), partition.partition(), record.offset(), record.timestamp());
      fields.writeTo(json);
      json.writeEndObject();
    } catch (IOException impossible) {
      throw new IllegalStateException("writing to memory", impossible);
    }
    if (bytes.isOversized) {
      throw new OversizedRecordException(record.offset(), "as JSON", RecordLimits.TEXT_BYTES_MAX);
    }
    return bytes.toByteArray();
  }

  /** The text of one record. Anything beyond the limit is discarded. */
  private static final class Line extends ByteArrayOutputStream {
    private static final int INITIAL_BYTES_MAX = 64 * 1024;

    boolean isOversized;

    Line(Record record) {
      super(128 + Math.min(INITIAL_BYTES_MAX, record.sizeInBytes()));
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      isOversized |= count + length > RecordLimits.TEXT_BYTES_MAX;
      if (!isOversized) {
        super.write(bytes, offset, length);
      }
    }
  }

  private static void putOmitted(JsonGenerator json, String field, int sizeBytes)
      throws IOException {
    json.writeStringField(field, sizeBytes < 0 ? null : "");
    if (sizeBytes > 0) {
      json.writeNumberField(field + "Size", sizeBytes);
    }
  }

  private void put(
      JsonGenerator json,
      String field,
      @Nullable ByteBuffer stored,
      DecodedRecord.Data data,
      Values as)
      throws IOException {
    ByteBuffer bytes = keepsStored ? stored : data.bytes();
    if (bytes != null && bytes.remaining() > truncatedBytes) {
      putTruncated(json, field, bytes.slice());
    } else if (as == Values.TEXT
        || data.format() == DataFormat.HEX
        || data.format() == DataFormat.BASE64
        || !putJson(json, bytes)) {
      JsonRecord.writeData(json, field, bytes);
    }
    if (keepsStored
        && data.format() != null
        && bytes != null
        && bytes.remaining() <= truncatedBytes) {
      JsonRecord.writeData(json, field + "Decoded", data.bytes());
    }
    if (data.schema() != null) {
      json.writeObjectFieldStart(field + "Schema");
      json.writeNumberField("id", data.schema().id());
      json.writeStringField("type", data.schema().type());
      if (data.schema().type().equals("PROTOBUF")) {
        json.writeStringField("message", data.schema().codec().name());
      }
      json.writeEndObject();
    } else if (data.format() != null) {
      json.writeStringField(field + "Format", data.format().toString());
    }
    if (data.error() != null) {
      json.writeStringField(field + "Error", data.error());
    }
  }

  /** Writes truncated data. The full data determines whether it is text, as without truncation. */
  private void putTruncated(JsonGenerator json, String field, ByteBuffer bytes) throws IOException {
    if (Utf8.decode(bytes) == null) {
      json.writeBinaryField(field + "Base64", Utils.toArray(bytes, truncatedBytes));
    } else {
      int end = truncatedBytes;
      while ((bytes.get(end) & 0b1100_0000) == 0b1000_0000) { // A UTF-8 continuation byte.
        end--;
      }
      json.writeStringField(field, Utils.utf8(bytes, end));
    }
    json.writeNumberField(field + "Size", bytes.remaining());
  }

  private static boolean putJson(JsonGenerator json, @Nullable ByteBuffer bytes)
      throws IOException {
    if (bytes == null || !bytes.hasRemaining()) {
      return false;
    }
    JsonNode value = JsonDocument.parse(Utils.toArray(bytes));
    if (value == null) {
      return false;
    }
    json.writeFieldName("value");
    Responses.JSON.writeTree(json, value);
    return true;
  }
}
