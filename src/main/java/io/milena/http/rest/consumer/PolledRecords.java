package io.milena.http.rest.consumer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.milena.common.budget.RecordLimits;
import io.milena.common.notation.DataFormat;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.rest.EmbeddedFormat;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.view.RecordsBody;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts the records of one response to a REST v2 consumer. A record that cannot be converted
 * ends the response, or fails the request if it is the first record.
 */
final class PolledRecords implements ConsumerPoll.Converter<byte[]> {

  /** A separate limit, because the text of records can be far larger than {@code max_bytes}. */
  private static final int DECODED_BYTES_MAX = Math.min(8 << 20, RecordLimits.TEXT_BYTES_MAX);

  private final EmbeddedFormat format;
  private final RecordDecoder decoder;
  private final Client client;
  private final RecordsBody body;
  private long textBytes;

  PolledRecords(EmbeddedFormat format, RecordDecoder decoder, Client client, RecordsBody body) {
    this.body = body;
    this.format = format;
    this.decoder = decoder;
    this.client = client;
  }

  /** Returns a stage that completes when records can be converted. */
  CompletionStage<Void> ready() {
    return format.schemaType() == null ? CompletableFuture.completedFuture(null) : decoder.ready();
  }

  @Override
  public boolean usesSchemas() {
    return format.schemaType() != null;
  }

  @Override
  public byte[] element(TopicPartition partition, Record record) {
    if (textBytes > (usesSchemas() ? DECODED_BYTES_MAX : RecordLimits.TEXT_BYTES_MAX)) {
      throw new HttpFailure(503, 503, "the response is full: poll again");
    }
    ObjectNode element = Responses.object().put("topic", partition.topic());
    for (String part : List.of("key", "value")) {
      JsonNode shown = toJson(record, part.equals("key"));
      if (shown == null) {
        throw unreadable(part, partition, record.offset());
      }
      element.set(part, shown);
    }
    byte[] text =
        Responses.bytes(
            element.put("partition", partition.partition()).put("offset", record.offset()));
    textBytes += text.length;
    body.hold(text.length);
    return text;
  }

  private @Nullable JsonNode toJson(Record record, boolean isKey) {
    ByteBuffer bytes = isKey ? record.key() : record.value();
    if (bytes == null || format.schemaType() == null) {
      return format.encode(Utils.toNullableArray(bytes));
    }
    Optional<String> json =
        Optional.ofNullable(
            decoder
                .of(client, false)
                .decode(bytes, record.headers(), isKey, DataFormat.SCHEMA)
                .text());

    return json.map(text -> new POJONode(new RawValue(text))).orElse(null);
  }

  private HttpFailure unreadable(String part, TopicPartition partition, long offset) {
    return new HttpFailure(
        500,
        50002,
        ("the %s of the record at offset %d of %s is not %s: read it with a consumer of format"
                + " binary, or skip it: POST {\"offsets\": [{\"topic\": \"%s\", \"partition\": %d,"
                + " \"offset\": %d}]} to this consumer's /positions")
            .formatted(
                part,
                offset,
                partition,
                format.schemaType() == null ? "JSON" : "encoded with a known schema",
                partition.topic(),
                partition.partition(),
                offset + 1));
  }
}
