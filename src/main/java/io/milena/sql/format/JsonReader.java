package io.milena.sql.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.budget.RecordLimits;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON as values of one type. Field names are matched exactly if possible, and otherwise
 * regardless of case. The last of several equally good matches is used. Unknown fields are ignored,
 * and missing fields are null. A STRING accepts any JSON, and yields the text of an object or
 * array. This class is not thread-safe.
 */
final class JsonReader {

  private static final JsonFactory JSON = new JsonFactory();

  private interface ValueReader {
    /** Reads the value that begins with the parser's current token, which is not null. */
    Object read(JsonParser in) throws IOException;
  }

  /** The most values that one record may have. Each takes up to about 64 bytes of heap. */
  private static final long VALUES_MAX = RecordLimits.JSON_TOKENS_MAX;

  private final ValueReader root;
  private long valueCount;
  private @Nullable String otherField;

  /**
   * Creates a reader.
   *
   * @param columnDepth the number of structs around the one whose fields are columns, or -1. A
   *     column that does not have its type is an {@link InvalidValue}
   */
  JsonReader(SqlType type, int columnDepth) {
    this.root = reader(type, columnDepth);
  }

  /**
   * Returns the name of a field that the last {@link #read} has ignored, unless all of those were
   * null.
   */
  @Nullable String otherField() {
    return otherField;
  }

  /**
   * Reads the only JSON value in UTF-8 text.
   *
   * @throws InvalidPayloadException if the text is malformed or does not have the reader's type
   */
  @Nullable Object read(byte[] json, int offset) {
    valueCount = 0;
    otherField = null;
    try (JsonParser in = JSON.createParser(json, offset, json.length - offset)) {
      if (in.nextToken() == null) {
        throw new InvalidPayloadException("it is empty");
      }
      Object value = nullable(root, in);
      if (in.nextToken() != null) {
        throw new InvalidPayloadException("more text follows the JSON value");
      }
      return value;
    } catch (JsonProcessingException malformed) {
      throw new InvalidPayloadException(
          "it cannot be read as JSON: " + malformed.getOriginalMessage());
    } catch (IOException malformed) {
      throw new InvalidPayloadException("it cannot be read as JSON: " + malformed.getMessage());
    }
  }

  private void countValues(int count) {
    valueCount += count;
    if (valueCount > VALUES_MAX) {
      throw new InvalidPayloadException(
          "it has more than " + VALUES_MAX + " values: increase the heap of the SQL server");
    }
  }

  private static @Nullable Object nullable(ValueReader reader, JsonParser in) throws IOException {
    return in.hasToken(JsonToken.VALUE_NULL) ? null : reader.read(in);
  }

  private ValueReader reader(SqlType type, int columnDepth) {
    return switch (type) {
      case SqlType.Struct struct -> new ObjectReader(struct, columnDepth);
      case SqlType.ArrayOf array -> array(array);
      case SqlType.MapOf map -> map(map);
      case Primitive.STRING -> JsonReader::string;
      case Primitive.BIGINT -> in -> isInt(in) || isLong(in) ? in.getLongValue() : scalar(in, type);
      case Primitive.INTEGER -> in -> isInt(in) ? in.getIntValue() : scalar(in, type);
      default -> in -> scalar(in, type);
    };
  }

  private static boolean isInt(JsonParser in) throws IOException {
    return in.isExpectedNumberIntToken() && in.getNumberType() == JsonParser.NumberType.INT;
  }

  private static boolean isLong(JsonParser in) throws IOException {
    return in.isExpectedNumberIntToken() && in.getNumberType() == JsonParser.NumberType.LONG;
  }

  private Object scalar(JsonParser in, SqlType type) throws IOException {
    if (!in.currentToken().isScalarValue()
        || (type == Primitive.BOOLEAN && !in.currentToken().isBoolean())) {
      throw Scalars.mismatch(string(in), type);
    }
    return Scalars.parse(in.getText(), type);
  }

  private static String string(JsonParser in) throws IOException {
    if (in.currentToken().isScalarValue()) {
      return in.getText();
    }
    StringWriter text = new StringWriter();
    try (JsonGenerator out = JSON.createGenerator(text)) {
      out.copyCurrentEventExact(in);
      while (!out.getOutputContext().inRoot()) {
        in.nextToken();
        out.copyCurrentEventExact(in);
      }
    }
    return text.toString();
  }

  /**
   * Reads an object. The records of a topic usually have their fields in the same order, so it
   * first compares each name with the one that the previous object had in that position.
   */
  private final class ObjectReader implements ValueReader {

    private static final int REMEMBERED_POSITIONS_MAX = 256;

    /** A name in the JSON, and the index of its field in the struct, or -1 if it has none. */
    private record Match(String name, int index, boolean isExact) {}

    private final SqlType.Struct type;
    private final List<ValueReader> readers;
    private final Map<String, Integer> exact = new HashMap<>();
    private final Map<String, Integer> ignoringCase = new HashMap<>();
    private final boolean hasColumns;
    private final @Nullable Match[] previous = new Match[REMEMBERED_POSITIONS_MAX];

