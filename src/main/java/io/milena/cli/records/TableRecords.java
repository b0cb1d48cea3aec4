package io.milena.cli.records;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.schemas.SchemaOptions;
import io.milena.common.notation.CsvRecord;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.FieldExport;
import io.milena.common.notation.InputException;
import io.milena.common.notation.Spreadsheet;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.Shape;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.JsonPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Makes a JSON object of each row of a table, with a field for each column. The columns that a
 * {@link FieldExport} adds are not fields.
 */
final class TableRecords {

  /**
   * A column and the field that it fills.
   *
   * @param parents the names of the structs that contain the field
   * @param isUndeclared whether no schema gives the field a type
   */
  private record Column(int index, List<String> parents, Field field, boolean isUndeclared) {
    Column(int index, List<String> parents, Field field) {
      this(index, parents, field, false);
    }
  }

  /**
   * The cells of a row.
   *
   * @param marks the content of {@link FieldExport#TYPES}, or null if there is no such column
   */
  private record Row(List<@Nullable String> cells, @Nullable ObjectNode marks) {
    @Nullable String mark(String heading) {
      return marks == null ? null : marks.path(heading).asText();
    }
  }

  /** The type of a column that no schema describes. */
  private static final DataType TEXT = DataType.of(Shape.Primitive.STRING).withOptional(true);

  private static final String NO_FIELDS =
      "the exported value had no fields: to copy such records, use all columns of 'consume"
          + " --csv-fields'";

  private final List<String> headings;
  private final CellTypes types;
  private final Destination destination;
  private final byte @Nullable [] fixedKey;
  private final boolean isExport;
  private final List<Column> valueColumns = new ArrayList<>();
  private final List<Column> keyColumns = new ArrayList<>();
  private final boolean isKeyAnObject;
  private final boolean isKeyJson;
  private final SchemaOptions.Encoder encoder;

  /**
   * Maps the columns to the fields of the schemas, if there are any.
   *
   * @throws InputException if a column has no field, or a key column does not exist
   */
  TableRecords(
      List<String> headings,
      CsvOptions options,
      CellTypes types,
      SchemaOptions.Encoder encoder,
      Destination destination,
      byte @Nullable [] fixedKey) {
    this.isExport = FieldExport.isExport(headings);
    this.headings =
        isExport ? headings.stream().map(Spreadsheet.FIELDS::unguard).toList() : headings;
    this.types = types;
    this.destination = destination;
    this.fixedKey = fixedKey;
    DataType keyType = encoder.keyType();
    this.isKeyJson = keyType != null;
    this.encoder = encoder;
    this.isKeyAnObject = options.keyColumns.size() > 1 || (keyType != null && isRow(keyType));
    List<Integer> keys = options.keyColumns.stream().map(this::indexOf).toList();
    List<Integer> ignored = options.ignoredColumns.stream().map(this::indexOf).toList();
    DataType valueType = Objects.requireNonNullElse(encoder.valueType(), DataType.ANY);
    for (int index = 0; index < headings.size(); index++) {
      String heading = this.headings.get(index);
      if (!heading.isEmpty()
          && !ignored.contains(index)
          && !(isExport && FieldExport.isReserved(heading))) {
        Column column = column(index, List.of(), heading, valueType);
        // A schema need not repeat the key in the value.
        if (column != null || !keys.contains(index)) {
          addValueColumn(require(column, heading, valueType));
        }
      }
    }
    keys.forEach(index -> keyColumns.add(keyColumn(index, keyType)));
  }

  private int indexOf(String name) {
    List<String> found =
        headings.contains(name)
            ? List.of(name)
            : headings.stream().filter(name::equalsIgnoreCase).toList();
    if (found.size() != 1) {
      throw new InputException(
          "the column %s is not one of the headings %s. If these are not the headings, see --skip-lines and --columns"
              .formatted(Excerpts.quote(name), Excerpts.list(headings)));
    }
    return headings.indexOf(found.getFirst());
  }

