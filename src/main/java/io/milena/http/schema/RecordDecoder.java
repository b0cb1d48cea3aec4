package io.milena.http.schema;

import io.milena.http.Client;
import io.milena.schema.Registry;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaStore;
import io.milena.schema.store.SubjectPermissions;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Decodes keys and values to JSON using the schemas that they reference. It only reads the registry
 * and never creates {@code _schemas}. This class is thread-safe.
 */
public final class RecordDecoder {

  private final Supplier<SchemaStore> store;

  /**
   * A decoded key or value.
   *
   * @param id the schema ID
   * @param type AVRO, PROTOBUF or JSON
   * @param json one valid JSON value on one line, with integers at full precision
   */
  public record Decoded(int id, String type, String json) {}

  /** Creates a decoder that obtains the store on first use. */
  public RecordDecoder(Supplier<SchemaStore> store) {
    this.store = store;
  }

  /**
   * Returns a stage that completes when this node has loaded the currently registered schemas;
   * later ones are loaded automatically. The stage never fails: if the schemas cannot be read
   * within seconds, records are left undecoded.
   */
  public CompletionStage<Void> ready() {
    return store.get().current().handleAsync((_, _) -> null);
  }

  /**
   * Decodes a key or value without I/O, in time and space bounded by the size of the data and its
   * schema.
   *
   * @param bytes the data from position to limit, which are not modified
   * @param headers the record's headers, which may identify the schema
   * @param isReadable whether to produce {@linkplain Codec#readable readable} JSON instead of the
   *     REST Proxy's encoding
   * @return empty if the data references no schema, the schema is unknown or not visible to the
   *     client, or the data does not match it
   */
  public Optional<Decoded> decode(
      Client client,
      @Nullable ByteBuffer bytes,
      Header[] headers,
      boolean isKey,
      boolean isReadable) {
    try {
      return Optional.ofNullable(bytes)
          .flatMap(present -> Envelope.of(present, headers, isKey))
          .flatMap(envelope -> decode(client, envelope, isReadable));
    } catch (InvalidPayloadException _) {
      return Optional.empty();
    }
  }

  private Optional<Decoded> decode(Client client, Envelope envelope, boolean isReadable) {
    Registry registry = store.get().known();
    return registry
        .schema(envelope)
        .filter(known -> new SubjectPermissions(client, registry).isVisible(known))
        .map(known -> {
          Codec codec = store.get().codecs().of(registry, known.content());
          String json = envelope.open(isReadable ? codec.readable() : codec).json();
          return new Decoded(known.id(), known.content().type(), json);
        });
  }
}
