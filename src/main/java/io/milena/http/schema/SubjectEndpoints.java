package io.milena.http.schema;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.AuditLog;
import io.milena.common.notation.Excerpts;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.schema.Administration;
import io.milena.schema.Registration;
import io.milena.schema.Registration.Submission;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaVersion;
import io.milena.schema.Subjects;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.Template;
import io.milena.schema.store.SchemaStore;
import io.milena.schema.store.SubjectPermissions;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/** The endpoints for a single subject, which may be specified by an alias. */
final class SubjectEndpoints {

  private static final String SUBJECT = "/subjects/{subject}";
  private static final String VERSION = SUBJECT + "/versions/{version}";

  private final Supplier<SchemaStore> store;
  private final Bodies bodies;

  SubjectEndpoints(Supplier<SchemaStore> store, Bodies bodies) {
    this.store = store;
    this.bodies = bodies;
  }

  List<Endpoint> endpoints() {
    return List.of(
        withSchema(SUBJECT, AclOperation.DESCRIBE, this::find),
        endpoint("DELETE", SUBJECT, AclOperation.DELETE, this::deleteSubject),
        endpoint("GET", SUBJECT + "/metadata", AclOperation.DESCRIBE, this::withMetadata),
        endpoint("GET", SUBJECT + "/versions", AclOperation.DESCRIBE, this::versions),
        withSchema(SUBJECT + "/versions", AclOperation.WRITE, this::register),
        referable(VERSION, this::version),
        endpoint("DELETE", VERSION, AclOperation.DELETE, this::deleteVersion),
        referable(VERSION + "/schema", this::versionText),
        endpoint("GET", VERSION + "/template", AclOperation.DESCRIBE, this::template),
        endpoint("GET", VERSION + "/referencedby", AclOperation.DESCRIBE, this::referencedBy),
        withSchema("/compatibility" + SUBJECT + "/versions", AclOperation.DESCRIBE, this::test),
        withSchema("/compatibility" + VERSION, AclOperation.DESCRIBE, this::test));
  }

  private Endpoint endpoint(
      String method,
      String path,
      AclOperation right,
      BiFunction<Exchange, String, CompletionStage<HttpResponse>> handler) {
    return new Endpoint(
        method,
        path,
        exchange ->
            store
                .get()
                .read(registry -> authorized(exchange, registry, right, null))
                .thenCompose(subject -> handler.apply(exchange, subject)));
  }

  /**
   * An endpoint for one version, which a client may also read through a schema that refers to it.
   */
  private Endpoint referable(
      String path, BiFunction<Exchange, String, CompletionStage<HttpResponse>> handler) {
    return new Endpoint(
        "GET",
        path,
        exchange ->
            store
                .get()
                .read(registry -> {
                  SubjectPermissions permissions =
                      new SubjectPermissions(exchange.client(), registry);
                  String subject = named(exchange);
                  String version = exchange.path("version");
                  return !permissions.isVisible(subject)
                          && version.matches("[0-9]{1,9}")
                          && permissions.isReferenced(subject, Integer.parseInt(version))
                      ? subject
                      : authorized(exchange, registry, AclOperation.DESCRIBE, null);
                })
                .thenCompose(subject -> handler.apply(exchange, subject)));
  }

  private interface SchemaHandler {
    CompletionStage<HttpResponse> handle(Exchange exchange, String subject, Submission sent);
  }

  /** An endpoint with a schema in its body. The permissions for a new subject depend on it. */
  private Endpoint withSchema(String path, AclOperation right, SchemaHandler handler) {
    return new Endpoint(
        "POST",
        path,
        exchange ->
            bodies
                .object(exchange)
                .thenCompose(body -> {
                  Submission sent = Submission.of(body, SchemaRequest.flag(exchange, "normalize"));
                  return store
                      .get()
                      .work(
                          exchange.client(),
                          registry -> authorized(exchange, registry, right, sent.content()))
                      .thenCompose(subject -> handler.handle(exchange, subject, sent));
                }));
  }

  private static String named(Exchange exchange) {
    return Subjects.within(SchemaRequest.context(exchange), exchange.path("subject"));
  }