    ObjectReader(SqlType.Struct type, int columnDepth) {
      this.hasColumns = columnDepth == 0;
      this.type = type;
      this.readers =
          type.components().stream().map(field -> reader(field, columnDepth - 1)).toList();
      for (int i = 0; i < readers.size(); i++) {
        exact.put(type.fields().get(i).name(), i);
        ignoringCase.putIfAbsent(Names.folded(type.fields().get(i).name()), i);
      }
    }

    @Override
    public Object read(JsonParser in) throws IOException {
      require(in, JsonToken.START_OBJECT, type);
      countValues(readers.size());
      @Nullable Object[] values = new Object[readers.size()];
      boolean[] hasExactMatch = new boolean[readers.size()];
      int position = 0;
      for (Match match; (match = nextField(in, position++ % previous.length)) != null; ) {
        in.nextToken();
        int index = match.index();
        if (index >= 0 && (match.isExact() || !hasExactMatch[index])) {
          hasExactMatch[index] = match.isExact();
          values[index] =
              hasColumns
                  ? column(match.name(), readers.get(index), in)
                  : field(match.name(), readers.get(index), in);
        } else {
          if (!in.hasToken(JsonToken.VALUE_NULL)) {
            otherField = match.name();
          }
          in.skipChildren();
        }
      }
      return Arrays.asList(values);
    }

    private static @Nullable Object column(String name, ValueReader reader, JsonParser in)
        throws IOException {
      int depth =
          in.getParsingContext().getNestingDepth() - (in.currentToken().isStructStart() ? 1 : 0);
      try {
        return field(name, reader, in);
      } catch (InvalidPayloadException mismatch) {
        while (in.getParsingContext().getNestingDepth() > depth) {
          in.nextToken();
        }
        return new InvalidValue(String.valueOf(mismatch.getMessage()));
      }
    }

    /** Advances to the next name. Returns null at the end of the object. */
    private @Nullable Match nextField(JsonParser in, int position) throws IOException {
      String name = in.nextFieldName();
      if (name == null) {
        return null;
      }
      Match match = previous[position];
      if (match == null || !match.name().equals(name)) {
        Integer index = exact.get(name);
        match =
            index == null
                ? new Match(name, ignoringCase.getOrDefault(Names.folded(name), -1), false)
                : new Match(name, index, true);
        previous[position] = match;
      }
      return match;
    }
  }

  private static @Nullable Object field(String name, ValueReader reader, JsonParser in)
      throws IOException {
    try {
      return nullable(reader, in);
    } catch (InvalidPayloadException mismatch) {
      throw new InvalidPayloadException(name + ": " + mismatch.getMessage());
    }
  }

  private ValueReader array(SqlType.ArrayOf type) {
    ValueReader elements = reader(type.element(), -1);
    return in -> {
      require(in, JsonToken.START_ARRAY, type);
      List<@Nullable Object> values = new ArrayList<>();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        countValues(1);
        values.add(nullable(elements, in));
      }
      return values;
    };
  }

  private ValueReader map(SqlType.MapOf type) {
    ValueReader values = reader(type.value(), -1);
    ValueReader keys = reader(type.key(), -1);
    return in -> {
      if (in.hasToken(JsonToken.START_ARRAY)) {
        return pairs(in, keys, values, type);
      }
      require(in, JsonToken.START_OBJECT, type);
      Map<Object, @Nullable Object> entries = new LinkedHashMap<>();
      for (String name; (name = in.nextFieldName()) != null; ) {
        in.nextToken();
        countValues(2);
        entries.put(Scalars.parse(name, type.key()), field(name, values, in));
      }
      return entries;
    };
  }

  private Object pairs(JsonParser in, ValueReader keys, ValueReader values, SqlType type)
      throws IOException {
    List<List<?>> entries = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      countValues(2);
      entries.add(entry(in, keys, values, type));
    }
    return MapEntries.toMap(entries);
  }

  /** Reads an object, or the array of a key and a value that Connect's JsonConverter writes. */
  private static List<?> entry(JsonParser in, ValueReader keys, ValueReader values, SqlType type)
      throws IOException {
    boolean isArray = in.hasToken(JsonToken.START_ARRAY);
    if (!isArray) {
      require(in, JsonToken.START_OBJECT, type);
    }
    Object key = null;
    Object value = null;
    for (int i = 0; !in.nextValue().isStructEnd(); i++) {
      if (isArray ? i == 0 : MapEntries.KEY.equalsIgnoreCase(in.currentName())) {
        key = field(MapEntries.KEY, keys, in);
      } else if (isArray ? i == 1 : MapEntries.VALUE.equalsIgnoreCase(in.currentName())) {
        value = field(MapEntries.VALUE, values, in);
      } else {
        throw new InvalidPayloadException("an entry of a map has more than a key and a value");
      }
    }
    return Arrays.asList(key, value);
  }

  private static void require(JsonParser in, JsonToken token, SqlType type) throws IOException {
    if (!in.hasToken(token)) {
      throw Scalars.mismatch(string(in), type);
    }
  }
}
