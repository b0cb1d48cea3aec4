package io.milena.http.rest;

import com.fasterxml.jackson.core.JsonParser;
import io.milena.common.notation.InputException;
import io.milena.common.notation.StrictJson;
import io.milena.metadata.config.SubjectStrategy;
import io.milena.schema.SchemaContent;
import io.milena.schema.store.SchemaChoice;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The fields of a REST Proxy request that select the key schema or the value schema. */
final class SchemaFields {

  private final boolean isKey;
  private @Nullable String text;
  private @Nullable String subject;
  private @Nullable Integer id;
  private @Nullable Integer version;
  private @Nullable SubjectStrategy strategy;

  SchemaFields(boolean isKey) {
    this.isKey = isKey;
  }

  /**
   * Stores the parser's current value.
   *
   * @param field the field's name in REST v3
   * @throws InputException if the field is unknown or the value is invalid
   */
  void take(String field, JsonParser json) throws IOException {
    switch (field) {
      case "schema" -> text = text(field, json);
      case "subject" -> subject = text(field, json);
      case "schema_id" -> id = number(field, json);
      case "schema_version" -> version = number(field, json);
      case "subject_name_strategy" -> strategy = strategy(text(field, json));
      default -> throw StrictJson.unknown(field);
    }
  }

  private static @Nullable String text(String field, JsonParser json) throws IOException {
    return switch (json.currentToken()) {
      case VALUE_NULL -> null;
      case VALUE_STRING -> json.getText();
      default -> throw new InputException(field + " must be a string");
    };
  }

  private static @Nullable Integer number(String field, JsonParser json) throws IOException {
    Integer number = RecordsBody.partition(json, field);
    if (number != null && number < 0) {
      throw new InputException(field + " is negative");
    }
    return number;
  }

  private static @Nullable SubjectStrategy strategy(@Nullable String name) {
    try {
      return name == null ? null : SubjectStrategy.valueOf(name);
    } catch (IllegalArgumentException _) {
      throw new InputException(
          "subject_name_strategy must be one of " + List.of(SubjectStrategy.values()));
    }
  }

  boolean isEmpty() {
    return text == null && subject == null && id == null && version == null && strategy == null;
  }

  /**
   * Returns the selected schema. An ID takes precedence over schema text, and text over a version.
   * The default is the latest version.
   *
   * @param type the registry's schema type, or null if the request specifies none
   */
  SchemaChoice choice(@Nullable String type) {
    SchemaContent content = null;
    if (text != null && id == null) {
      if (type == null) {
        throw new InputException("a schema needs its type: AVRO, JSONSCHEMA or PROTOBUF");
      }
      content = new SchemaContent(type, text, List.of(), null, null);
    }
    return new SchemaChoice(
        isKey,
        subject,
        strategy == null ? SubjectStrategy.TOPIC_NAME : strategy,
        content,
        id == null ? -1 : id,
        version == null ? -1 : version,
        null);
  }
}
