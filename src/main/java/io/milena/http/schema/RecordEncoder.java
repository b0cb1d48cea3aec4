package io.milena.http.schema;

import io.milena.common.Clock;
import io.milena.common.notation.NewRecord;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaVersion;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.EditedCopy;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaChoice;
import io.milena.schema.store.SchemaStore;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Serializes JSON keys and values with their schemas, on the registry's threads. This class is
 * thread-safe.
 */
public final class RecordEncoder {

  /** The REST Proxy's error code for JSON that does not match its schema. */
  private static final int NOT_CONVERTED = 42203;

  /** The REST Proxy's error code for an invalid schema. */
  private static final int INVALID_SCHEMA = 42205;

  /** The maximum growth of one request's records. Default values can expand {@code {}} greatly. */
  private static final int GROWTH_BYTES_MAX = 4 << 20;

  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private final HttpNode node;

  public RecordEncoder(HttpNode node) {
    this.node = node;
  }

  /**
   * Looks up or registers the schemas sequentially, then runs {@code work} to serialize records.
   *
   * @param choices all schemas that {@code work} will use
   */
  public <T> CompletionStage<T> with(
      Client client, String topic, Collection<SchemaChoice> choices, Function<Session, T> work) {
    Session session = new Session(node.schemas().get(), node.clock());
    CompletionStage<?> resolved = CompletableFuture.completedFuture(null);
    for (SchemaChoice each : new LinkedHashSet<>(choices)) {
      resolved =
          resolved
              .thenCompose(_ -> each.resolve(session.store, client, topic))
              .handle((version, failure) ->
                  failure == null
                      ? session.found.put(each, version)
                      : session.failures.put(each, failure(failure)));
    }
    return resolved
        .thenCompose(_ -> session.store.work(client, _ -> work.apply(session)))
        .exceptionally(failure -> {
          throw failure(failure);
        });
  }

  private static HttpFailure failure(Throwable thrown) {
    Throwable failure = Errors.maybeUnwrapException(thrown);
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case HttpFailure known -> known;
      case RegistryException rejected ->
          new HttpFailure(
              rejected.status(),
              rejected.code() == RegistryException.INVALID_SCHEMA
                  ? INVALID_SCHEMA
                  : rejected.code(),
              message);
      case ApiException kafka -> HttpFailure.of(Errors.forException(kafka), message);
      default -> throw new CompletionException(failure);
    };
  }

  /**
   * The meaning of the JSON of a key or value.
   *
   * @param isReadable whether it is {@linkplain Codec#readable readable} JSON
   * @param original the key or value of which it is an {@link EditedCopy}, or null
   */
  public record Input(boolean isReadable, @Nullable ByteBuffer original) {
    /** The JSON encoding that the format's specification defines. */
    public static final Input STANDARD = new Input(false, null);
  }

  /** The schemas and resource budget of one request. Its methods throw {@link HttpFailure}. */
  public static final class Session {
    private final SchemaStore store;
    private final Clock clock;
    private final Map<SchemaChoice, SchemaVersion> found = new HashMap<>();
    private final Map<SchemaChoice, HttpFailure> failures = new HashMap<>();
    private long growthBytes;
    private long spentNanos;

    private Session(SchemaStore store, Clock clock) {
      this.store = store;
      this.clock = clock;
    }

    /** Returns the schema version that a choice resolved to. */
    public SchemaVersion version(SchemaChoice choice) {
      SchemaVersion version = found.get(choice);
      if (version == null) {
        throw Objects.requireNonNull(failures.get(choice));
      }
      return version;
    }

    /** Serializes a record. A key or value that is null or has no schema is left unchanged. */
    public NewRecord encode(
        NewRecord json, @Nullable SchemaChoice key, @Nullable SchemaChoice value) {
      return encode(json, key, Input.STANDARD, value, Input.STANDARD);
    }

    /** Encodes a record whose key or value may be {@linkplain Codec#readable readable} JSON. */
    public NewRecord encode(
        NewRecord json,
        @Nullable SchemaChoice key,
        Input keyInput,
        @Nullable SchemaChoice value,
        Input valueInput) {
      return new NewRecord(
          json.partition(),
          json.timestampMs(),
          encode(json.key(), key, keyInput, json.headers()),
          encode(json.value(), value, valueInput, json.headers()),
          json.headers());
    }

    private @Nullable ByteBuffer encode(
        @Nullable ByteBuffer json,
        @Nullable SchemaChoice choice,
        Input input,
        List<Header> headers) {
      if (json == null || choice == null) {
        return json;
      }
      if (growthBytes > GROWTH_BYTES_MAX || spentNanos > NANOS_MAX) {
        throw new HttpFailure(
            413,
            413,
            "serializing these records with their schema takes too much memory or time: send fewer"
                + " per request");
      }
      SchemaVersion schema = version(choice);
      long beginNanos = clock.monotonicNanos();
      try {
        Codec codec = store.codecs().of(store.known(), schema.content());
        byte[] bytes =
            encode(json, schema, codec, choice.isKey(), input, headers.toArray(Header[]::new));
        growthBytes += bytes.length - json.remaining();
        return ByteBuffer.wrap(bytes);
      } catch (InvalidPayloadException wrong) {
        throw new HttpFailure(
            422,
            NOT_CONVERTED,
            "the %s does not match schema %d: %s"
                .formatted(choice.isKey() ? "key" : "value", schema.id(), wrong.getMessage()));
      } finally {
        spentNanos += clock.monotonicNanos() - beginNanos;
      }
    }

    private byte[] encode(
        ByteBuffer json,
        SchemaVersion schema,
        Codec codec,
        boolean isKey,
        Input input,
        Header[] headers) {
      ByteBuffer original = input.original();
      if (original == null) {
        if (Envelope.of(ByteBuffer.allocate(0), headers, isKey).isPresent()) {
          throw new InvalidPayloadException(
              "it would have two schema IDs: remove the header " + Envelope.header(isKey));
        }
        return Envelope.write(schema.id(), input.isReadable() ? codec.readable() : codec, json);
      }
      Envelope envelope =
          Envelope.of(original, headers, isKey)
              .filter(each ->
                  store
                      .known()
                      .schema(each)
                      .filter(known -> known.content().equals(schema.content()))
                      .isPresent())
              .orElseThrow(() ->
                  new InvalidPayloadException(
                      "the original does not refer to schema " + schema.id()));
      return EditedCopy.encode(original, envelope, codec, json);
    }
  }
}
