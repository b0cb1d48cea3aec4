package io.milena.network.rpc;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a record as a JSON object. A primitive or {@code @Nullable} component can be added
 * without a new version, because unknown fields are ignored.
 *
 * @param errors the fields in which a response reports an error, or null for a request
 */
record JsonCodec<T>(Class<T> type, @Nullable ErrorFields errors) implements BodyCodec<T> {

  /**
   * The names of the fields with a Kafka error code and its message.
   *
   * @param implied the error of a response that has a message but no code
   */
  record ErrorFields(String code, String message, Errors implied) {}

  /** Holds the mapper, so that it is created on first use rather than at startup. */
  private static final class Json {
    static final JsonMapper MAPPER =
        JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .defaultPropertyInclusion(
                JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, null))
            .addMixIn(Uuid.class, UuidAsText.class)
            .build();

    private Json() {}
  }

  /** Supplies Jackson's annotations for the methods of {@link Uuid} that have these signatures. */
  abstract static class UuidAsText {
    @JsonCreator
    static Uuid fromString(String text) {
      return Uuid.fromString(text);
    }

    @JsonValue
    @Override
    public abstract String toString();
  }

  @Override
  public byte[] encode(T body) {
    try {
      return Json.MAPPER.writeValueAsBytes(body);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  @Override
  public Optional<byte[]> encodeError(ApiError error) {
    return Optional.ofNullable(errors)
        .map(fields ->
            Json.MAPPER
                .createObjectNode()
                .put(fields.code(), error.error().code())
                .put(fields.message(), error.messageWithFallback()))
        .map(json -> Utils.utf8(json.toString()));
  }

  @Override
  public T decode(ByteBuffer body) throws IOException {
    if (errors == null) {
      T request = Json.MAPPER.readValue(Utils.toArray(body), type);
      requireComplete(request, "the body");
      return request;
    }
    JsonNode json = Json.MAPPER.readTree(Utils.toArray(body));
    if (!json.isObject()) {
      throw new IOException("the body is not a JSON object");
    }
    Errors error = Errors.forCode(json.path(errors.code()).shortValue());
    String message = json.path(errors.message()).textValue();
    if (error != Errors.NONE || message != null) {
      throw (error == Errors.NONE ? errors.implied() : error).exception(message);
    }
    return Json.MAPPER.treeToValue(json, type);
  }

  /** Rejects null wherever the records do not declare it, so that handlers need not check. */
  private static void requireComplete(@Nullable Object value, String name) throws IOException {
    switch (value) {
      case null -> throw new IOException(name + " is missing");
      case Collection<?> items -> {
        for (Object item : items) {
          requireComplete(item, "an element of " + name);
        }
      }
      case Record record -> {
        for (RecordShape.Component component : RecordShape.of(record.getClass()).components()) {
          Object field = component.of(record);
          if (field != null || !component.isNullable()) {
            requireComplete(field, component.declared().getName());
          }
        }
      }
      default -> {}
    }
  }
}
