package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.networknt.schema.SchemaRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the references of a JSON Schema within the schema itself, the schemas that it was
 * registered with, and the meta-schemas. Remote schemas are never downloaded. Not thread-safe.
 */
public final class SchemaResources {

  /** The base URI of documents without an {@code $id}. */
  private static final String BASE = "registry://schemas/";

  /** A longer {@code $id} is ignored, because every relative one below it would copy it. */
  private static final int URI_MAX = 500;

  /** Keywords whose value is an object of subschemas. */
  private static final Set<String> SCHEMA_MAPS =
      Set.of(
          "properties",
          "patternProperties",
          "definitions",
          "$defs",
          "dependentSchemas",
          "dependencies");

  /** Keywords whose value is a subschema or an array of subschemas. */
  public static final Set<String> SCHEMAS =
      Set.of(
          "items",
          "additionalItems",
          "prefixItems",
          "contains",
          "additionalProperties",
          "propertyNames",
          "not",
          "if",
          "then",
          "else",
          "allOf",
          "anyOf",
          "oneOf",
          "unevaluatedItems",
          "unevaluatedProperties");

  private static final Pattern META_SCHEMA =
      Pattern.compile(
          "https?://json-schema\\.org/((?:draft-0[467]/|draft/(?:2019-09|2020-12)/)?(?:schema|meta/[a-z-]+))");

  /** Holds at most the meta-schemas in the validator's jar. */
  private static final Map<String, JsonNode> META_SCHEMAS = new ConcurrentHashMap<>();

  /** A document, or a subschema with its own {@code $id}: the base of the references within it. */
  static final class Resource {
    final Draft draft;

    /** By name. The name of a {@code $recursiveAnchor} is empty. */
    final Map<String, Subschema> dynamicAnchors = new HashMap<>();

    private final Map<String, Subschema> anchors = new HashMap<>();
    private final String uri;
    private final JsonNode root;
    private final Resource document;

    private Resource(String uri, JsonNode root, Draft draft, @Nullable Resource enclosing) {
      this.uri = uri;
      this.root = root;
      this.draft = Draft.declaredBy(root).orElse(draft);
      this.document = enclosing == null ? this : enclosing.document;
    }
  }

  /** A schema and its resource. Compared by identity: equal text can have different meanings. */
  static final class Subschema {
    final JsonNode json;
    final Resource resource;

    private Subschema(JsonNode json, Resource resource) {
      this.json = json;
      this.resource = resource;
    }
  }

  private final IdentityHashMap<JsonNode, Subschema> subschemas = new IdentityHashMap<>();
  private final Map<String, Resource> byUri = new HashMap<>();
  private final Map<String, Resource> byReferenceName = new HashMap<>();
  private final List<Subschema> withReference = new ArrayList<>();
  private final Subschema root;

  /**
   * @param referenced the registered schemas that {@code schema} may refer to, by reference name
   */
  public SchemaResources(JsonNode schema, Map<String, JsonNode> referenced) {
    root = addDocument(BASE + "-", schema, Draft.UNDECLARED);
    Draft inherited =
        root.resource.draft.ignoresSiblingsOfRef() ? Draft.UNDECLARED : root.resource.draft;
    referenced.forEach((name, document) ->
        byReferenceName.put(name, addDocument(absolute(BASE, name), document, inherited).resource));
  }

  /** Returns a {@code $ref} of the main schema that cannot be resolved, if it has one. */
  public Optional<String> unresolvedReference() {
    return List.copyOf(withReference).stream()
        .filter(each -> each.resource.document.equals(root.resource))
        .filter(each -> resolve(each.json.get("$ref").asText(), each.resource).isEmpty())
        .map(each -> each.json.get("$ref").asText())
        .findFirst();
  }

  /** Returns the target of the {@code $ref} of a subschema of one of the documents. */
  public Optional<JsonNode> target(JsonNode subschema) {
    return resolve(
            subschema.path("$ref").asText(), subschemas.getOrDefault(subschema, root).resource)
        .map(each -> each.json);
  }

  Subschema root() {
    return root;
  }

  /** Returns a schema that is nested in {@code enclosing}, which may start a new resource. */
  Subschema subschema(JsonNode json, Resource enclosing) {
    Subschema known = subschemas.get(json);
    if (known != null) {
      return known;
    }
    boolean isIgnored =
        json.has("$ref") && Draft.declaredBy(json).orElse(enclosing.draft).ignoresSiblingsOfRef();
    String id = isIgnored ? "" : json.path(enclosing.draft == Draft.V4 ? "id" : "$id").asText();
    if (id.isEmpty()
        && enclosing.draft == Draft.UNDECLARED
        && json.path("id").asText().startsWith("#")) {
      id = json.path("id").asText(); // An anchor in the style of draft 4.
    }
    String uri = absolute(enclosing.uri, address(id));
    boolean isResource = !uri.equals(enclosing.uri) && uri.length() <= URI_MAX;
    return index(
        json,
        isResource ? new Resource(uri, json, enclosing.draft, enclosing) : enclosing,
        fragment(id));
  }

