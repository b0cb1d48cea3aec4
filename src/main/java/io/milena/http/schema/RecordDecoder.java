package io.milena.http.schema;

import io.milena.http.Client;
import io.milena.schema.Registry;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.wire.schema.SchemaStore;
import io.milena.wire.schema.SubjectRights;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Shows keys and values by the schemas that they name. It only reads: {@code _schemas} is not
 * created. Any thread.
 */
public final class RecordDecoder {

  private final Supplier<SchemaStore> store;

  /**
   * A key or value that was understood.
   *
   * @param id of its schema
   * @param type AVRO, PROTOBUF or JSON
   * @param json one valid value on one line, whose integers have all their digits
   */
  public record Decoded(int id, String type, String json) {}

  /**
   * @param store asked for at the first need
   */
  public RecordDecoder(Supplier<SchemaStore> store) {
    this.store = store;
  }

  /**
   * Completes once this node knows the schemas that are registered now; it learns of later ones by
   * itself. It never fails: where they cannot be read within seconds, records stay as they are.
   */
  public CompletionStage<Void> ready() {
    return store.get().current().handleAsync((_, _) -> null);
  }

  /**
   * Decodes from memory, in time and space bounded by the size of the bytes and of their schema.
   *
   * @param bytes from position to limit, which stay as they are
   * @param headers of the record, which may name the schema
   * @param isReadable whether the JSON is {@linkplain Codec#readable for people} or for the REST
   *     Proxy APIs
   * @return empty for what names no schema, or one that is unknown or hidden from the client, or
   *     cannot be read by it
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
        .filter(known -> new SubjectRights(client, registry).isVisible(known))
        .map(known -> {
          Codec codec = store.get().codecs().of(registry, known.content());
          String json = envelope.open(isReadable ? codec.readable() : codec).json();
          return new Decoded(known.id(), known.content().type(), json);
        });
  }
}
