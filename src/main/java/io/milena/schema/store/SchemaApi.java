package io.milena.schema.store;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.network.peer.PrivateClient;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.Schemas;
import io.milena.schema.type.ReferencedSchema;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Handles SCHEMA, which gives {@code bin/milena produce} and {@code consume} access to the registry
 * through the listener and credentials that they already use. The {@link SchemaRequest} and {@link
 * SchemaResponse} are encoded as JSON.
 */
public final class SchemaApi extends SingleVersionApi {

  private static final short VERSION = 0;
  private static final int REQUEST_BYTES_MAX = 4 << 20;

  private final Supplier<SchemaStore> store;

  /**
   * A request for the schema with a GUID or, if the GUID is null, for the schema selected for a
   * topic.
   *
   * @param candidate a schema whose registration under the selected subject is only checked. It is
   *     not part of the choice, because a node of release 0.1.0 would register it
   */
  public record SchemaRequest(
      String topic, SchemaChoice choice, @Nullable UUID guid, @Nullable SchemaContent candidate) {}

  /**
   * A schema with all the schemas that it references.
   *
   * @param version the subject version, or -1 if the schema was requested by GUID
   * @param errorMessage the error message, or null on success
   * @param errorCode the code of a {@link RegistryException}, or 0 for success and other errors
   */
  public record SchemaResponse(
      int id,
      int version,
      String type,
      String text,
      List<ReferencedSchema> referred,
      @Nullable String errorMessage,
      int errorCode) {}

  /** Holds the mapper, so that it is created on first use rather than at startup. */
  private static final class Json {
    static final JsonMapper MAPPER =
        JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .defaultPropertyInclusion(
                JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, null))
            .build();

    private Json() {}
  }

  SchemaApi(Supplier<SchemaStore> store) {
    super(PrivateApiKeys.SCHEMA, "SCHEMA", VERSION, AccessLevel.USER);
    this.store = store;
  }

  /** Sends a request to a node using {@link PrivateClient#call}. */
  public static SchemaResponse call(
      PrivateClient client, InetSocketAddress node, SchemaRequest request, int timeoutMs)
      throws IOException {
    ByteBuffer body = ByteBuffer.wrap(Json.MAPPER.writeValueAsBytes(request));
    return Json.MAPPER.readValue(
        Utils.toArray(client.call(node, PrivateApiKeys.SCHEMA, VERSION, body, timeoutMs)),
        SchemaResponse.class);
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    if (body.remaining() > REQUEST_BYTES_MAX) {
      throw new MalformedFrameException(
          "the SCHEMA request exceeds the limit of " + REQUEST_BYTES_MAX + " bytes");
    }
    byte[] request = Utils.toArray(body);
    return CompletableFuture.completedFuture((Caller) context)
        .thenComposeAsync(caller -> respond(caller, request))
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
                    : 0))
        .thenApply(response ->
            PrivateResponse.of(Utils.utf8(Json.MAPPER.valueToTree(response).toString())));
  }

  private CompletionStage<SchemaResponse> respond(Caller caller, byte[] json) {
    SchemaRequest request;
    try {
      request = Json.MAPPER.readValue(json, SchemaRequest.class);
    } catch (IOException wrong) {
      return CompletableFuture.failedFuture(wrong);
    }
    SchemaContent candidate = request.candidate();
    if (candidate != null) {
      return request
          .choice()
          .check(store.get(), caller, request.topic(), candidate)
          .thenApply(found -> respond(-1, -1, found.content()));
    }
    UUID guid = request.guid();
    return guid == null
        ? request
            .choice()
            .resolve(store.get(), caller, request.topic())
            .thenApply(found -> respond(found.id(), found.version(), found.content()))
        : store
            .get()
            .read(registry ->
                new SubjectPermissions(caller, registry).visible(registry.schema(guid), guid))
            .thenApply(found -> respond(found.id(), -1, found.content()));
  }

  private SchemaResponse respond(int id, int version, SchemaContent content) {
    return new SchemaResponse(
        id,
        version,
        content.type(),
        content.text(),
        new Schemas(store.get().known()).referred(content),
        null,
        0);
  }
}
