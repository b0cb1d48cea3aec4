package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.notation.Csv;
import io.milena.common.notation.InputException;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.SqlType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** The format DELIMITED: one line of CSV, quoted as in RFC 4180. An empty field is null. */
record DelimitedCodec(List<Column> columns, char delimiter) implements FieldsCodec {

  static DelimitedCodec of(List<Column> columns, String delimiter) {
    if (!columns.stream().allMatch(column -> column.type().components().isEmpty())) {
      throw new InvalidPayloadException("the format DELIMITED cannot hold arrays, maps or structs");
    }
    String character = Map.of("SPACE", " ", "TAB", "\t").getOrDefault(delimiter, delimiter);
    if (character.length() != 1 || "\"\r\n".contains(character)) {
      throw new InvalidPayloadException("a delimiter must be one character, SPACE or TAB");
    }
    return new DelimitedCodec(columns, character.charAt(0));
  }

  @Override
  public List<?> decode(byte[] data, Header[] headers) {
    List<@Nullable String> fields = split(PrimitiveCodec.text(data));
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
    try {
      Csv.Rows rows = new Csv.Rows(line, delimiter);
      List<@Nullable String> fields = rows.next();
      if (fields != null && rows.next() != null) {
        throw new InvalidPayloadException("it has a line break outside of quotes");
      }
      return fields == null ? Collections.singletonList(null) : fields;
    } catch (InputException | IOException malformed) {
      throw new InvalidPayloadException(String.valueOf(malformed.getMessage()));
    }
  }

  @Override
  public byte[] encode(List<?> values) {
    List<@Nullable String> fields = new ArrayList<>(values.size());
    for (Object value : values) {
      fields.add(value == null ? null : Scalars.toText(value, JsonStyle.RECORD));
    }
    String row = Csv.row(fields, delimiter, "");
    return row.substring(0, row.length() - "\r\n".length()).getBytes(UTF_8);
  }
}
