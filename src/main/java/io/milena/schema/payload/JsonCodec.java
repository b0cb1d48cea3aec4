package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.Clock;
import io.milena.schema.type.ExactJson;
import io.milena.schema.type.JsonValidator;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Payloads of a JSON Schema. They are shown whether they are valid or not. */
record JsonCodec(String name, JsonValidator validator, Clock clock) implements Codec {

  /** Alternatives within alternatives take exponential time. */
  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** How Avro and Protobuf write numbers that JSON lacks. */
  static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  static JsonNode tree(String json) {
    try {
      return ExactJson.read(json);
    } catch (JsonProcessingException wrong) {
      throw new InvalidPayloadException("it cannot be read as JSON: " + wrong.getOriginalMessage());
    }
  }

  static String text(ByteBuffer utf8) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(utf8).toString();
    } catch (CharacterCodingException _) {
      throw new InvalidPayloadException("a text is not in UTF-8");
    }
  }

  @Override
  public String toJson(byte[] payload) {
    String json = text(ByteBuffer.wrap(payload));
    var _ = tree(json);
    // JSON has line breaks between its tokens only.
    return json.replace('\n', ' ').replace('\r', ' ').strip();
  }

  @Override
  public byte[] fromJson(String json) {
    check(json);
    return json.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void validate(byte[] payload) {
    check(text(ByteBuffer.wrap(payload)));
  }

  private void check(String json) {
    JsonNode value = tree(json);
    long begin = clock.monotonicNanos();
    Optional<String> fault =
        validator.fault(value, () -> clock.monotonicNanos() - begin > NANOS_MAX);
    if (fault.isPresent()) {
      throw new InvalidPayloadException(fault.get());
    }
  }
}
