package io.milena.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Computes the GUID that identifies a schema in every registry: the MD5 hash of its content, in the
 * order that Confluent's clients use.
 */
public final class SchemaGuid {

  private static final byte PRESENT = 1;

  private final MessageDigest hash;

  private SchemaGuid() {
    try {
      hash = MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the GUID of a schema. */
  public static UUID of(SchemaContent content) {
    SchemaGuid guid = new SchemaGuid();
    guid.add(content.text());
    for (SchemaReference each : content.references()) {
      guid.add(each.name());
      guid.add(each.subject());
      guid.hash.update(ByteBuffer.allocate(Integer.BYTES).putInt(each.version()).flip());
    }
    JsonNode metadata = content.metadata();
    if (metadata != null) {
      guid.hash.update(PRESENT);
      guid.fields(metadata.path("tags"));
      guid.fields(metadata.path("properties"));
      guid.sorted(metadata.path("sensitive"));
    }
    JsonNode ruleSet = content.ruleSet();
    if (ruleSet != null) {
      guid.hash.update(PRESENT);
      for (String kind : List.of("migrationRules", "domainRules", "encodingRules")) {
        ruleSet.path(kind).forEach(guid::rule);
      }
    }
    ByteBuffer md5 = ByteBuffer.wrap(guid.hash.digest());
    return new UUID(md5.getLong(), md5.getLong());
  }

  private void add(String text) {
    hash.update(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Hashes the fields of an object in name order, each followed by its value or values. */
  private void fields(JsonNode object) {
    TreeMap<String, JsonNode> fields = new TreeMap<>();
    object.properties().forEach(each -> fields.put(each.getKey(), each.getValue()));
    fields.forEach((name, value) -> {
      add(name);
      if (value.isArray()) {
        sorted(value);
      } else {
        add(value.asText());
      }
    });
  }

  private void sorted(JsonNode texts) {
    TreeSet<String> sorted = new TreeSet<>();
    for (Iterator<JsonNode> each = texts.elements(); each.hasNext(); ) {
      sorted.add(each.next().asText());
    }
    sorted.forEach(this::add);
  }

  private void rule(JsonNode rule) {
    add(rule.path("name").asText());
    add(rule.path("doc").asText());
    add(rule.path("kind").asText("TRANSFORM"));
    add(rule.path("mode").asText("WRITEREAD"));
    add(rule.path("type").asText());
    sorted(rule.path("tags"));
    fields(rule.path("params"));
    add(rule.path("expr").asText());
    add(rule.path("onSuccess").asText());
    add(rule.path("onFailure").asText());
    if (rule.path("disabled").asBoolean()) {
      hash.update(PRESENT);
    }
  }
}
