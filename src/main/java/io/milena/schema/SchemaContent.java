package io.milena.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The content that a schema ID identifies. Equal content has the same ID throughout a context.
 *
 * @param type the schema type, such as AVRO
 * @param metadata the metadata as submitted, or null
 * @param ruleSet the rules as submitted, which clients execute, or null
 */
public record SchemaContent(
    String type,
    String text,
    List<SchemaReference> references,
    @Nullable JsonNode metadata,
    @Nullable JsonNode ruleSet) {

  /** The default schema type. */
  public static final String AVRO = "AVRO";

  public SchemaContent {
    references = List.copyOf(references);
  }

  /** Returns the total length of the text, references, metadata and rules, in characters. */
  public int length() {
    return text.length()
        + references.toString().length()
        + Objects.toString(metadata, "").length()
        + Objects.toString(ruleSet, "").length();
  }

  boolean hasSameText(SchemaContent other) {
    return type.equals(other.type) && text.equals(other.text);
  }

  /**
   * Returns a copy in which references without a context are qualified with the subject's context.
   */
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
