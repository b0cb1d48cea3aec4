package io.milena.http.view;

import io.milena.common.notation.DataFormat;
import io.milena.common.notation.InputException;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.schema.RecordDecoder;
import io.milena.schema.client.DataDecoder;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The deserializers that one reader has chosen for keys and values. This class is thread-safe. */
public record Decoding(DataFormat keys, DataFormat values, DataDecoder decoder) {

  /** Leaves keys and values as they are in the log. */
  public static final Decoding NONE =
      new Decoding(DataFormat.STRING, DataFormat.STRING, new DataDecoder(_ -> Optional.empty()));

  /**
   * Reads the parameters {@code keyDeserializer} and {@code valueDeserializer}. Their default is
   * {@code auto} with {@code decode=true}, and {@code string} otherwise.
   *
   * @throws HttpFailure with status 400 for an unknown deserializer
   */
  public static CompletionStage<Decoding> of(Exchange exchange, RecordDecoder decoder) {

    Decoding decoding =
        new Decoding(
            format(exchange, "keyDeserializer"),
            format(exchange, "valueDeserializer"),
            decoder.of(exchange.client(), true));
    return decoding.usesSchemas()
        ? decoder.ready().thenApply(_ -> decoding)
        : CompletableFuture.completedFuture(decoding);
  }

  private static DataFormat format(Exchange exchange, String parameter) {
    // The fields of a record with a schema exist only when it is decoded.
    boolean exportsFields =
        exchange.query("as").orElse("").equals("csv") && exchange.query("columns").isPresent();
    DataFormat fallback =
        exchange.queryFlag("decode", exportsFields) ? DataFormat.AUTO : DataFormat.STRING;
    try {
      return exchange.query(parameter).map(DataFormat::named).orElse(fallback);
    } catch (InputException unknown) {
      throw HttpFailure.badRequest(parameter + ": " + unknown.getMessage());
    }
  }

  /** Returns whether keys or values may be decoded with a schema. */
  public boolean usesSchemas() {
    return keys.usesSchemas() || values.usesSchemas();
  }

  /** Wraps a record for filtering and writing. */
  public DecodedRecord show(Record record) {
    return new DecodedRecord(record, this);
  }

  DecodedRecord.Data decode(@Nullable ByteBuffer bytes, Record record, boolean isKey) {
    DataFormat chosen = isKey ? keys : values;
    DataDecoder.Decoded decoded = decoder.decode(bytes, record.headers(), isKey, chosen);
    String text = decoded.text();
    return new DecodedRecord.Data(
        text == null ? bytes : ByteBuffer.wrap(Utils.utf8(text)),
        decoded.format(),
        decoded.schema(),
        text == null && decoded.schemaError() != null ? decoded.schemaError() : decoded.error());
  }
}
