package io.milena.schema.store;

import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.Schemas;
import io.milena.schema.type.ReferencedSchema;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles SCHEMA, which gives {@code bin/milena produce} and {@code consume} access to the registry
 * through the listener and credentials that they already use.
 */
public final class SchemaApi extends RpcHandler<SchemaApi.SchemaRequest, SchemaApi.SchemaResponse> {

  public static final Rpc<SchemaRequest, SchemaResponse> RPC =
      Rpc.of(
          PrivateApiKeys.SCHEMA,
          "SCHEMA",
          AccessLevel.USER,
          SchemaRequest.class,
          SchemaResponse.class);

  private final Supplier<SchemaStore> store;

  /**
   * A request for the schema with a GUID or, if the GUID is null, for the schema selected for a
   * topic.
   *
   * @param candidate a schema whose registration under the selected subject is only checked
   */
  public record SchemaRequest(
      String topic, SchemaChoice choice, @Nullable UUID guid, @Nullable SchemaContent candidate) {}

  /**
   * A schema with all the schemas that it references.
   *
   * @param version the subject version, or -1 if the schema was requested by GUID
   * @param errorMessage the error message, or null on success
   * @param errorCode the code of a {@link RegistryException}, or 0 for success and other errors
   * @param references the direct references; absent in the responses of older nodes
   */
  public record SchemaResponse(
      int id,
      int version,
      String type,
      String text,
      List<ReferencedSchema> referred,
      @Nullable String errorMessage,
      int errorCode,
      @Nullable List<SchemaReference> references)
      implements RegistryResponse {}

  SchemaApi(Supplier<SchemaStore> store) {
    super(RPC);
    this.store = store;
  }

  @Override
  protected boolean hasLargeRequests() {
    return true;
  }

  @Override
  protected CompletionStage<SchemaResponse> respond(
      ConnectionContext context, SchemaRequest request) {
    return CompletableFuture.completedFuture((Caller) context)
        .thenCompose(caller -> find(caller, request))
        .exceptionally(failure ->
            new SchemaResponse(
                -1,
                -1,
                "",
                "",
                List.of(),
                String.valueOf(Errors.maybeUnwrapException(failure).getMessage()),
                Errors.maybeUnwrapException(failure) instanceof RegistryException rejected
                    ? rejected.code()
                    : 0,
                null));
  }

  private CompletionStage<SchemaResponse> find(Caller caller, SchemaRequest request) {
    SchemaContent candidate = request.candidate();
    if (candidate != null) {
      return request
          .choice()
          .check(store.get(), caller, request.topic(), candidate)
          .thenApply(found -> response(found.id(), found.version(), found.content()));
    }
    UUID guid = request.guid();
    return guid == null
        ? request
            .choice()
            .resolve(store.get(), caller, request.topic())
            .thenApply(found -> response(found.id(), found.version(), found.content()))
        : store
            .get()
            .read(registry ->
                new SubjectPermissions(caller, registry).visible(registry.schema(guid), guid))
            .thenApply(found -> response(found.id(), -1, found.content()));
  }

  private SchemaResponse response(int id, int version, SchemaContent content) {
    return new SchemaResponse(
        id,
        version,
        content.type(),
        content.text(),
        new Schemas(store.get().known()).referred(content),
        null,
        0,
        content.references());
  }
}