  private Column keyColumn(int index, @Nullable DataType keyType) {
    String heading = headings.get(index);
    if (keyType != null) {
      return isKeyAnObject
          ? require(column(index, List.of(), heading, keyType), heading, keyType)
          : new Column(index, List.of(), new Field(heading, keyType));
    }
    // If 7 and 007 are the same in the value, they must be the same key.
    DataType type =
        valueColumns.stream()
            .filter(column -> column.index() == index)
            .map(column -> column.field().type())
            .filter(each ->
                each.logical() == null
                    && each.shape() instanceof Shape.Primitive shape
                    && shape.isInteger())
            .findFirst()
            .orElse(TEXT);
    return new Column(index, List.of(), new Field(heading, type));
  }

  private void addValueColumn(Column column) {
    List<String> path = path(column);
    for (Column earlier : valueColumns) {
      int shared = Math.min(path.size(), path(earlier).size());
      if (path.subList(0, shared).equals(path(earlier).subList(0, shared))) {
        throw new InputException(
            "the columns %s and %s fill the same field: remove one"
                .formatted(
                    Excerpts.quote(headings.get(earlier.index())),
                    Excerpts.quote(headings.get(column.index()))));
      }
    }
    valueColumns.add(column);
  }

  private static List<String> path(Column column) {
    return with(column.parents(), column.field().name());
  }

  private static List<String> with(List<String> parents, String name) {
    List<String> path = new ArrayList<>(parents);
    path.add(name);
    return path;
  }

  private static boolean isRow(DataType type) {
    return type.logical() == null && type.shape() instanceof Shape.Struct;
  }

  /** Finds the field that a heading names. With a schema, a dot leads into a struct. */
  private static @Nullable Column column(
      int index, List<String> parents, String name, DataType parent) {
    if (parent.shape() instanceof Shape.MapOf map) {
      return new Column(index, parents, new Field(name, map.value()));
    }
    if (!(parent.shape() instanceof Shape.Struct struct)) {
      return parent.shape() == Shape.Primitive.ANY
          ? new Column(index, parents, new Field(name, TEXT), true)
          : null;
    }
    Field field = field(struct, name);
    if (field != null) {
      return new Column(index, parents, field);
    }
    int dot = name.indexOf('.');
    Field outer = dot < 0 ? null : field(struct, name.substring(0, dot));
    if (outer != null) {
      return column(index, with(parents, outer.name()), name.substring(dot + 1), outer.type());
    }
    return struct.isOpen()
        ? new Column(index, parents, new Field(name, TEXT, 0, Set.of(), null, true), true)
        : null;
  }

  private static @Nullable Field field(Shape.Struct struct, String name) {
    int index = struct.indexOfAlias(name);
    if (index >= 0) {
      return struct.fields().get(index);
    }
    List<Field> similar =
        struct.fields().stream().filter(field -> field.name().equalsIgnoreCase(name)).toList();
    return similar.size() == 1 ? similar.getFirst() : null;
  }

  private static Column require(@Nullable Column column, String heading, DataType type) {
    if (column != null) {
      return column;
    }
    throw new InputException(
        type.shape() instanceof Shape.Struct struct
            ? "the schema has no field for the column %s, but only %s: rename it or add --ignore-column, or with Protobuf choose another --message. If these are not the headings, see --skip-lines and --columns"
                .formatted(
                    Excerpts.quote(heading),
                    Excerpts.list(struct.fields().stream().map(Field::name).toList()))
            : "the schema describes %s, but a row needs fields".formatted(type.describe()));
  }

  /** Returns the record of a row that has a cell for each heading. */
  ProducerRecord<byte[], byte[]> read(List<@Nullable String> cells) {
    if (!isExport) {
      Row row = new Row(cells, null);
      return destination.of(key(row), json(object(valueColumns, row)));
    }
    CsvRecord.requireCommitted(Objects.toString(cell(cells, FieldExport.TRANSACTION), ""));
    Row row = new Row(cells, headings.contains(FieldExport.TYPES) ? marks(cells) : null);
    byte[] key = fixedKey != null || !keyColumns.isEmpty() ? key(row) : exportedKey(row);
    return destination.of(key, exportedValue(row));
  }

