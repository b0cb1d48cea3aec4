package io.milena.http.schema;

import io.milena.http.Client;
import io.milena.schema.Registry;
import io.milena.schema.client.DataDecoder;
import io.milena.schema.payload.Codec;
import io.milena.schema.store.SchemaStore;
import io.milena.schema.store.SubjectPermissions;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Provides this node's schemas for decoding keys and values. It only reads the registry and never
 * creates {@code _schemas}. This class is thread-safe.
 */
public final class RecordDecoder {

  private final Supplier<SchemaStore> store;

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
   * Returns a decoder with the schemas that a client may see. It does no I/O, and takes time and
   * space bounded by the size of the data and its schema.
   *
   * @param isReadable whether to produce {@linkplain Codec#readable readable} JSON instead of the
   *     REST Proxy's encoding
   */
  public DataDecoder of(Client client, boolean isReadable) {
    return new DataDecoder(envelope -> {
      Registry registry = store.get().known();
      return registry
          .schema(envelope)
          .filter(known -> new SubjectPermissions(client, registry).isVisible(known))
          .map(known -> {
            Codec codec = store.get().codecs().of(registry, known.content());
            return new DataDecoder.Schema(
                known.id(), known.content().type(), isReadable ? codec.readable() : codec);
          });
    });
  }
}
