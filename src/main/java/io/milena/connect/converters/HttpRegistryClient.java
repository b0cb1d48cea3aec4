package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ReferencedSchema;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * The registry operations that a converter needs. They use the REST API, because the registry may
 * be another vendor's. Each throws {@link DataException} if the registry does not know or accept
 * the schema, and {@link RegistryUnavailableError} for other failures.
 */
final class HttpRegistryClient {

  private static final int REFERENCES_MAX = 1_000;

  private final RegistryConnection connection;
  private final String type;
  private final boolean isNormalized;

  HttpRegistryClient(ConverterSettings settings, String type) {
    this.connection = new RegistryConnection(settings, ClusterRegistry.current());
    this.type = type;
    this.isNormalized = settings.is(ConverterSettings.NORMALIZE);
  }

  /** Checks that the registry is reachable and accepts the credentials. */
  void ping() {
    var _ = connection.send("/schemas/types", null);
  }

  /** Parses a schema that has no references. Its ID is -1 unless it is registered. */
  LoadedSchema parse(int id, String text) {
    return resolve(id, body(text));
  }

  boolean has(String subject, String text) {
    return connection.send(path(subject) + "?normalize=" + isNormalized, body(text)).has("id");
  }

  int register(String subject, String text) {
    return require(
            connection.send(path(subject) + "/versions?normalize=" + isNormalized, body(text)),
            "Cannot register the schema under subject " + subject)
        .path("id")
        .asInt();
  }

  int lookUp(String subject, String text) {
    return require(
            connection.send(path(subject) + "?normalize=" + isNormalized, body(text)),
            "auto.register.schemas is false, and subject %s lacks the record's schema (register it, or set use.latest.version = true)"
                .formatted(subject))
        .path("id")
        .asInt();
  }

  /** Checks that {@link #register} would succeed, without registering anything. */
  void checkCompatibility(String subject, String text) {
    if (has(subject, text)) {
      return;
    }
    JsonNode response =
        connection.send("/compatibility" + path(subject) + "/versions?verbose=true", body(text));
    if (response.path("error_code").asInt() / 100 != 404
        && !require(response, "The schema is invalid").path("is_compatible").asBoolean()) {
      throw new DataException(
          "The schema is incompatible with an earlier schema for subject %s: %s"
              .formatted(
                  subject,
                  response
                      .path("messages")
                      .valueStream()
                      .map(JsonNode::asText)
                      .collect(Collectors.joining("; "))));
    }
  }

  LoadedSchema latest(String subject) {
    JsonNode found = version(subject, "latest");
    return resolve(found.path("id").asInt(), found);
  }

  /** Returns the latest schema, or null if the subject has none of the converter's type. */
  @Nullable LoadedSchema latestIfPresent(String subject) {
    JsonNode found = connection.send(path(subject) + "/versions/latest", null);
    return found.path("schemaType").asText().equals(type)
        ? resolve(found.path("id").asInt(), found)
        : null;
  }

  /** Like {@link #latest}, for a schema that records will be written with. */
  LoadedSchema latestForWriting(String subject) {
    JsonNode found = version(subject, "latest");
    return writable(found.path("id").asInt(), found);
  }

  /** Returns the schema with an ID, which records will be written with. */
  LoadedSchema forWriting(int id) {
    return writable(id, byId(id));
  }

  private JsonNode byId(int id) {
    return get("/schemas/ids/" + id, "schema " + id);
  }

  /** Rejects a schema with rules that a writer must execute, such as field encryption. */
  private LoadedSchema writable(int id, JsonNode found) {
    LoadedSchema schema = resolve(id, found);
    if (!found.at("/ruleSet/domainRules").isEmpty()
        || !found.at("/ruleSet/encodingRules").isEmpty()) {
      throw new RegistryUnavailableError(
          "Schema %d has a rule set, which Milena's converters do not execute: remove the rules, or install a converter that does"
              .formatted(id));
    }
    return schema;
  }

  LoadedSchema of(Envelope envelope) {
    if (envelope.guid() == null && envelope.id() < 0) {
      // A registry may reject such a path in a way that looks like an outage.
      throw new DataException("The record has the invalid schema ID " + envelope.id());
    }
    return envelope.guid() == null
        ? resolve(envelope.id(), byId(envelope.id()))
        : resolve(-1, get("/schemas/guids/" + envelope.guid(), "schema " + envelope.guid()));
  }

  /** Returns the version that a schema has in a subject, or null if it has none. */
  @Nullable Integer versionOf(int id, String subject) {
    return id < 0
        ? null
        : connection
            .send("/schemas/ids/" + id + "/versions", null)
            .valueStream()
            .filter(each -> each.path("subject").asText().equals(subject))
            .map(each -> each.path("version").asInt())
            .findFirst()
            .orElse(null);
  }

  private JsonNode version(String subject, String version) {
    return get(
        path(subject) + "/versions/" + version + (version.equals("latest") ? "" : "?deleted=true"),
        "version %s of subject %s".formatted(version, subject));
  }

  private JsonNode get(String path, String description) {
    return require(connection.send(path, null), "Cannot fetch " + description);
  }

  private LoadedSchema resolve(int id, JsonNode found) {
    String actual = found.path("schemaType").asText("AVRO");
    if (!actual.equals(type)) {
      throw new DataException(
          "Schema %d has type %s, but the converter is for %s: use %s"
              .formatted(id, actual, type, RegistryConverter.nameFor(actual)));
    }
    List<ReferencedSchema> referred = new ArrayList<>();
    addReferences(found, referred, new HashSet<>());
    try {
      return LoadedSchema.parse(id, type, found.path("schema").asText(), referred);
    } catch (InvalidPayloadException unusable) {
      throw new DataException("The record cannot be converted: " + unusable.getMessage());
    }
  }

  /** Adds referenced schemas depth first, so that each follows those that it depends on. */
  private void addReferences(JsonNode schema, List<ReferencedSchema> referred, Set<String> names) {
    for (JsonNode reference : schema.path("references")) {
      String name = reference.path("name").asText();
      if (names.add(name)) {
        if (names.size() > REFERENCES_MAX) {
          throw new DataException("The schema has more than " + REFERENCES_MAX + " references");
        }
        JsonNode found =
            version(reference.path("subject").asText(), reference.path("version").asText());
        addReferences(found, referred, names);
        referred.add(new ReferencedSchema(name, found.path("schema").asText()));
      }
    }
  }

  private JsonNode body(String text) {
    return JsonNodeFactory.instance.objectNode().put("schemaType", type).put("schema", text);
  }

  private static String path(String subject) {
    return "/subjects/" + URLEncoder.encode(subject, UTF_8).replace("+", "%20");
  }

  private static JsonNode require(JsonNode response, String context) {
    if (response.has("error_code")) {
      String message = response.path("message").asText();
      // The registry's message about an incompatibility names the subject already.
      throw new DataException(
          response.path("error_code").asInt() == 409 ? message : context + ": " + message);
    }
    return response;
  }
}
