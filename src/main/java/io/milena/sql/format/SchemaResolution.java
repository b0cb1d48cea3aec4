package io.milena.sql.format;

import static java.util.stream.Collectors.toSet;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import io.milena.sql.model.SqlType;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.avro.Schema;

/**
 * Finds the fields of the schema with which a record was written, although another version of the
 * schema has renamed them. Protobuf identifies a field by its number, and Avro by its name and its
 * aliases.
 */
final class SchemaResolution {

  /**
   * A field of a record or message.
   *
   * @param ids the identifiers that it shares with the same field of another version
   * @param nested the fields of its value, of the elements of its array, or of the entries of its
   *     map
   */
  private record Member(String name, Set<String> ids, Supplier<List<Member>> nested) {}

  private SchemaResolution() {}

  /**
   * Returns a type with the field names of the writer's schema.
   *
   * @param name the full name of the record or message that was written
   * @param versions supplies the versions of the subject; it is called only if a field is missing
   * @throws InvalidPayloadException if no version of the record or message has any of the fields
   */
  static SqlType resolve(
      SqlType type, ParsedSchema writer, String name, Supplier<List<ParsedSchema>> versions) {
    List<Member> written = members(writer, name);
    Supplier<List<Member>> known =
        () -> versions.get().stream().flatMap(each -> members(each, name).stream()).toList();
    SqlType resolved = rename(type, written, known);
    if (resolved instanceof SqlType.Struct struct
        && !written.isEmpty()
        && !hasAny(written, struct)
        && !hasAny(known.get(), struct)) {
      throw new InvalidPayloadException("its type " + name + " has none of the columns");
    }
    return resolved;
  }

  private static boolean hasAny(List<Member> members, SqlType.Struct struct) {
    return struct.fields().stream().anyMatch(field -> find(members, field.name()).isPresent());
  }

  private static SqlType rename(SqlType type, List<Member> written, Supplier<List<Member>> known) {
    return switch (type) {
      case SqlType.Struct struct when !written.isEmpty() ->
          new SqlType.Struct(
              struct.fields().stream()
                  .map(field -> rename(field, struct, written, known))
                  .toList());
      case SqlType.ArrayOf array -> new SqlType.ArrayOf(rename(array.element(), written, known));
      case SqlType.MapOf map -> {
        SqlType.Struct entry = MapEntries.entry(map);
        yield new SqlType.MapOf(
            map.key(), rename(entry.fields().getLast(), entry, written, known).type());
      }
      default -> type;
    };
  }

  private static SqlType.Field rename(
      SqlType.Field field,
      SqlType.Struct struct,
      List<Member> written,
      Supplier<List<Member>> known) {
    Optional<Member> sameName = find(written, field.name());
    Member member =
        sameName.or(() -> findRenamed(field.name(), struct, written, known.get())).orElse(null);
    if (member == null) {
      return field;
    }
    Supplier<List<Member>> knownNested =
        () ->
            known.get().stream()
                .filter(other -> !Collections.disjoint(other.ids(), member.ids()))
                .flatMap(other -> other.nested().get().stream())
                .toList();
    return new SqlType.Field(
        sameName.isPresent() ? field.name() : member.name(),
        rename(field.type(), member.nested().get(), knownNested));
  }

  private static Optional<Member> find(List<Member> members, String name) {
    return members.stream()
        .filter(member -> member.name().equalsIgnoreCase(name))
        .max(Comparator.comparing(member -> member.name().equals(name)));
  }

  /** A field that the struct also has under its written name is not read a second time. */
  private static Optional<Member> findRenamed(
      String name, SqlType.Struct struct, List<Member> written, List<Member> known) {
    Set<String> ids =
        Stream.concat(
                Stream.of(name.toUpperCase(Locale.ROOT)),
                known.stream()
                    .filter(other -> other.name().equalsIgnoreCase(name))
                    .flatMap(other -> other.ids().stream()))
            .collect(toSet());
    return written.stream()
        .filter(member -> !Collections.disjoint(member.ids(), ids))
        .filter(member -> !hasAny(List.of(member), struct))
        .findFirst();
  }

  private static List<Member> members(ParsedSchema schema, String name) {
    try {
      return switch (schema) {
        case AvroSchema avro -> members(avro.schema());
        case ProtobufSchema protobuf ->
            SchemaTypes.withNested(protobuf.descriptor().getMessageTypes())
                .filter(message -> message.getFullName().equals(name))
                .flatMap(message -> members(message).stream())
                .toList();
        default -> List.of();
      };
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException("the schema cannot be used: " + invalid.getMessage());
    }
  }

  private static List<Member> members(Schema schema) {
    return switch (schema.getType()) {
      case RECORD -> schema.getFields().stream().map(SchemaResolution::member).toList();
      case ARRAY -> members(schema.getElementType());
      case MAP ->
          members(schema.getValueType()).isEmpty()
              ? List.of()
              : List.of(member(new Schema.Field(MapEntries.VALUE, schema.getValueType())));
      case UNION -> {
        List<Schema> branches =
            schema.getTypes().stream().filter(each -> !each.isNullable()).toList();
        yield branches.size() == 1 ? members(branches.getFirst()) : List.of();
      }
      default -> List.of();
    };
  }

  private static Member member(Schema.Field field) {
    return new Member(
        field.name(),
        Stream.concat(Stream.of(field.name()), field.aliases().stream())
            .map(name -> name.toUpperCase(Locale.ROOT))
            .collect(toSet()),
        () -> members(field.schema()));
  }

  private static List<Member> members(Descriptor message) {
    return message.getFields().stream()
        .map(field ->
            new Member(field.getName(), Set.of("#" + field.getNumber()), () -> members(field)))
        .toList();
  }

  private static List<Member> members(FieldDescriptor field) {

    return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
        ? members(field.getMessageType())
        : List.of();
  }
}
