package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.milena.schema.data.InvalidValue;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.SqlType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** The format DELIMITED: one line of CSV, quoted as in RFC 4180. An empty field is null. */
record DelimitedCodec(List<Column> columns, char delimiter) implements FieldsCodec {

  private static final char QUOTE = '"';

  static DelimitedCodec of(List<Column> columns, String delimiter) {
    if (!columns.stream().allMatch(column -> column.type().components().isEmpty())) {
      throw new InvalidPayloadException("the format DELIMITED cannot hold arrays, maps or structs");
    }
    String character = Map.of("SPACE", " ", "TAB", "\t").getOrDefault(delimiter, delimiter);
    if (character.length() != 1 || character.charAt(0) == QUOTE) {
      throw new InvalidPayloadException("a delimiter must be one character, SPACE or TAB");
    }
    return new DelimitedCodec(columns, character.charAt(0));
  }

  @Override
  public List<?> decode(byte[] data, Header[] headers) {
    List<@Nullable String> fields = split(withoutLineEnd(PrimitiveCodec.text(data)));
    if (fields.size() != columns.size()) {
      throw new InvalidPayloadException(
          "it has %d fields instead of %d".formatted(fields.size(), columns.size()));
    }
    List<@Nullable Object> values = new ArrayList<>();
    for (int i = 0; i < fields.size(); i++) {
      values.add(parse(fields.get(i), columns.get(i)));
    }
    return values;
  }

  private static String withoutLineEnd(String line) {
    int end =
        line.length()
            - (line.endsWith("\r\n") ? 2 : line.endsWith("\r") || line.endsWith("\n") ? 1 : 0);
    return line.substring(0, end);
  }

  /** White space is significant only in a STRING. */
  private static @Nullable Object parse(@Nullable String field, Column column) {
    if (field == null || column.type() == SqlType.Primitive.STRING) {
      return field;
    }
    try {
      return Scalars.parse(field.strip(), column.type());
    } catch (InvalidPayloadException mismatch) {
      return new InvalidValue(column.name() + ": " + mismatch.getMessage());
    }
  }

  private List<@Nullable String> split(String line) {
    List<@Nullable String> fields = new ArrayList<>();
    int start = 0;
    boolean isQuoted = false;
    for (int i = 0; i < line.length(); i++) {
      if (line.charAt(i) == QUOTE && line.charAt(start) == QUOTE) {
        isQuoted = !isQuoted;
      } else if (line.charAt(i) == delimiter && !isQuoted) {
        fields.add(unquote(line.substring(start, i)));
        start = i + 1;
      }
    }
    if (isQuoted) {
      throw new InvalidPayloadException("a quoted field has no closing quote");
    }
    fields.add(unquote(line.substring(start)));
    return fields;
  }

  private static @Nullable String unquote(String field) {
    if (field.isEmpty()) {
      return null;
    }
    return field.charAt(0) == QUOTE && field.endsWith("\"")
        ? field.substring(1, field.length() - 1).replace("\"\"", "\"")
        : field;
  }

  @Override
  public byte[] encode(List<?> values) {
    return values.stream()
        .map(value -> value == null ? "" : quote(Scalars.toText(value, JsonStyle.RECORD)))
        .collect(joining(String.valueOf(delimiter)))
        .getBytes(UTF_8);
  }

  private String quote(String field) {
    return field.isEmpty()
            || field.chars().anyMatch(c -> c == delimiter || c == QUOTE || c == '\n' || c == '\r')
        ? QUOTE + field.replace("\"", "\"\"") + QUOTE
        : field;
  }
}
