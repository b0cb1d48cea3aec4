package io.milena.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What an id stands for: the same content has the same id throughout a context.
 *
 * @param type such as AVRO
 * @param metadata as it was sent; null for none
 * @param ruleSet as it was sent, for clients to execute; null for none
 */
public record SchemaContent(
    String type,
    String text,
    List<SchemaReference> references,
    @Nullable JsonNode metadata,
    @Nullable JsonNode ruleSet) {

  /** The type of schemas that do not say which they are. */
  public static final String AVRO = "AVRO";

  public SchemaContent {
    references = List.copyOf(references);
  }

  /** Characters of its text, references, metadata and rules. */
  public int length() {
    return text.length()
        + references.toString().length()
        + Objects.toString(metadata, "").length()
        + Objects.toString(ruleSet, "").length();
  }

  boolean refersTo(SchemaVersion version) {
    return references.stream()
        .anyMatch(each ->
            each.version() == version.version() && each.subject().equals(version.subject()));
  }

  boolean hasSameText(SchemaContent other) {
    return type.equals(other.type) && text.equals(other.text);
  }

  /** With the references of a schema that a subject has: names without a context are of its own. */
  SchemaContent of(String subject) {
    String context = Subjects.context(subject);
    return context.equals(Subjects.DEFAULT_CONTEXT) || references.isEmpty()
        ? this
        : new SchemaContent(
            type,
            text,
            references.stream()
                .map(each ->
                    new SchemaReference(
                        each.name(), Subjects.within(context, each.subject()), each.version()))
                .toList(),
            metadata,
            ruleSet);
  }
}
