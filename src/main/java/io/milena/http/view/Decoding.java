package io.milena.http.view;

import io.milena.common.notation.DataFormat;
import io.milena.common.notation.InputException;
import io.milena.http.Client;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.schema.RecordDecoder;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The deserializers that one reader has chosen for keys and values. This class is thread-safe. */
public record Decoding(DataFormat keys, DataFormat values, BySchema bySchema) {

  /** Leaves keys and values as they are in the log. */
  public static final Decoding NONE =
      new Decoding(DataFormat.STRING, DataFormat.STRING, (_, _, _) -> Optional.empty());

  /** Decodes by the schemas that the reader may see. */
  @FunctionalInterface
  public interface BySchema {
    /** Returns empty if the data names no such schema, or does not match it. */
    Optional<RecordDecoder.Decoded> decode(ByteBuffer bytes, Header[] headers, boolean isKey);
  }

  /**
   * Reads the parameters {@code keyDeserializer} and {@code valueDeserializer}. Their default is
   * {@code auto} with {@code decode=true}, and {@code string} otherwise.
   *
   * @throws HttpFailure with status 400 for an unknown deserializer
   */
  public static CompletionStage<Decoding> of(Exchange exchange, RecordDecoder decoder) {
    Client client = exchange.client();
    Decoding decoding =
        new Decoding(
            format(exchange, "keyDeserializer"),
            format(exchange, "valueDeserializer"),
            (bytes, headers, isKey) -> decoder.decode(client, bytes, headers, isKey, true));
    return decoding.keys.usesSchemas() || decoding.values.usesSchemas()
        ? decoder.ready().thenApply(_ -> decoding)
        : CompletableFuture.completedFuture(decoding);
  }

  private static DataFormat format(Exchange exchange, String parameter) {
    DataFormat fallback = exchange.queryFlag("decode", false) ? DataFormat.AUTO : DataFormat.STRING;
    try {
      return exchange.query(parameter).map(DataFormat::named).orElse(fallback);
    } catch (InputException unknown) {
      throw HttpFailure.badRequest(parameter + ": " + unknown.getMessage());
    }
  }

  /** Wraps a record for filtering and writing. */
  public DecodedRecord show(Record record) {
    return new DecodedRecord(record, this);
  }

  DecodedRecord.Data decode(@Nullable ByteBuffer bytes, Record record, boolean isKey) {
    DataFormat chosen = isKey ? keys : values;
    if (bytes == null || chosen == DataFormat.STRING) {
      return new DecodedRecord.Data(bytes, null, null, null);
    }
    RecordDecoder.Decoded decoded =
        chosen.usesSchemas() ? bySchema.decode(bytes, record.headers(), isKey).orElse(null) : null;
    if (decoded != null) {
      DecodedRecord.Schema schema = new DecodedRecord.Schema(decoded.id(), decoded.type());
      return new DecodedRecord.Data(utf8(decoded.json()), DataFormat.SCHEMA, schema, null);
    }
    DataFormat format = chosen == DataFormat.AUTO ? DataFormat.guess(bytes) : chosen;
    try {
      ByteBuffer view = format == null ? bytes : utf8(format.deserialize(bytes));
      return new DecodedRecord.Data(view, format, null, null);
    } catch (InputException mismatch) {
      return new DecodedRecord.Data(bytes, null, null, mismatch.getMessage());
    }
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(Utils.utf8(text));
  }
}