  /** Returns the subject of the request. The permission is needed on an alias and on its target. */
  private static String authorized(
      Exchange exchange, Registry registry, AclOperation right, @Nullable SchemaContent sent) {
    SubjectPermissions permissions = new SubjectPermissions(exchange.client(), registry);
    String subject = registry.resolveAlias(named(exchange));
    permissions.require(right, named(exchange), sent);
    permissions.require(right, subject, sent);
    if (sent != null) {
      permissions.requireReferred(subject, sent);
    }
    return subject;
  }

  /** A subject of the same name in another context can have other permissions. */
  private static void requireNamesake(
      Exchange exchange, Registry registry, String subject, String namesake) {
    if (!namesake.equals(subject)) {
      new SubjectPermissions(exchange.client(), registry)
          .require(AclOperation.DESCRIBE, namesake, null);
    }
  }

  private static HttpResponse versionResponse(
      Exchange exchange, Registry registry, SchemaVersion version) {
    return SchemaJson.response(
        new SchemaJson(exchange)
            .version(version, SchemaRequest.formatted(exchange, registry, version.content())));
  }

  private CompletionStage<HttpResponse> versions(Exchange exchange, String subject) {
    boolean deletedOnly = SchemaRequest.flag(exchange, "deletedOnly");
    boolean asNegative = SchemaRequest.flag(exchange, "deletedAsNegative");
    return store
        .get()
        .read(registry ->
            SchemaJson.response(
                SchemaRequest.page(
                    exchange,
                    registry.existing(subject, SchemaRequest.withDeleted(exchange)).stream()
                        .filter(each -> each.isDeleted() || !deletedOnly)
                        .map(each ->
                            each.isDeleted() && asNegative ? -each.version() : each.version()))));
  }

  private CompletionStage<HttpResponse> version(Exchange exchange, String subject) {
    return ofVersion(
        exchange, subject, (registry, version) -> versionResponse(exchange, registry, version));
  }

  private CompletionStage<HttpResponse> versionText(Exchange exchange, String subject) {
    return ofVersion(
        exchange,
        subject,
        (registry, version) ->
            SchemaJson.text(SchemaRequest.formatted(exchange, registry, version.content())));
  }

  private CompletionStage<HttpResponse> template(Exchange exchange, String subject) {
    return store
        .get()
        .work(
            exchange.client(),
            registry -> {
              SchemaContent content =
                  registry.version(subject, exchange.path("version"), false).content();
              try {
                return Responses.json(
                    200,
                    Responses.object()
                        .put("template", Template.of(store.get().codecs().of(registry, content))));
              } catch (InvalidPayloadException unusable) {
                throw new RegistryException(
                    RegistryException.INVALID_SCHEMA,
                    "Cannot build a template: " + unusable.getMessage());
              }
            });
  }

  private CompletionStage<HttpResponse> referencedBy(Exchange exchange, String subject) {
    return ofVersion(
        exchange,
        subject,
        (registry, version) ->
            SchemaJson.response(
                SchemaRequest.page(
                    exchange,
                    registry.referringTo(version, SchemaRequest.withDeleted(exchange)).stream())));
  }

  private CompletionStage<HttpResponse> ofVersion(
      Exchange exchange,
      String subject,
      BiFunction<Registry, SchemaVersion, HttpResponse> responder) {
    String number = exchange.path("version");
    boolean withDeleted = SchemaRequest.withDeleted(exchange);
    return SchemaRequest.inAnyContext(
        store.get(),
        subject,
        each ->
            SchemaRequest.query(
                store.get(),
                exchange,
                registry -> {
                  requireNamesake(exchange, registry, subject, each);
                  return responder.apply(registry, registry.version(each, number, withDeleted));
                }));
  }

  /**
   * Returns the latest version whose metadata contains every {@code key} and {@code value} pair.
   */
  private CompletionStage<HttpResponse> withMetadata(Exchange exchange, String subject) {
    List<String> keys = exchange.queryAll("key");
    List<String> values = exchange.queryAll("value");
    if (keys.size() != values.size()) {
      throw HttpFailure.badRequest("each key in the query needs a value");
    }
    return SchemaRequest.query(
        store.get(),
        exchange,
        registry ->
            versionResponse(
                exchange,
                registry,
                registry.withProperties(
                    subject, keys, values, SchemaRequest.withDeleted(exchange))));
  }

