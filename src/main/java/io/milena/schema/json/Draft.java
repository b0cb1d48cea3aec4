package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;
import java.util.stream.Stream;

/** A version of the JSON Schema specification. */
public enum Draft {
  V4("http", "draft-04"),
  V6("http", "draft-06"),
  V7("http", "draft-07"),
  V2019("https", "draft/2019-09"),
  V2020("https", "draft/2020-12"),

  /**
   * The schema declares no known draft. It follows draft 7, and the keywords that later drafts
   * added also apply, because ignoring them would drop restrictions that the author wrote.
   */
  UNDECLARED("http", "draft-07");

  private final String scheme;
  private final String path;

  Draft(String scheme, String path) {
    this.scheme = scheme;
    this.path = "json-schema.org/" + path + "/schema";
  }

  /** Returns the draft that the schema's {@code $schema} keyword declares. */
  public static Optional<Draft> declaredBy(JsonNode schema) {
    String address = schema.path("$schema").asText();
    return Stream.of(values()).filter(each -> address.contains(each.path)).findFirst();
  }

  /** Returns the URI of this draft's meta-schema. */
  public String metaSchema() {
    return scheme + "://" + path;
  }

  /** Checks whether the keywords that were introduced in {@code draft} apply. */
  boolean includes(Draft draft) {
    return compareTo(draft) >= 0;
  }

  /** Before draft 2019-09, the other keywords of a schema with {@code $ref} are ignored. */
  boolean ignoresSiblingsOfRef() {
    return this != V2019 && this != V2020;
  }
}
