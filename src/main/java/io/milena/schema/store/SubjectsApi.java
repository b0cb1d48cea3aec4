package io.milena.schema.store;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.schema.Administration;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaVersion;
import io.milena.schema.SubjectConfig;
import io.milena.schema.Subjects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles SUBJECTS for {@code bin/milena schemas}, with the permissions of the registry's HTTP API.
 */
public final class SubjectsApi extends RpcHandler<SubjectsApi.Request, SubjectsApi.Response> {
  public static final Rpc<Request, Response> RPC =
      Rpc.of(PrivateApiKeys.SUBJECTS, "SUBJECTS", AccessLevel.USER, Request.class, Response.class);

  private static final int PAGE_SIZE = 500;

  /** The operations, which determine the meaning of a request's subject and argument. */
  public enum Operation {
    /** Returns a page of the subjects that follow the given one in alphabetical order. */
    LIST,
    /** Returns the compatibility level, after setting it to the argument if there is one. */
    COMPATIBILITY,
    /** Soft-deletes the version whose number is the argument, or else the whole subject. */
    DELETE,
    /** Permanently deletes what has been soft-deleted. */
    DELETE_PERMANENTLY
  }

  /**
   * A request. For the compatibility level, an empty subject denotes the default of all subjects.
   */
  public record Request(Operation operation, String subject, @Nullable String argument) {}

  /** A subject, with the ID and the type of its latest schema. */
  public record Summary(
      String subject, List<Integer> versions, int id, String type, String compatibility) {}

  /**
   * A response, in which only the part that belongs to the operation is filled in.
   *
   * @param errorCode the code of a {@link RegistryException}, or 0 for success and other errors
   */
  public record Response(
      List<Summary> subjects,
      String compatibility,
      List<Integer> deleted,
      @Nullable String errorMessage,
      int errorCode)
      implements RegistryResponse {}

  private final Supplier<SchemaStore> store;

  SubjectsApi(Supplier<SchemaStore> store) {
    super(RPC);
    this.store = store;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return CompletableFuture.completedFuture((Caller) context)
        .thenComposeAsync(caller ->
            switch (request.operation()) {
              case LIST ->
                  store.get().work(caller, registry -> list(caller, registry, request.subject()));
              case COMPATIBILITY ->
                  compatibility(caller, Subjects.normal(request.subject()), request.argument());
              case DELETE, DELETE_PERMANENTLY -> delete(caller, request);
            })
        .exceptionally(failure -> {
          Throwable cause = Errors.maybeUnwrapException(failure);
          return new Response(
              List.of(),
              "",
              List.of(),
              String.valueOf(cause.getMessage()),
              cause instanceof RegistryException rejected ? rejected.code() : 0);
        });
  }

  private static Response list(Caller caller, Registry registry, String after) {
    SubjectPermissions permissions = new SubjectPermissions(caller, registry);
    List<Summary> page =
        registry.subjects().keySet().stream()
            .filter(subject -> subject.compareTo(after) > 0)
            .sorted()
            .filter(permissions::isVisible)
            .flatMap(subject -> registry.latest(subject).stream())
            .limit(PAGE_SIZE)
            .map(latest ->
                new Summary(
                    latest.subject(),
                    registry.versions(latest.subject(), false).stream()
                        .map(SchemaVersion::version)
                        .toList(),
                    latest.id(),
                    latest.content().type(),
                    level(SubjectConfig.of(registry, latest.subject()))))
            .toList();
    return new Response(page, "", List.of(), null, 0);
  }

  private static String level(SubjectConfig config) {
    return config.json().path("compatibilityLevel").asText();
  }

  private CompletionStage<Response> compatibility(
      Caller caller, String subject, @Nullable String level) {
    return store
        .get()
        .work(
            caller,
            registry -> {
              if (level != null || !subject.isEmpty()) {
                new SubjectPermissions(caller, registry)
                    .require(
                        level == null ? AclOperation.DESCRIBE : AclOperation.ALTER_CONFIGS,
                        subject,
                        null);
              }
              return SubjectConfig.of(registry, subject);
            })
        .thenCompose(current ->
            level == null
                ? CompletableFuture.completedFuture(current)
                : store
                    .get()
                    .set(
                        caller,
                        registry ->
                            new Administration(registry)
                                .configure(
                                    subject,
                                    SubjectConfig.fromRequest(
                                        JsonNodeFactory.instance
                                            .objectNode()
                                            .put("compatibility", level)))))
        .thenApply(config -> new Response(List.of(), level(config), List.of(), null, 0));
  }

  private CompletionStage<Response> delete(Caller caller, Request request) {
    String named = Subjects.normal(request.subject());
    String version = request.argument();
    boolean isPermanent = request.operation() == Operation.DELETE_PERMANENTLY;
    // If the change were retried, "latest" could be a different version.
    if (version != null && !version.matches("\\d+")) {
      throw new RegistryException(
          RegistryException.INVALID_VERSION, "The version must be a positive number");
    }
    return store
        .get()
        .work(
            caller,
            registry -> {
              SubjectPermissions permissions = new SubjectPermissions(caller, registry);
              permissions.require(AclOperation.DELETE, named, null);
              permissions.require(AclOperation.DELETE, registry.resolveAlias(named), null);
              return registry.resolveAlias(named);
            })
        .thenCompose(subject ->
            version == null
                ? store
                    .get()
                    .change(
                        caller,
                        registry ->
                            new Administration(registry).deleteSubject(subject, isPermanent))
                : store
                    .get()
                    .change(
                        caller,
                        registry ->
                            new Administration(registry)
                                .deleteVersion(subject, version, isPermanent))
                    .thenApply(number -> List.of(number)))
        .thenApply(versions -> new Response(List.of(), "", versions, null, 0));
  }
}