  private CompletionStage<HttpResponse> register(
      Exchange exchange, String subject, Submission sent) {
    SchemaJson json = new SchemaJson(exchange);
    return store
        .get()
        .register(exchange.client(), subject, sent)
        .thenCompose(version ->
            SchemaRequest.query(
                store.get(),
                exchange,
                registry ->
                    json.registered(
                        version, SchemaRequest.formatted(exchange, registry, version.content()))))
        .thenApply(SchemaJson::response);
  }

  private CompletionStage<HttpResponse> find(Exchange exchange, String subject, Submission sent) {
    boolean withDeleted = SchemaRequest.withDeleted(exchange);
    return SchemaRequest.inAnyContext(
        store.get(),
        subject,
        each ->
            store
                .get()
                .work(
                    exchange.client(),
                    registry -> {
                      requireNamesake(exchange, registry, subject, each);
                      new SubjectPermissions(exchange.client(), registry)
                          .requireReferred(each, sent.content());
                      return versionResponse(
                          exchange,
                          registry,
                          new Registration(registry).find(each, sent, withDeleted));
                    }));
  }

  private CompletionStage<HttpResponse> deleteSubject(Exchange exchange, String subject) {
    boolean forGood = SchemaRequest.flag(exchange, "permanent");
    return store
        .get()
        .change(
            exchange.client(),
            registry -> new Administration(registry).deleteSubject(subject, forGood))
        .thenApply(versions -> deleted(exchange, subject, forGood, versions))
        .thenApply(SchemaJson::response);
  }

  private CompletionStage<HttpResponse> deleteVersion(Exchange exchange, String subject) {
    String version = exchange.path("version");
    boolean forGood = SchemaRequest.flag(exchange, "permanent");
    // Resolve the number first: if the change is retried, "latest" could be a different version.
    SchemaStore schemas = store.get();
    return schemas
        .current()
        .thenCompose(_ ->
            schemas.read(
                registry -> Integer.toString(registry.version(subject, version, true).version())))
        .thenCompose(number ->
            schemas.change(
                exchange.client(),
                registry -> new Administration(registry).deleteVersion(subject, number, forGood)))
        .thenApply(number -> deleted(exchange, subject, forGood, number))
        .thenApply(SchemaJson::response);
  }

  /** Logs the deletion of one or more versions, and returns them. */
  private static <T> T deleted(Exchange exchange, String subject, boolean isPermanent, T versions) {
    AuditLog.changed(
        exchange.client(),
        "%s schema versions of subject %s: %s"
            .formatted(
                isPermanent ? "permanently deleted" : "soft-deleted",
                Excerpts.quote(subject),
                Excerpts.of(String.valueOf(versions))));
    return versions;
  }

  private CompletionStage<HttpResponse> test(Exchange exchange, String subject, Submission sent) {
    boolean isVerbose = SchemaRequest.flag(exchange, "verbose");
    return store
        .get()
        .work(exchange.client(), registry -> reasons(exchange, registry, subject, sent))
        .exceptionally(failure -> {
          if (isVerbose
              && failure.getCause() instanceof RegistryException wrong
              && wrong.code() == RegistryException.INVALID_SCHEMA) {
            return List.of(String.valueOf(wrong.getMessage()));
          }
          throw new CompletionException(failure.getCause());
        })
        .thenApply(found -> {
          ObjectNode response = Responses.object().put("is_compatible", found.isEmpty());
          return SchemaJson.response(isVerbose ? response.putPOJO("messages", found) : response);
        });
  }

  private static List<String> reasons(
      Exchange exchange, Registry registry, String subject, Submission sent) {
    Registration registration = new Registration(registry);
    if (exchange.hasPath("version")) {
      String version = exchange.path("version");
      if (registry.latest(subject).isPresent()) {
        return registration.incompatibilities(registry.version(subject, version, false), sent);
      }
      if (!version.equals("latest") && !version.equals("-1")) {
        throw new RegistryException(
            RegistryException.VERSION_NOT_FOUND, "Version " + version + " not found.");
      }
    }
    return registration.incompatibilities(subject, sent);
  }
}