  private byte @Nullable [] exportedValue(Row row) {
    String other = cell(row.cells(), FieldExport.OTHER);
    String format = Objects.toString(row.mark(FieldExport.OTHER), "");
    if (format.isEmpty()) {
      ObjectNode value = object(valueColumns, row);
      return json(other == null ? value : value.setAll(fields(other, NO_FIELDS)));
    }
    if (valueColumns.stream().anyMatch(column -> isFilled(row.cells().get(column.index())))) {
      throw new InputException(
          "the row has fields, but its cell %s marks a value without any: clear the cells %s and %s"
              .formatted(FieldExport.TYPES, FieldExport.TYPES, FieldExport.OTHER));
    }
    if (format.equals(FieldExport.NULL)) {
      if (isFilled(other) && !FieldExport.NULL.equalsIgnoreCase(other)) {
        throw new InputException(
            "the row has a value, but its cell %s marks a tombstone: clear that cell"
                .formatted(FieldExport.TYPES));
      }
      return null;
    }
    if (!headings.contains(FieldExport.OTHER)) {
      throw new InputException(NO_FIELDS);
    }
    String text = Objects.toString(other, "");
    return Utils.toArray(CsvRecord.restored("value", text, format, encoder.encodesValues()));
  }

  private static boolean isFilled(@Nullable String cell) {
    return cell != null && !cell.isEmpty();
  }

  private ObjectNode marks(List<@Nullable String> cells) {
    return fields(
        Objects.requireNonNullElse(cell(cells, FieldExport.TYPES), "{}"),
        "the cell %s is not a JSON object: restore it from the export"
            .formatted(FieldExport.TYPES));
  }

  private static ObjectNode fields(String cell, String problem) {
    try {
      if (JsonPayload.tree(cell) instanceof ObjectNode fields) {
        return fields;
      }
    } catch (InvalidPayloadException _) {
      // Reported below.
    }
    throw new InputException(problem);
  }

  private byte @Nullable [] exportedKey(Row row) {
    String text = cell(row.cells(), FieldExport.KEY);
    String format = Objects.toString(row.mark(FieldExport.KEY), "");
    return text == null && !format.equals(FieldExport.STRING)
        ? null
        : Utils.toArray(
            CsvRecord.restored("key", Objects.toString(text, ""), format, encoder.encodesKeys()));
  }

  private byte @Nullable [] key(Row row) {
    if (keyColumns.isEmpty()) {
      return fixedKey;
    }
    if (isKeyAnObject) {
      return json(object(keyColumns, row));
    }
    JsonNode key = value(keyColumns.getFirst(), row);
    return key == null || key.isNull()
        ? null
        : isKeyJson || !key.isTextual() ? json(key) : Utils.utf8(key.asText());
  }

  private ObjectNode object(List<Column> columns, Row row) {
    ObjectNode object = JsonNodeFactory.instance.objectNode();
    for (Column column : columns) {
      JsonNode value = value(column, row);
      if (value != null) {
        ObjectNode parent = object;
        for (String name : column.parents()) {
          parent = parent.withObjectProperty(name);
        }
        parent.set(column.field().name(), value);
      }
    }
    return object;
  }

  private @Nullable JsonNode value(Column column, Row row) {
    String heading = headings.get(column.index());
    try {
      String cell = cell(row.cells(), column.index());
      DataType type = column.isUndeclared() ? DataType.ANY : column.field().type();
      return isExport
          ? types.exported(cell, column.field(), type, row.mark(heading))
          : types.json(cell, column.field());
    } catch (InputException invalid) {
      throw new InputException(
          "column %s: %s".formatted(Excerpts.quote(heading), invalid.getMessage()));
    }
  }

  private @Nullable String cell(List<@Nullable String> row, String heading) {
    return cell(row, headings.indexOf(heading));
  }

  private @Nullable String cell(List<@Nullable String> row, int index) {
    String cell = index < 0 ? null : row.get(index);
    return isExport && cell != null ? Spreadsheet.FIELDS.unguard(cell) : cell;
  }

  private static byte[] json(JsonNode value) {
    return Utils.utf8(value.toString());
  }
}
