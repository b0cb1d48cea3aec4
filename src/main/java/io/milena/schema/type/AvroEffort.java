package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.IdentityHashMap;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the work of an Avro library call in advance, because the library has no limits. A chain
 * of n records that each use the previous one twice costs it 2^n steps or messages.
 */
final class AvroEffort {

  private static final int STEPS_MAX = 500_000;
  private static final int MESSAGES_MAX = 5_000_000;

  private final IdentityHashMap<Schema, IdentityHashMap<Schema, Long>> compared =
      new IdentityHashMap<>();
  private long steps;
  private long messages;

  /** Returns whether one more default value can be checked within the limit. */
  boolean allowsDefault(Schema schema, @Nullable JsonNode value) {
    if (++steps > STEPS_MAX || value == null) {
      return steps <= STEPS_MAX;
    }
    return switch (schema.getType()) {
      case UNION -> schema.getTypes().stream().allMatch(each -> allowsDefault(each, value));
      case ARRAY ->
          value.valueStream().allMatch(each -> allowsDefault(schema.getElementType(), each));
      case MAP -> value.valueStream().allMatch(each -> allowsDefault(schema.getValueType(), each));
      case RECORD ->
          !value.isObject()
              || schema.getFields().stream()
                  .allMatch(each ->
                      allowsDefault(
                          each.schema(),
                          value.has(each.name())
                              ? value.get(each.name())
                              : Accessor.defaultValue(each)));
      default -> true;
    };
  }

  /** Returns whether two schemas can be compared within the limits. */
  boolean allowsComparison(Schema reader, Schema writer) {
    var _ = messages(reader, writer);
    return !isSpent();
  }

  private boolean isSpent() {
    return steps > STEPS_MAX || messages > MESSAGES_MAX;
  }

  /** Returns how many incompatibilities the library may retain for a pair of schemas. */
  private long messages(Schema reader, Schema writer) {
    steps++;
    if (isSpent()) {
      return 0;
    }
    IdentityHashMap<Schema, Long> ofReader =
        compared.computeIfAbsent(reader, _ -> new IdentityHashMap<>(1));
    Long known = ofReader.putIfAbsent(writer, 0L);
    if (known != null) {
      return known;
    }
    long count = 1 + within(reader, writer);
    ofReader.put(writer, count);
    messages += count;
    return count;
  }

  private long within(Schema reader, Schema writer) {
    if (writer.isUnion()) {
      return writer.getTypes().stream().mapToLong(each -> messages(reader, each)).sum();
    }
    if (reader.isUnion()) {
      // For a reader's union, the library reports only whether any branch matches.
      return Math.min(
          1, reader.getTypes().stream().mapToLong(each -> messages(each, writer)).sum());
    }
    return reader.getType() != writer.getType()
        ? 0
        : switch (reader.getType()) {
          case ARRAY -> messages(reader.getElementType(), writer.getElementType());
          case MAP -> messages(reader.getValueType(), writer.getValueType());
          case RECORD ->
              reader.getFields().stream()
                  .mapToLong(each -> {
                    Schema.Field written = SchemaCompatibility.lookupWriterField(writer, each);
                    steps++;
                    return written == null ? 1 : messages(each.schema(), written.schema());
                  })
                  .sum();
          case ENUM -> {
            // A single message may list all symbols.
            if (!reader.getEnumSymbols().equals(writer.getEnumSymbols())) {
              messages += writer.getEnumSymbols().stream().mapToLong(String::length).sum();
            }
            yield 0;
          }
          default -> 0;
        };
  }
}
