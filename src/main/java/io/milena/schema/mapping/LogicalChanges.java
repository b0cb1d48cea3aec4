package io.milena.schema.mapping;

import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.Logical;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.data.Temporal;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fields whose stored values a reader would take to mean something else than their writer
 * did. The formats' own rules compare only how values are stored, so they allow a change of scale
 * that turns 12.50 into 0.1250.
 */
public final class LogicalChanges {
  private static final int REASONS_MAX = 50;
  private static final int STEPS_MAX = 2_000_000;

  private final List<String> reasons = new ArrayList<>();
  private final Set<List<Shape>> compared = new HashSet<>();
  private final Deque<String> path = new ArrayDeque<>();
  private int steps;

  private LogicalChanges() {}

  /** Returns the changes between two schemas that are compatible by the rules of their format. */
  public static List<String> between(ParsedSchema reader, ParsedSchema writer) {
    LogicalChanges changes = new LogicalChanges();
    try {
      Map<String, DataType> read = roots(reader);
      roots(writer)
          .forEach((name, written) -> changes.compare(read.getOrDefault(name, written), written));
    } catch (InvalidSchemaException | InvalidPayloadException _) {
      return List.of(); // No record can be read or written with such a schema.
    } catch (StackOverflowError _) {
      return List.of("the schemas are nested too deeply to be compared");
    }
    return changes.steps > STEPS_MAX
        ? List.of("the schemas are too complex to compare")
        : changes.reasons;
  }

  private static Map<String, DataType> roots(ParsedSchema schema) throws InvalidSchemaException {
    return switch (schema) {
      case AvroSchema avro -> Map.of("", AvroTypes.of(avro.schema()));
      case JsonSchema json -> Map.of("", new JsonTypes(Set.of()).of(json));
      case ProtobufSchema protobuf -> ProtobufTypes.messages(protobuf, protobuf.descriptor());
    };
  }

  private void compare(DataType reader, DataType writer) {
    if (++steps > STEPS_MAX
        || reader.shape() == Primitive.ANY
        || writer.shape() == Primitive.NULL) {
      return;
    }
    if (writer.shape() instanceof Union union) {
      if (compared.add(List.of(reader.shape(), union))
          || !(reader.shape() instanceof Shape.Composite)) {
        union.fields().forEach(branch -> compareBranch(reader, branch));
      }
    } else if (reader.shape() instanceof Union) {
      compareBranch(reader, new Field("", writer));
    } else if (reader.logical() != null || writer.logical() != null) {
      if (!preservesMeaning(reader, writer) && reasons.size() < REASONS_MAX) {
        reasons.add(
            "%s is written as %s, and would be read as %s: use a new field for the new type"
                .formatted(
                    path.isEmpty() ? "the value" : "field '" + String.join(".", path) + "'",
                    writer.describe(),
                    reader.describe()));
      }
    } else {
      compareParts(reader.shape(), writer.shape());
    }
  }

  private void compareParts(Shape reader, Shape writer) {
    if (reader instanceof ArrayOf read && writer instanceof ArrayOf written) {
      compare(read.element(), written.element());
    } else if (reader instanceof MapOf read && writer instanceof MapOf written) {
      compare(read.key(), written.key());
      compare(read.value(), written.value());
    } else if (reader instanceof Struct read
        && writer instanceof Struct written
        && compared.add(List.of(read, written))) {
      Map<Object, Field> sources = new HashMap<>();
      written
          .fields()
          .forEach(field -> sources.put(field.number() > 0 ? field.number() : field.name(), field));
      steps += sources.size();
      for (Field field : read.fields()) {
        Stream<?> keys =
            field.number() > 0
                ? Stream.of(field.number())
                : Stream.concat(Stream.of(field.name()), field.aliases().stream());
        keys.map(sources::get)
            .filter(Objects::nonNull)
            .findFirst()
            .ifPresent(source -> {
              path.addLast(field.name());
              compare(field.type(), source.type());
              path.removeLast();
            });
      }
    }
  }

  /** Compares a written branch with the one that reads it: the first that is stored most alike. */
  private void compareBranch(DataType reader, Field written) {
    if (!(reader.shape() instanceof Union union)) {
      compare(reader, written.type());
      return;
    }
    steps += union.fields().size();
    if (steps <= STEPS_MAX) {
      union.fields().stream()
          .filter(branch -> likeness(branch, written) > 0)
          .max(Comparator.comparingInt(branch -> likeness(branch, written)))
          .ifPresent(branch -> compare(branch.type(), written.type()));
    }
  }

  private static int likeness(Field reader, Field writer) {
    Shape read = reader.type().shape();
    Shape written = writer.type().shape();
    int sameName = reader.name().equals(writer.name()) ? 1 : 0;
    if (read instanceof Primitive one && written instanceof Primitive other) {
      boolean isText = Set.of(Primitive.STRING, Primitive.BYTES).containsAll(List.of(one, other));
      return one == other ? 2 + sameName : isText || (one.isNumber() && other.isNumber()) ? 1 : 0;
    } else if (read instanceof Struct one && written instanceof Struct other) {
      return (Identifiers.simple(one.name()).equals(Identifiers.simple(other.name())) ? 3 : 1)
          + sameName;
    }
    return read.getClass() == written.getClass() ? 1 + sameName : 0;
  }

  private static boolean preservesMeaning(DataType reader, DataType writer) {
    // Such a value states its own scale or unit, so the schema's is only a limit.
    boolean isExplicit = writer.shape() instanceof Struct || writer.shape() == Primitive.NUMBER;
    if (reader.logical() instanceof Decimal read && writer.logical() instanceof Decimal written) {
      if (read.scale() == null || written.scale() == null) {
        return read.scale() == null && (isExplicit || written.scale() == null);
      }
      return (isExplicit ? read.scale() >= written.scale() : read.scale().equals(written.scale()))
          && (read.precision() == 0
              || written.precision() == 0
              || read.precision() - read.scale() >= written.precision() - written.scale());
    }
    if (reader.logical() instanceof Temporal read && writer.logical() instanceof Temporal written) {
      return read.kind() == written.kind()
          && (isExplicit
              ? read.unit().compareTo(written.unit()) <= 0
              : read.unit() == written.unit());
    }
    boolean isNumber =
        reader.shape() == Primitive.NUMBER
            && reader.logical() == null
            && writer.shape() == Primitive.NUMBER;
    return isNumber || !(changesValues(reader.logical()) || changesValues(writer.logical()));
  }

  private static boolean changesValues(@Nullable Logical type) {
    return type instanceof Decimal || type instanceof Temporal;
  }
}
