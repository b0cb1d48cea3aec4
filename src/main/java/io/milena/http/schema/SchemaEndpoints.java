package io.milena.http.schema;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Answers;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.schema.Administration;
import io.milena.schema.Decision;
import io.milena.schema.Registration;
import io.milena.schema.Registration.Sent;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaVersion;
import io.milena.schema.Subjects;
import io.milena.schema.type.ParsedSchema;
import io.milena.wire.schema.SchemaStore;
import io.milena.wire.schema.SubjectRights;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Confluent's Schema Registry API. A subject needs the rights of the topic that it is named after.
 */
public final class SchemaEndpoints {

  private static final int LISTED_MAX = 1_000;

  private final Supplier<SchemaStore> store;
  private final Bodies bodies;

  public SchemaEndpoints(Supplier<SchemaStore> store, Bodies bodies) {
    this.store = store;
    this.bodies = bodies;
  }

  public List<Endpoint> endpoints() {
    Stream<Endpoint> own =
        Stream.of(
            new Endpoint("GET", "/subjects", this::subjects),
            new Endpoint("POST", "/subjects/{subject}", this::find),
            new Endpoint("DELETE", "/subjects/{subject}", this::deleteSubject),
            new Endpoint("GET", "/subjects/{subject}/metadata", this::withMetadata),
            new Endpoint("GET", "/subjects/{subject}/versions", this::versions),
            new Endpoint("POST", "/subjects/{subject}/versions", this::register),
            new Endpoint("GET", "/subjects/{subject}/versions/{version}", this::version),
            new Endpoint("DELETE", "/subjects/{subject}/versions/{version}", this::deleteVersion),
            new Endpoint("GET", "/subjects/{subject}/versions/{version}/schema", this::versionText),
            new Endpoint(
                "GET", "/subjects/{subject}/versions/{version}/referencedby", this::referencedBy),
            new Endpoint("GET", "/schemas", this::schemas),
            new Endpoint("GET", "/schemas/types", _ -> SchemaJson.json(ParsedSchema.TYPES)),
            new Endpoint("GET", "/schemas/ids/{id}", this::schema),
            new Endpoint("GET", "/schemas/ids/{id}/schema", this::schemaText),
            new Endpoint("GET", "/schemas/ids/{id}/subjects", this::subjectsOfSchema),
            new Endpoint("GET", "/schemas/ids/{id}/versions", this::versionsOfSchema),
            new Endpoint("GET", "/schemas/guids/{guid}", this::schemaOfGuid),
            new Endpoint("GET", "/schemas/guids/{guid}/ids", this::idsOfGuid),
            new Endpoint("POST", "/compatibility/subjects/{subject}/versions", this::test),
            new Endpoint(
                "POST", "/compatibility/subjects/{subject}/versions/{version}", this::testOne),
            new Endpoint("GET", "/contexts", this::contexts),
            // New serializers ask before anything else; there are none.
            new Endpoint(
                "GET",
                "/associations/resources/{namespace}/{resource}",
                _ -> SchemaJson.json(List.of())));
    return Stream.concat(own, new SettingEndpoints(store, bodies).endpoints().stream())
        .map(SchemaEndpoints::refusing)
        .toList();
  }

  /** The endpoint, with the registry's refusals as answers. */
  private static Endpoint refusing(Endpoint endpoint) {
    return new Endpoint(
        endpoint.method(),
        endpoint.pattern(),
        exchange -> {
          try {
            return endpoint
                .handler()
                .handle(exchange)
                .exceptionally(failure -> {
                  throw new CompletionException(answered(failure));
                });
          } catch (RegistryException refused) {
            throw answered(refused);
          }
        });
  }

  private static Exception answered(Throwable failure) {
    return switch (failure) {
      case CompletionException wrapper when wrapper.getCause() != null ->
          answered(wrapper.getCause());
      case RegistryException refused ->
          new HttpFailure(refused.status(), refused.code(), String.valueOf(refused.getMessage()));
      case Exception other -> other;
      default -> new CompletionException(failure);
    };
  }

  /** The schema as the client wants it written. */
  private static String formatted(Exchange exchange, Registry registry, SchemaContent content) {
    return exchange
        .query("format")
        .filter(format -> !format.isEmpty())
        .map(format -> new Registration(registry).formatted(content, format))
        .orElse(content.text());
  }

  private CompletionStage<HttpResponse> read(Function<Registry, ?> question) {
    return store.get().read(question).thenApply(SchemaJson::response);
  }

  /** Another format has the schema parsed. */
  private <T> CompletionStage<T> ask(Exchange exchange, Function<Registry, T> question) {
    return exchange.query("format").isPresent()
        ? store.get().work(question)
        : store.get().read(question);
  }

  private <T> CompletionStage<HttpResponse> change(
      Function<Registry, Decision<T>> decide, Function<T, ?> answer) {
    return store.get().change(decide).thenApply(done -> SchemaJson.response(answer.apply(done)));
  }

  // ---- subjects