  private Subschema addDocument(String location, JsonNode json, Draft draft) {
    String id = json.path("$id").asText(json.path("id").asText());
    String uri = absolute(location, address(id));
    Resource resource = new Resource(uri.length() > URI_MAX ? BASE + "-" : uri, json, draft, null);
    Subschema document = index(json, resource, fragment(id));
    byUri.putIfAbsent(location, resource);
    return document;
  }

  private Subschema index(JsonNode json, Resource resource, String idFragment) {
    Subschema schema = new Subschema(json, resource);
    if (!json.isObject()) {
      return schema;
    }
    subschemas.put(json, schema);
    byUri.putIfAbsent(resource.uri, resource);
    String dynamicAnchor = json.path("$dynamicAnchor").asText();
    for (String anchor : List.of(idFragment, json.path("$anchor").asText(), dynamicAnchor)) {
      resource.anchors.putIfAbsent(anchor, schema);
    }
    if (!dynamicAnchor.isEmpty() || json.path("$recursiveAnchor").asBoolean()) {
      resource.dynamicAnchors.putIfAbsent(dynamicAnchor, schema);
    }
    if (json.path("$ref").isTextual()) {
      withReference.add(schema);
    }
    json.forEachEntry((keyword, value) -> {
      if (SCHEMA_MAPS.contains(keyword) || (SCHEMAS.contains(keyword) && value.isArray())) {
        value.forEach(each -> subschema(each, resource));
      } else if (SCHEMAS.contains(keyword)) {
        subschema(value, resource);
      }
    });
    return schema;
  }

  /** Returns the target of a reference that appears in the resource {@code from}. */
  Optional<Subschema> resolve(String reference, Resource from) {
    String fragment = fragment(reference);
    if (!address(reference).isEmpty()) {
      return resource(address(reference), from).flatMap(each -> find(each, fragment));
    }
    // Generators for the older drafts give every subschema an ID but point from the document root.
    return find(from, fragment)
        .or(() ->
            from.draft.ignoresSiblingsOfRef() ? find(from.document, fragment) : Optional.empty());
  }

  private Optional<Subschema> find(Resource resource, String fragment) {
    if (!fragment.isEmpty() && !fragment.startsWith("/")) {
      return Optional.ofNullable(resource.anchors.get(fragment));
    }
    JsonNode found = resource.root.at(fragment);
    return found.isObject() || found.isBoolean()
        ? Optional.of(subschema(found, resource))
        : Optional.empty();
  }

  private Optional<Resource> resource(String address, Resource from) {
    String uri = absolute(from.uri, address);
    return Optional.ofNullable(byUri.get(uri))
        .or(() -> Optional.ofNullable(byReferenceName.get(address)))
        .or(() -> metaSchema(uri))
        .or(() ->
            byReferenceName.entrySet().stream()
                .filter(
                    each -> ("/" + uri).endsWith("/" + each.getKey().replaceFirst("^[./]*/", "")))
                .max(Comparator.comparingInt(each -> each.getKey().length()))
                .map(Map.Entry::getValue));
  }

  private Optional<Resource> metaSchema(String uri) {
    Matcher path = META_SCHEMA.matcher(uri);
    if (!path.matches()) {
      return Optional.empty();
    }
    String name = path.group(1).equals("schema") ? "draft-07/schema" : path.group(1);
    return Optional.ofNullable(META_SCHEMAS.computeIfAbsent(name, SchemaResources::load))
        .map(json -> addDocument(uri, json, Draft.UNDECLARED).resource);
  }

  private static @Nullable JsonNode load(String name) {
    try (InputStream in = SchemaRegistry.class.getResourceAsStream("/" + name)) {
      return in == null ? null : new JsonMapper().readTree(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String address(String reference) {
    int hash = reference.indexOf('#');
    return hash < 0 ? reference : reference.substring(0, hash);
  }

  /** Returns the decoded part of a reference after the {@code #}; empty if it has none. */
  static String fragment(String reference) {
    int hash = reference.indexOf('#');
    String encoded = hash < 0 ? "" : reference.substring(hash + 1);
    try {
      return URLDecoder.decode(encoded.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      return encoded; // A property name with a literal percent sign.
    }
  }

  private static String absolute(String base, String address) {
    try {
      return address.isEmpty() ? base : URI.create(base).resolve(address).toString();
    } catch (IllegalArgumentException _) {
      return address;
    }
  }
}
