package io.milena.schema.payload;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.Clock;
import io.milena.common.notation.Utf8;
import io.milena.schema.data.DataType;
import io.milena.schema.mapping.ReadableJson;
import io.milena.schema.type.ExactJson;
import io.milena.schema.type.JsonValidator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The codec for a JSON Schema. Payloads are converted to JSON without being validated against the
 * schema.
 *
 * @param type locates the logical types for readable JSON
 */
record JsonCodec(
    JsonNode schema, JsonValidator validator, Clock clock, DataType type, boolean isReadable)
    implements Codec {

  /** The validation timeout. Nested alternatives take exponential time. */
  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** Reading the clock takes longer than most keywords. */
  private static final int POLLS_PER_READING = 64;

  /** The strings that Avro and Protobuf use for numbers that JSON cannot represent. */
  static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  static String text(ByteBuffer utf8) {
    String text = Utf8.decode(utf8);
    if (text == null) {
      throw new InvalidPayloadException("a string is not valid UTF-8");
    }
    return text;
  }

  @Override
  public String name() {
    return schema.path("title").asText();
  }

  @Override
  public String toJson(byte[] payload) {
    String json = text(ByteBuffer.wrap(payload));
    var _ = JsonPayload.read(json, ExactJson::skipData);
    // In JSON, line breaks occur only between tokens. Unlike replace, indexOf is vectorized.
    boolean hasBreaks = json.indexOf('\n') >= 0 || json.indexOf('\r') >= 0;
    String line = (hasBreaks ? json.replace('\n', ' ').replace('\r', ' ') : json).strip();
    return isReadable ? ReadableJson.show(line, type) : line;
  }

  @Override
  public byte[] fromJson(String json) {
    String stored = isReadable ? ReadableJson.parse(json, type) : json;
    check(stored);
    return stored.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public Codec readable() {
    return new JsonCodec(schema, validator, clock, type, true);
  }

  @Override
  public void validate(byte[] payload) {
    check(text(ByteBuffer.wrap(payload)));
  }

  private void check(String json) {
    // A reader might take the value of a repeated field that was not validated.
    JsonNode value = JsonPayload.read(json, ExactJson::uniqueTree);
    long begin = clock.monotonicNanos();
    long[] polls = {0};
    Optional<String> fault =
        validator.fault(
            value,
            () ->
                ++polls[0] % POLLS_PER_READING == 0 && clock.monotonicNanos() - begin > NANOS_MAX);
    if (fault.isPresent()) {
      throw new InvalidPayloadException(fault.get());
    }
  }
}
