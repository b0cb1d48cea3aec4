package io.milena.schema.mapping;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.DescriptorProtos.DescriptorProto.ReservedRange;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.milena.schema.data.Field;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the fields of one derived Protobuf message. A field keeps its own number, or the one that
 * it had in the previous schema. The numbers of dropped fields are reserved, because old records
 * would otherwise be read into another field.
 */
final class FieldNumbers {
  private final Map<String, Integer> numbers = new HashMap<>();

  /** The first number of each reserved range, and the number after it. */
  private final TreeMap<Integer, Integer> reserved = new TreeMap<>();

  FieldNumbers(List<Field> fields, @Nullable Descriptor previous) {
    Set<Integer> taken = new HashSet<>();
    for (Field field : fields) {
      if (field.number() > 0 && taken.add(field.number())) {
        numbers.put(field.name(), field.number());
      }
    }
    int next = 1;
    if (previous != null && taken.isEmpty()) {
      Set<String> names = fields.stream().map(Field::name).collect(Collectors.toSet());
      for (ReservedRange range : previous.toProto().getReservedRangeList()) {
        reserved.put(range.getStart(), range.getEnd());
      }
      for (FieldDescriptor field : previous.getFields()) {
        next = Math.max(next, field.getNumber() + 1);
        if (names.contains(field.getName())) {
          numbers.put(field.getName(), field.getNumber());
        } else {
          reserved.put(field.getNumber(), field.getNumber() + 1);
        }
      }
    }
    for (Field field : fields) {
      if (!numbers.containsKey(field.name())) {
        next = firstFree(next, taken);
        numbers.put(field.name(), next++);
      }
    }
  }

  private int firstFree(int from, Set<Integer> taken) {
    int number = from;
    while (true) {
      Map.Entry<Integer, Integer> range = reserved.floorEntry(number);
      if (range != null && number < range.getValue()) {
        number = range.getValue();
      } else if (taken.contains(number)) {
        number++;
      } else {
        return number;
      }
    }
  }

  int of(Field field) {
    return requireNonNull(numbers.get(field.name()));
  }

  /** Returns the {@code reserved} statement, or an empty string. */
  String reservedStatement() {
    return reserved.isEmpty()
        ? ""
        : reserved.entrySet().stream()
            .map(range ->
                range.getKey()
                    + (range.getValue() > range.getKey() + 1
                        ? " to " + (range.getValue() - 1)
                        : ""))
            .collect(Collectors.joining(", ", "reserved ", ";\n"));
  }
}
