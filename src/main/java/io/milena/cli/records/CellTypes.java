package io.milena.cli.records;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.FieldExport;
import io.milena.common.notation.InputException;
import io.milena.common.notation.StrictJson;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Temporal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts a cell to the JSON of its field, which the schema's codec then validates. A cell without
 * a type stays text, and one that can be read in two ways is rejected.
 *
 * @param decimalSeparator the one that the user has chosen, or null
 */
record CellTypes(
    char delimiter, @Nullable Character decimalSeparator, @Nullable String nullMarker) {

  private static final Pattern NUMBER =
      Pattern.compile("(?:\\+|(-))?(?=\\.?\\d)0*(\\d*+)(?:\\.(\\d*+))?([eE][-+]?\\d{1,4})?");

  /** A number in which a point may as well group thousands. */
  private static final Pattern AMBIGUOUS = Pattern.compile("[-+]?[1-9]\\d{0,2}\\.\\d{3}");

  private static final Pattern GROUPED = Pattern.compile("[-+]?[1-9]\\d{0,2}(,\\d{3})++(\\.\\d*)?");
  private static final Pattern DECIMAL_COMMA =
      Pattern.compile("-?(0|[1-9]\\d{0,2}(\\.\\d{3})++|[1-9]\\d*+),\\d++");
  private static final Pattern COUNT = Pattern.compile("-?\\d+");
  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  /** A count in the wrong unit, or the serial number of a spreadsheet, is outside these years. */
  private static final Instant COUNTED_MIN = Instant.parse("1974-01-01T00:00:00Z");

  private static final Instant COUNTED_MAX = Instant.parse("2500-01-01T00:00:00Z");

  /**
   * Returns the JSON of a cell, or null if the field is left out and takes its default.
   *
   * @throws InputException if the cell is not a value of the field's type
   */
  @Nullable JsonNode json(@Nullable String cell, Field field) {
    DataType type = field.type();
    boolean isText = isText(type);
    boolean canBeBlank = isText || type.shape() == Shape.Primitive.ANY;
    if (cell == null || cell.equals(nullMarker) || (!canBeBlank && cell.isBlank())) {
      if (field.omitsNull()) {
        return null;
      }
      if (type.isOptional()) {
        return NullNode.instance;
      }
      // Spreadsheets save empty text without quotes.
      return isText && cell == null ? TextNode.valueOf("") : null;
    }
    if (isText) {
      return TextNode.valueOf(cell);
    }
    String text = cell.strip();
    if (type.logical() instanceof Temporal temporal) {
      return TextNode.valueOf(time(text, temporal, type));
    }
    if (type.logical() instanceof Decimal) {
      return number(unrounded(text), false);
    }
    return switch (type.shape()) {
      case Shape.Primitive.BOOLEAN -> bool(text);
      case Shape.Primitive.ANY -> untyped(cell, text);
      case Shape.Primitive number when number.isNumber() ->
          NOT_FINITE.contains(text)
              ? TextNode.valueOf(text)
              : number(number.isInteger() ? unrounded(text) : text, number.isInteger());
      case Shape.Composite _, Shape.ArrayOf _, Shape.MapOf _ -> nested(text);
      default -> TextNode.valueOf(type.shape() instanceof Shape.Enumeration ? text : cell);
    };
  }

  /**
   * Like {@link #json}, for a cell of a {@link FieldExport}.
   *
   * @param type the values that the field can hold
   * @param mark the cell's entry in {@link FieldExport#TYPES}: empty if it has none, and null if
   *     the export lacks that column
   */
  @Nullable JsonNode exported(
      @Nullable String cell, Field field, DataType type, @Nullable String mark) {
    if (FieldExport.STRING.equals(mark) && (cell == null || cell.isBlank())) {
      return TextNode.valueOf(Objects.toString(cell, ""));
    }
    if (cell == null || cell.isEmpty()) {
      return switch (mark) {
        case null -> json(cell, field);
        case FieldExport.NULL -> NullNode.instance;
        default -> null;
      };
    }
    if (FieldExport.NUMBER.equals(mark) && FieldExport.resemblesRounded(cell)) {
      return number(cell, false);
    }
    if (!holdsTextAndOtherValues(type) || cell.equals(nullMarker)) {
      return json(cell, field);
    }
    if (FieldExport.STRING.equals(mark) || !FieldExport.resemblesJson(cell)) {
      return TextNode.valueOf(cell);
    }
    if (mark == null) {
      throw new InputException(
          "%s may have been text or another value, because the file has no column %s: keep that column of the export, or give the field one type with --schema"
              .formatted(Excerpts.quote(cell), FieldExport.TYPES));
    }
    String text = cell.strip();
    return switch (text.charAt(0)) {
      case 't', 'T', 'f', 'F' -> bool(text);
      case '[', '{', '"', 'n' -> checked(text);
      default -> number(unrounded(text), false);
    };
  }

  private static boolean holdsTextAndOtherValues(DataType type) {
    return type.shape() instanceof Shape.Union union
        ? isText(type) && union.fields().stream().anyMatch(each -> !isQuoted(each.type()))
        : type.shape() == Shape.Primitive.ANY;
  }

  private static boolean isQuoted(DataType type) {
    return isText(type)
        || type.logical() instanceof Temporal
        || type.shape() instanceof Shape.Enumeration;
  }

  private static boolean isText(DataType type) {
    return type.shape() instanceof Shape.Union union
        ? union.fields().stream().anyMatch(each -> each.type().shape() == Shape.Primitive.STRING)
        : type.logical() == null && type.shape() == Shape.Primitive.STRING;
  }

  private static JsonNode bool(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "yes", "1" -> BooleanNode.TRUE;
      case "false", "f", "no", "0" -> BooleanNode.FALSE;
      default -> throw new InputException(Excerpts.quote(text) + " is neither true nor false");
    };
  }

  private static String unrounded(String text) {
    if (FieldExport.resemblesRounded(text)) {
      throw new InputException(
          "%s may have been rounded by a spreadsheet: format its column as a number or as text, and save the file again. If it is exact, write %s"
              .formatted(Excerpts.quote(text), text.replace("E+", "e")));
    }
    return text;
  }

  private JsonNode number(String text, boolean isInteger) {
    String plain = text;
    if (decimalSeparator == null) {
      // Files with other delimiters often come from locales with a decimal comma.
      if ((isInteger || delimiter != ',') && AMBIGUOUS.matcher(text).matches()) {
        throw new InputException(
            "%s is ambiguous: add --decimal-separator ',' if the point groups thousands, or --decimal-separator '.' if it does not"
                .formatted(Excerpts.quote(text)));
      }
    } else {
      String english =
          decimalSeparator == '.'
              ? text
              : text.replace('.', '\0').replace(',', '.').replace('\0', ',');
      plain = GROUPED.matcher(english).matches() ? english.replace(",", "") : english;
    }
    Matcher parts = NUMBER.matcher(plain);
    if (!parts.matches()) {
      throw new InputException(
          Excerpts.quote(text)
              + " is not a number"
              + (text.matches("[-+]?[\\d.,]+")
                  ? ": specify the file's --decimal-separator, '.' or ','"
                  : ": remove any unit, or name the text for a missing value with --null-marker"));
    }
    StringBuilder json = new StringBuilder(parts.group(1) == null ? "" : "-");
    json.append(parts.group(2).isEmpty() ? "0" : parts.group(2));
    if (parts.group(3) != null && !parts.group(3).matches(isInteger ? "0*" : "")) {
      json.append('.').append(parts.group(3));
    }
    return raw(json.append(parts.group(4) == null ? "" : parts.group(4)).toString());
  }

  /** The codec would take any digits as a count of days or of the type's unit. */
  private static String time(String text, Temporal temporal, DataType type) {
    if (temporal.kind() == Temporal.Kind.DURATION || !COUNT.matcher(text).matches()) {
      return text;
    }
    if (text.length() < 20
        && type.shape() == Shape.Primitive.INT64
        && type.fromStored(new BigInteger(text).longValue()) instanceof Instant counted
        && counted.isAfter(COUNTED_MIN)
        && counted.isBefore(COUNTED_MAX)) {
      return text;
    }
    throw new InputException(
        "%s is ambiguous as a date or time: write it in ISO 8601, such as 2026-01-31 or 2026-01-31T12:00:00Z"
            .formatted(Excerpts.quote(text)));
  }

  /**
   * Some messages of Protobuf are strings in JSON, so text that is not JSON is left to the codec.
   */
  private static JsonNode nested(String text) {
    try {
      return checked(text);
    } catch (InputException notJson) {
      if (text.startsWith("{") || text.startsWith("[")) {
        throw notJson;
      }
      return TextNode.valueOf(text);
    }
  }

  private JsonNode untyped(String cell, String text) {
    if (Objects.equals(decimalSeparator, ',') && DECIMAL_COMMA.matcher(text).matches()) {
      return number(text, false);
    }
    if (!isJson(text)) {
      return TextNode.valueOf(cell);
    }
    return NUMBER.matcher(text).matches() ? number(text, false) : raw(text);
  }

  private static boolean isJson(String text) {
    try {
      var _ = checked(text);
      return true;
    } catch (InputException _) {
      return false;
    }
  }

  private static JsonNode checked(String json) {
    StrictJson.require(Utils.utf8(json), "the cell", 1);
    return raw(json);
  }

  private static JsonNode raw(String json) {
    return new POJONode(new RawValue(json));
  }
}
