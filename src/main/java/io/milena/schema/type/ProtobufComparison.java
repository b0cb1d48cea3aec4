package io.milena.schema.type;

import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Whether what was written with one Protobuf file can be read with another. Fields go by their
 * numbers: names may change.
 */
final class ProtobufComparison {

  private final ProtobufSchema writer;
  private final ProtobufSchema reader;
  private final List<String> differences = new ArrayList<>();

  ProtobufComparison(ProtobufSchema writer, ProtobufSchema reader) {
    this.writer = writer;
    this.reader = reader;
  }

  /** Why not; empty if so. */
  List<String> differences() {
    if (!Objects.equals(writer.file().getPackageName(), reader.file().getPackageName())) {
      return List.of(
          "the package %s is %s now"
              .formatted(writer.file().getPackageName(), reader.file().getPackageName()));
    }
    Map<String, MessageElement> now = reader.messages();
    writer
        .messages()
        .forEach((name, message) -> {
          MessageElement other = now.get(name);
          if (other == null) {
            differences.add("the message " + name + " is gone");
          } else {
            compare(name, message, other);
          }
        });
    writer
        .types()
        .forEach((name, type) -> {
          if (!now.containsKey(name)
              && type instanceof MessageElement imported
              && reader.types().get(name) instanceof MessageElement other
              && !imported.equals(other)) {
            compare(name, imported, other);
          }
        });
    return differences;
  }

  private void compare(String name, MessageElement before, MessageElement now) {
    Map<Integer, FieldElement> former = byNumber(before);
    Map<Integer, FieldElement> present = byNumber(now);
    Set<Integer> all = new HashSet<>(former.keySet());
    all.addAll(present.keySet());
    for (int number : all.stream().sorted().toList()) {
      FieldElement one = former.get(number);
      FieldElement other = present.get(number);
      if (isRequired(one) != isRequired(other)) {
        differences.add("%s: a required field %d was added or removed".formatted(name, number));
      }
      if (one != null && other != null) {
        compare(name, one, other);
      }
    }
    for (OneOfElement choice : now.getOneOfs()) {
      compare(name, before, choice, present.keySet());
    }
  }

  private static Map<Integer, FieldElement> byNumber(MessageElement message) {
    Map<Integer, FieldElement> fields = new HashMap<>();
    ProtobufSchema.fields(message).forEach(field -> fields.put(field.getTag(), field));
    return fields;
  }

  private static boolean isRequired(@Nullable FieldElement field) {
    return field != null && field.getLabel() == Field.Label.REQUIRED;
  }

  private void compare(String message, FieldElement before, FieldElement now) {
    ProtobufType written = ProtobufType.of(before.getType(), message, writer);
    ProtobufType read = ProtobufType.of(now.getType(), message, reader);
    String field = "%s.%s = %d".formatted(message, now.getName(), now.getTag());
    if (!read.reads(written)) {
      differences.add("%s: %s is %s now".formatted(field, before.getType(), now.getType()));
    } else if (read.kind() != ProtobufType.Kind.BYTES
        && (before.getLabel() == Field.Label.REPEATED)
            != (now.getLabel() == Field.Label.REPEATED)) {
      differences.add(field + ": it is repeated in one of them only");
    }
  }

  /** Of a choice only one member is kept: those that were set together before would be lost. */
  private void compare(
      String message, MessageElement before, OneOfElement choice, Set<Integer> present) {
    Set<Integer> members = numbers(choice);
    Set<String> origins = new HashSet<>();
    for (FieldElement each : before.getFields()) {
      if (members.contains(each.getTag())) {
        origins.add("field " + each.getName());
      }
    }
    for (OneOfElement former : before.getOneOfs()) {
      Set<Integer> numbers = numbers(former);
      if (numbers.stream().anyMatch(members::contains)) {
        origins.add("oneof " + former.getName());
      }
      if (former.getName().equals(choice.getName()) && !present.containsAll(numbers)) {
        differences.add("%s: the oneof %s has lost a member".formatted(message, choice.getName()));
      }
    }
    if (origins.size() > 1) {
      differences.add(
          "%s: the oneof %s has members that did not exclude each other"
              .formatted(message, choice.getName()));
    }
  }

  private static Set<Integer> numbers(OneOfElement choice) {
    Set<Integer> numbers = new HashSet<>();
    choice.getFields().forEach(field -> numbers.add(field.getTag()));
    return numbers;
  }
}
