package io.milena.connect.converters;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.connect.converters.Mapping.Member;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.jspecify.annotations.Nullable;

/** Maps one Avro schema, and the generic data that Avro decodes with it, to Connect's types. */
final class AvroReader {

  private static final ObjectMapper JSON = new ObjectMapper();

  private final ConverterSettings settings;
  private final Schema root;
  private final @Nullable Integer version;
  private final Mapping.Structs structs = new Mapping.Structs();

  AvroReader(ConverterSettings settings, Schema root, @Nullable Integer version) {
    this.settings = settings;
    this.root = root;
    this.version = version;
  }

  /** Returns a reader that never instantiates a class that a schema's properties name. */
  static GenericDatumReader<Object> datumReader(Schema writer, Schema reader) {
    return new GenericDatumReader<>(writer, reader, new GenericData().setFastReaderEnabled(false));
  }

  Mapping mapping() {
    return of(root, false);
  }

  private Mapping of(Schema type, boolean isOptional) {
    return switch (type.getType()) {
      case UNION -> union(type, isOptional || type.isNullable());
      case RECORD -> record(type, isOptional);
      case MAP ->
          Mapping.map(
                  builder -> annotate(builder, type, isOptional),
                  Mapping.stringKeys(),
                  of(type.getValueType(), false)
                      .after(entry -> ((Map.Entry<?, ?>) entry).getValue()))
              .after(map -> ((Map<?, ?>) map).entrySet());
      case ARRAY ->
          isMapEntry(type.getElementType())
              ? Mapping.map(
                  builder -> annotate(builder, type, isOptional),
                  entryField(type.getElementType(), "key"),
                  entryField(type.getElementType(), "value"))
              : Mapping.array(
                  builder -> annotate(builder, type, isOptional), of(type.getElementType(), false));
      default ->
          Mapping.scalar(
              annotate(scalar(type), type, isOptional || type.isNullable()), AvroReader::raw);
    };
  }

  private static boolean isMapEntry(Schema type) {
    return type.getType() == Schema.Type.RECORD
        && (type.getFullName().equals(AvroConverter.NAMESPACE + "." + AvroConverter.MAP_ENTRY)
            || AvroConverter.MAP_ENTRY.equals(type.getProp("connect.internal.type")));
  }

  private Mapping entryField(Schema entry, String name) {
    return of(entry.getField(name).schema(), false).after(each -> ((GenericRecord) each).get(name));
  }

  private Mapping record(Schema type, boolean isOptional) {
    SchemaBuilder builder = annotate(SchemaBuilder.struct(), type, isOptional);
    if (builder.version() == null && type.equals(AvroWriter.withoutNull(root))) {
      builder.version(version);
    }
    return structs.of(
        type.getFullName(), builder, () -> type.getFields().stream().map(this::member).toList());
  }

  private Member member(Schema.Field field) {
    Mapping mapping = of(field.schema(), false);
    return new Member(
        field.name(),
        field.hasDefaultValue()
            ? mapping.withDefault(() -> GenericData.get().getDefaultValue(field))
            : mapping,
        record -> ((GenericRecord) record).get(field.pos()));
  }

  /** A union of several types is a struct with one optional field for each. */
  private Mapping union(Schema type, boolean isOptional) {
    Schema only = AvroWriter.withoutNull(type);
    if (!only.isUnion()) {
      return of(only, isOptional);
    }
    SchemaBuilder builder = SchemaBuilder.struct().name(AvroConverter.UNION);
    return structs.of(
        type,
        isOptional ? builder.optional() : builder,
        () -> {
          List<Member> members = new ArrayList<>();
          for (Schema branch : type.getTypes()) {
            int index = type.getIndexNamed(branch.getFullName());
            boolean isAmbiguous =
                type.getTypes().stream()
                        .filter(each -> each.getName().equals(branch.getName()))
                        .count()
                    > 1;
            if (branch.getType() != Schema.Type.NULL) {
              members.add(
                  new Member(
                      isAmbiguous || settings.is(AvroConverter.ENHANCED)
                          ? branch.getFullName()
                          : branch.getName(),
                      of(branch, true),
                      value ->
                          GenericData.get().resolveUnion(type, value) == index ? value : null));
            }
          }
          return members;
        });
  }

  private static SchemaBuilder scalar(Schema type) {
    String logical = Objects.toString(type.getProp("logicalType"), "");
    return switch (type.getType()) {
      case BOOLEAN -> SchemaBuilder.bool();
      case FLOAT -> SchemaBuilder.float32();
      case DOUBLE -> SchemaBuilder.float64();
      case LONG -> logical.equals("timestamp-millis") ? Timestamp.builder() : SchemaBuilder.int64();
      case INT ->
          switch (Objects.toString(type.getProp("connect.type"), logical)) {
            case "int8" -> SchemaBuilder.int8();
            case "int16" -> SchemaBuilder.int16();
            case "date" -> Date.builder();
            case "time-millis" -> Time.builder();
            default -> SchemaBuilder.int32();
          };
      case BYTES, FIXED -> logical.equals("decimal") ? decimal(type) : SchemaBuilder.bytes();
      case ENUM -> {
        SchemaBuilder builder =
            SchemaBuilder.string().parameter(AvroConverter.ENUM, type.getFullName());
        type.getEnumSymbols()
            .forEach(symbol -> builder.parameter(AvroConverter.ENUM + "." + symbol, symbol));
        yield builder;
      }
      default -> SchemaBuilder.string();
    };
  }

  private static SchemaBuilder decimal(Schema type) {
    SchemaBuilder builder =
        Decimal.builder(type.getObjectProp("scale") instanceof Integer scale ? scale : 0);
    // A schema derived from Connect's has a placeholder precision unless its parameters have one.
    return type.getObjectProp("precision") instanceof Integer precision
            && type.getProp("connect.name") == null
        ? builder.parameter(AvroConverter.PRECISION, precision.toString())
        : builder;
  }

  private static SchemaBuilder annotate(SchemaBuilder builder, Schema type, boolean isOptional) {
    Map<String, Object> own = new LinkedHashMap<>(type.getObjectProps());
    own.keySet().retainAll(List.of("connect.version", "connect.parameters"));
    JsonNode properties = JSON.valueToTree(own);
    String name = type.getProp("connect.name");
    if (name == null
        && List.of(Schema.Type.RECORD, Schema.Type.ENUM, Schema.Type.FIXED).contains(type.getType())
        && !type.getFullName().startsWith(AvroConverter.NAMESPACE + ".ConnectDefault")) {
      name = type.getFullName();
    }
    if (builder.name() == null) {
      builder.name(name);
    }
    String doc = type.getProp("connect.doc");
    return Mapping.annotate(builder.doc(doc == null ? type.getDoc() : doc), properties, isOptional);
  }

  private static Object raw(Object decoded) {
    return switch (decoded) {
      case Number _, Boolean _ -> decoded;
      case ByteBuffer buffer -> Utils.toArray(buffer);
      case GenericFixed fixed -> fixed.bytes();
      default -> decoded.toString();
    };
  }
}
