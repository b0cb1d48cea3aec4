package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * An export with one column for each field of the values, followed by {@link #ORIGIN}.
 *
 * <p>Unless the reader has chosen the fields, they are those of the records in the first piece, so
 * that memory does not grow with the export. The last column, {@link #OTHER}, then has all that
 * those columns cannot hold: an object with further fields, a value that is no JSON object, or
 * {@code null} for a tombstone. The column {@link #TYPES} has what the cells do not show.
 */
public final class FieldExport implements CsvExport {

  public static final String KEY = "_key";
  public static final String TRANSACTION = "_transaction";
  public static final String OTHER = "_other";

  /**
   * The column with the types that do not show in the cells, as a JSON object by heading: {@link
   * #NULL} for a null field, {@link #STRING} for text that is blank or {@link #resemblesJson},
   * {@link #NUMBER} for a number that {@link #resemblesRounded}, the format of a key that is empty
   * or not text, and under {@link #OTHER} the format of a value that has no fields, which is {@link
   * #NULL} for a tombstone.
   */
  public static final String TYPES = "_types";

  public static final String NULL = "null";
  public static final String STRING = "string";
  public static final String NUMBER = "number";

  private static final Pattern ROUNDED =
      Pattern.compile("-?\\d([.,]\\d{1,5})?E\\+(1[1-9]|[2-9]\\d)");

  private static final Pattern JSON_LOOKALIKE =
      Pattern.compile(
          "\\s*+(?:[\\[{\"]|(?:null|(?i:true|false)|-?(?!0\\d)[\\d.,]++(?:[eE][-+]?\\d++)?)\\s*+\\z)");

  /** The columns that follow the fields in every export. */
  public static final List<String> ORIGIN =
      List.of(KEY, "_topic", "_partition", "_offset", "_timestamp");

  private static final int COLUMNS_MAX = 1_000;
  private static final int NAME_CHARACTERS_MAX = 256;

  /** About the length of the cells of {@link #ORIGIN}, without the key. */
  private static final int ORIGIN_CHARACTERS = 64;

  private final List<FieldCondition> chosen;
  private final boolean marksTransactions;
  private final Consumer<String> lateFields;
  private final Map<String, Integer> columns = new LinkedHashMap<>();
  private final Map<String, Boolean> isFound = new LinkedHashMap<>();
  private final List<CsvRecord> first = new ArrayList<>();
  private StringBuilder text = new StringBuilder();
  private int firstSize;
  private boolean hasHeadings;

  /**
   * Creates an export.
   *
   * @param chosen the paths of the fields, or none for all top-level fields
   * @param marksTransactions whether to add the column {@link #TRANSACTION}
   * @param lateFields notified of each field that is written to {@link #OTHER}
   */
  public FieldExport(
      List<FieldCondition> chosen, boolean marksTransactions, Consumer<String> lateFields) {
    this.chosen = chosen;
    this.marksTransactions = marksTransactions;
    this.lateFields = lateFields;
    if (!chosen.isEmpty()) {
      writeHeadings(chosen.stream().map(FieldCondition::path).toList());
    }
  }

  /**
   * Returns whether a table is an export, from which its user may have removed some columns. Other
   * programs use names such as {@code _topic} too, so a few of those are not enough.
   */
  public static boolean isExport(List<String> headings) {
    return headings.contains(TYPES)
        || headings.containsAll(ORIGIN)
        || headings.containsAll(List.of(KEY, OTHER));
  }

  /** Returns whether a heading is one of those that the export adds to the fields. */
  public static boolean isReserved(String heading) {
    return ORIGIN.contains(heading) || List.of(TRANSACTION, TYPES, OTHER).contains(heading);
  }

  /**
   * Returns whether a cell can be the export of a value other than text, even after a spreadsheet
   * has saved it as {@code TRUE} or {@code 1,5}.
   */
  public static boolean resemblesJson(String cell) {
    return JSON_LOOKALIKE.matcher(cell).lookingAt();
  }

  /** Returns whether a cell has the form in which a spreadsheet saves 12 or more digits as six. */
  public static boolean resemblesRounded(String cell) {
    return cell.contains("E+") && ROUNDED.matcher(cell).matches();
  }

  @Override
  public void add(CsvRecord record) {
    if (hasHeadings) {
      write(record);
      return;
    }
    Map<String, ByteBuffer> fields = fields(record.value());
    for (String name : fields == null ? List.<String>of() : fields.keySet()) {
      if (columns.size() < COLUMNS_MAX
          && name.length() <= NAME_CHARACTERS_MAX
          && !name.isBlank()
          && !isReserved(name)) {
        columns.putIfAbsent(name, columns.size());
      }
    }
    // The stored bytes may belong to a buffer that the caller reuses.
    first.add(
        new CsvRecord(
            record.partition(),
            record.offset(),
            record.timestampMs(),
            record.key().textOnly(),
            record.value().textOnly(),
            List.of(),
            record.transaction()));
    firstSize +=
        record.key().text().length()
            + record.value().text().length()
            + columns.size()
            + ORIGIN_CHARACTERS;
  }

  @Override
  public int size() {
    return hasHeadings ? text.length() : firstSize;
  }

  @Override
  public String take() {
    if (!first.isEmpty()) {
      writeHeadings(List.copyOf(columns.keySet()));
      first.forEach(this::write);
      first.clear();
    }
    String taken = text.toString();
    text = new StringBuilder();
    return taken;
  }

  /** Returns the chosen fields that no record has had so far, or none before the first record. */
  public List<String> missingFields() {
    return isFound.entrySet().stream()
        .filter(each -> !each.getValue())
        .map(Map.Entry::getKey)
        .toList();
  }

  private void writeHeadings(List<String> fields) {
    List<String> headings = new ArrayList<>(fields);
    headings.addAll(ORIGIN);
    if (marksTransactions) {
      headings.add(TRANSACTION);
    }
    headings.add(TYPES);
    if (chosen.isEmpty()) {
      headings.add(OTHER);
    }
    text.append(Spreadsheet.BYTE_ORDER_MARK).append(Spreadsheet.FIELDS.row(headings));
    hasHeadings = true;
  }

  private void write(CsvRecord record) {
    CsvRecord.Cell value = record.value();
    List<@Nullable String> cells = new ArrayList<>();
    Map<String, ByteBuffer> fields = chosen.isEmpty() ? fields(value) : null;
    Map<String, String> types = new LinkedHashMap<>();
    for (String name : columns.keySet()) {
      cells.add(cell(name, fields == null ? null : fields.remove(name), types));
    }
    if (!chosen.isEmpty()) {
      ByteBuffer json = ByteBuffer.wrap(Utils.utf8(value.text()));
      for (FieldCondition field : chosen) {
        ByteBuffer found = field.find(json);
        isFound.merge(field.path(), found != null, Boolean::logicalOr);
        cells.add(cell(field.path(), found, types));
      }
    }
    if (chosen.isEmpty() ? fields == null : !value.text().stripLeading().startsWith("{")) {
      types.put(OTHER, value.isNull() ? NULL : value.format());
    }
    CsvRecord.Cell key = record.key();
    cells.add(key.isNull() ? null : key.text());
    if (!key.isNull() && (key.text().isEmpty() || !key.format().equals(STRING))) {
      types.put(KEY, key.format());
    }
    cells.add(record.partition().topic());
    cells.add(Integer.toString(record.partition().partition()));
    cells.add(Long.toString(record.offset()));
    cells.add(record.time());
    if (marksTransactions) {
      cells.add(record.transaction());
    }
    cells.add(object(types, JsonGenerator::writeString));
    if (chosen.isEmpty()) {
      cells.add(value.isNull() ? "null" : fields == null ? value.text() : other(fields));
    }
    text.append(Spreadsheet.FIELDS.row(cells));
  }

  /** A string that keeps its quotes because of an unpaired surrogate is still JSON. */
  private static boolean hidesString(ByteBuffer json, String cell) {
    return json.get(json.position()) == '"'
        && (cell.isBlank() || resemblesJson(cell))
        && !cell.equals(Utils.utf8(json));
  }

  /** Returns the JSON of each field, or null if the value is not an object with distinct names. */
  private static @Nullable Map<String, ByteBuffer> fields(CsvRecord.Cell value) {
    byte[] source = Utils.utf8(value.text());
    try (JsonParser json = StrictJson.parser(source)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return null;
      }
      Map<String, ByteBuffer> fields = new LinkedHashMap<>();
      while (json.nextValue() != JsonToken.END_OBJECT) {
        // Only the fields that can be columns are worth a map entry each.
        if (fields.size() == 2 * COLUMNS_MAX
            || fields.put(json.currentName(), StrictJson.raw(json, source)) != null) {
          return null;
        }
      }
      StrictJson.end(json);
      return fields;
    } catch (IOException | InputException _) {
      return null;
    }
  }

  /** Returns the cell of a field, and adds the field to the types if its cell hides its type. */
  private static @Nullable String cell(
      String heading, @Nullable ByteBuffer json, Map<String, String> types) {
    String cell = cell(json);
    if (json != null && (cell == null || hidesString(json, cell))) {
      types.put(heading, cell == null ? NULL : STRING);
    } else if (cell != null && resemblesRounded(cell)) {
      types.put(heading, NUMBER);
    }
    return cell;
  }

  /** Returns a string without its quotes, and other JSON as it is, with all its digits. */
  public static @Nullable String cell(@Nullable ByteBuffer json) {
    if (json == null || json.get(json.position()) == 'n') {
      return null;
    }
    if (json.get(json.position()) == '"') {
      try (JsonParser string = StrictJson.parser(json)) {
        string.nextToken();
        return string.getText();
      } catch (IOException | InputException _) {
        // An unpaired surrogate has no UTF-8, and stays an escape.
      }
    }
    return Utils.utf8(json);
  }

  private @Nullable String other(Map<String, ByteBuffer> fields) {
    fields.keySet().forEach(lateFields);
    return object(fields, (json, value) -> json.writeRawValue(Utils.utf8(value)));
  }

  private interface ValueWriter<V> {
    void write(JsonGenerator json, V value) throws IOException;
  }

  /** Returns a JSON object, or null instead of an empty one. */
  private static <V> @Nullable String object(Map<String, V> fields, ValueWriter<V> values) {
    if (fields.isEmpty()) {
      return null;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = StrictJson.generator(bytes)) {
      json.writeStartObject();
      for (Map.Entry<String, V> field : fields.entrySet()) {
        json.writeFieldName(field.getKey());
        values.write(json, field.getValue());
      }
      json.writeEndObject();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }
}