  private CompletionStage<HttpResponse> subjects(Exchange exchange) {
    String prefix = SchemaRequest.prefix(exchange);
    return read(registry ->
        SchemaRequest.page(
            exchange,
            registry.subjects().keySet().stream()
                .filter(each -> each.startsWith(prefix))
                .filter(each -> isWanted(exchange, registry, each))
                .filter(each -> SubjectRights.isVisible(exchange.client(), each)),
            Integer.MAX_VALUE));
  }

  private static boolean isWanted(Exchange exchange, Registry registry, String subject) {
    boolean isLive = registry.latest(subject).isPresent();
    return SchemaRequest.flag(exchange, "deletedOnly")
        ? !isLive
        : isLive || SchemaRequest.flag(exchange, "deleted");
  }

  private CompletionStage<HttpResponse> versions(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DESCRIBE);
    return read(registry ->
        SchemaRequest.page(
            exchange,
            registry.existing(subject, SchemaRequest.withDeleted(exchange)).stream()
                .filter(each -> each.isDeleted() || !SchemaRequest.flag(exchange, "deletedOnly"))
                .map(SchemaVersion::version),
            Integer.MAX_VALUE));
  }

  private CompletionStage<HttpResponse> version(Exchange exchange) {
    return version(
        exchange,
        (registry, version) ->
            SchemaJson.response(
                new SchemaJson(exchange)
                    .version(version, formatted(exchange, registry, version.content()))));
  }

  /** The newest version whose metadata has every {@code key} with the {@code value} beside it. */
  private CompletionStage<HttpResponse> withMetadata(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DESCRIBE);
    List<String> keys = exchange.queryAll("key");
    List<String> values = exchange.queryAll("value");
    if (keys.size() != values.size()) {
      throw HttpFailure.badRequest("each key in the query needs a value");
    }
    return ask(
        exchange,
        registry -> {
          SchemaVersion version =
              registry.withProperties(subject, keys, values, SchemaRequest.withDeleted(exchange));
          return SchemaJson.response(
              new SchemaJson(exchange)
                  .version(version, formatted(exchange, registry, version.content())));
        });
  }

  private CompletionStage<HttpResponse> versionText(Exchange exchange) {
    return version(
        exchange,
        (registry, version) -> SchemaJson.text(formatted(exchange, registry, version.content())));
  }

  private CompletionStage<HttpResponse> referencedBy(Exchange exchange) {
    return version(
        exchange, (registry, version) -> SchemaJson.response(registry.referringTo(version)));
  }

  private CompletionStage<HttpResponse> version(
      Exchange exchange, BiFunction<Registry, SchemaVersion, HttpResponse> answer) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DESCRIBE);
    return ask(
        exchange,
        registry ->
            answer.apply(
                registry,
                registry.version(
                    subject, exchange.path("version"), SchemaRequest.withDeleted(exchange))));
  }

  private CompletionStage<HttpResponse> register(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.WRITE);
    return bodies
        .object(exchange)
        .thenApply(Sent::of)
        .thenCompose(sent -> store.get().register(exchange.client(), subject, sent))
        .thenApply(version -> SchemaJson.response(new SchemaJson(exchange).registered(version)));
  }

  private CompletionStage<HttpResponse> find(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DESCRIBE);
    return bodies
        .object(exchange)
        .thenApply(Sent::of)
        .thenCompose(sent ->
            store
                .get()
                .work(registry ->
                    new Registration(registry)
                        .find(subject, sent, SchemaRequest.flag(exchange, "deleted"))))
        .thenApply(version -> SchemaJson.response(new SchemaJson(exchange).version(version)));
  }

  private CompletionStage<HttpResponse> deleteSubject(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DELETE);
    boolean forGood = SchemaRequest.flag(exchange, "permanent");
    return change(
        registry -> new Administration(registry).deleteSubject(subject, forGood),
        Function.identity());
  }

  private CompletionStage<HttpResponse> deleteVersion(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DELETE);
    String version = exchange.path("version");
    boolean forGood = SchemaRequest.flag(exchange, "permanent");
    return change(
        registry -> new Administration(registry).deleteVersion(subject, version, forGood),
        Function.identity());
  }

  // ---- schemas

  private CompletionStage<HttpResponse> schemas(Exchange exchange) {
    String prefix = SchemaRequest.prefix(exchange);
    boolean latestOnly = SchemaRequest.flag(exchange, "latestOnly");
    SchemaJson json = new SchemaJson(exchange);
    return read(registry ->
        SchemaRequest.page(
                exchange,
                registry.subjects().keySet().stream()
                    .filter(each -> each.startsWith(prefix))
                    .filter(each -> SubjectRights.isVisible(exchange.client(), each))
                    .map(each -> registry.versions(each, SchemaRequest.withDeleted(exchange)))
                    .flatMap(
                        each -> each.stream().skip(latestOnly ? Math.max(0, each.size() - 1) : 0)),
                LISTED_MAX)
            .stream()
            .map(json::version)
            .toList());
  }

  /** A schema of the context that the query's subject is in. */
  private static Registry.Known known(Exchange exchange, Registry registry) {
    return visible(
        exchange, registry, SchemaRequest.contextOfIds(exchange), exchange.pathInt("id"));
  }

  private static Registry.Known visible(
      Exchange exchange, Registry registry, String context, int id) {
    return SubjectRights.visible(exchange.client(), registry.schema(context, id), id);
  }

  /** The ids of the schema that the path's GUID belongs to, by context. */
  private static SortedMap<String, Integer> idsOfGuid(Exchange exchange, Registry registry) {
    SortedMap<String, Integer> ids;
    try {
      ids = registry.ids(UUID.fromString(exchange.path("guid")));
    } catch (IllegalArgumentException _) {
      ids = Collections.emptySortedMap();
    }
    if (ids.isEmpty()) {
      throw new RegistryException(
          RegistryException.SCHEMA_NOT_FOUND,
          "Schema %s not found".formatted(exchange.path("guid")));
    }
    return ids;
  }

  private CompletionStage<HttpResponse> schemaOfGuid(Exchange exchange) {
    return ask(
        exchange,
        registry -> {
          Map.Entry<String, Integer> first =
              idsOfGuid(exchange, registry).entrySet().iterator().next();
          SchemaContent content =
              visible(exchange, registry, first.getKey(), first.getValue()).content();
          return SchemaJson.response(
              new SchemaJson(exchange).schema(content, formatted(exchange, registry, content)));
        });
  }

  private CompletionStage<HttpResponse> idsOfGuid(Exchange exchange) {
    return read(registry -> {
      ArrayNode answer = Answers.JSON.createArrayNode();
      idsOfGuid(exchange, registry)
          .forEach((context, id) -> {
            var _ = visible(exchange, registry, context, id);
            answer.addObject().put("context", context).put("id", id);
          });
      return answer;
    });
  }

  private CompletionStage<HttpResponse> schema(Exchange exchange) {
    return ask(
        exchange,
        registry -> {
          SchemaContent content = known(exchange, registry).content();
          ObjectNode answer =
              new SchemaJson(exchange).schema(content, formatted(exchange, registry, content));
          if (SchemaRequest.flag(exchange, "fetchMaxId")) {
            answer.put("maxId", registry.highestId(SchemaRequest.contextOfIds(exchange)));
          }
          return SchemaJson.response(answer);
        });
  }

  private CompletionStage<HttpResponse> schemaText(Exchange exchange) {
    return ask(
        exchange,
        registry ->
            SchemaJson.text(formatted(exchange, registry, known(exchange, registry).content())));
  }

  private CompletionStage<HttpResponse> subjectsOfSchema(Exchange exchange) {
    return read(
        registry -> places(exchange, registry).map(SchemaVersion::subject).distinct().toList());
  }

  private CompletionStage<HttpResponse> versionsOfSchema(Exchange exchange) {
    return read(registry -> {
      ArrayNode answer = Answers.JSON.createArrayNode();
      places(exchange, registry)
          .forEach(each ->
              answer.addObject().put("subject", each.subject()).put("version", each.version()));
      return answer;
    });
  }

  private static Stream<SchemaVersion> places(Exchange exchange, Registry registry) {
    return known(exchange, registry).places().stream()
        .filter(each -> SubjectRights.isVisible(exchange.client(), each.subject()))
        .map(each -> registry.version(each.subject(), Integer.toString(each.version()), true))
        .filter(each -> !each.isDeleted() || SchemaRequest.flag(exchange, "deleted"))
        .sorted(
            Comparator.comparing(SchemaVersion::subject).thenComparingInt(SchemaVersion::version));
  }

  private CompletionStage<HttpResponse> contexts(Exchange exchange) {
    return read(registry ->
        Stream.concat(
                Stream.of(Subjects.DEFAULT_CONTEXT),
                registry.subjects().keySet().stream()
                    .filter(each -> SubjectRights.isVisible(exchange.client(), each))
                    .map(Subjects::context))
            .distinct()
            .sorted()
            .toList());
  }

  // ---- compatibility

  private CompletionStage<HttpResponse> test(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DESCRIBE);
    return test(
        exchange, (registry, sent) -> new Registration(registry).incompatibilities(subject, sent));
  }

  private CompletionStage<HttpResponse> testOne(Exchange exchange) {
    String subject = SchemaRequest.subject(exchange, AclOperation.DESCRIBE);
    String version = exchange.path("version");
    return test(
        exchange,
        (registry, sent) -> {
          if (version.equals("latest") && registry.latest(subject).isEmpty()) {
            return List.of();
          }
          return new Registration(registry)
              .incompatibilities(registry.version(subject, version, false), sent);
        });
  }

  private CompletionStage<HttpResponse> test(
      Exchange exchange, BiFunction<Registry, Sent, List<String>> reasons) {
    return bodies
        .object(exchange)
        .thenApply(Sent::of)
        .thenCompose(sent -> store.get().work(registry -> reasons.apply(registry, sent)))
        .thenApply(found -> {
          ObjectNode answer = Answers.object().put("is_compatible", found.isEmpty());
          if (SchemaRequest.flag(exchange, "verbose")) {
            answer.set("messages", Answers.JSON.valueToTree(found));
          }
          return SchemaJson.response(answer);
        });
  }
}
