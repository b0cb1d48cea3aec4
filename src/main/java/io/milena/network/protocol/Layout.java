package io.milena.network.protocol;

import io.milena.common.protocol.KeyedLists;
import io.milena.common.protocol.MessageField;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a message or of one of its fields in one version. It finds the lengths of all
 * lists without allocating them. It must follow the bytes exactly as the generated decoders do.
 */
sealed interface Layout {

  /** The counts that {@link #skip} collects. */
  final class Counts {
    /** The entries of all lists, except those of single bytes, and the tagged fields. */
    long entries;

    /** The size of all strings and bytes. Records are not copied out of the network buffer. */
    long copiedBytes;

    boolean hasLongKeyedList;
  }

  /**
   * Moves past the field, and counts its entries.
   *
   * @throws RuntimeException if the bytes are malformed
   */
  void skip(ByteBuffer bytes, Counts counts);

  /** Copies the field with at most {@code entriesMax} entries of each list. */
  default void copy(ByteBuffer bytes, ByteBuffer target, int entriesMax) {
    int start = bytes.position();
    skip(bytes, new Counts());
    target.put(bytes.slice(start, bytes.position() - start));
  }

  /** Numbers, booleans and UUIDs. */
  record Fixed(int sizeBytes) implements Layout {
    @Override
    public void skip(ByteBuffer bytes, Counts counts) {
      advance(bytes, sizeBytes);
    }
  }

  /**
   * A string, bytes or records.
   *
   * @param lengthBytes the size of the length, or 0 for the varint of a flexible version (KIP-482)
   */
  record Sized(int lengthBytes, boolean isRecords) implements Layout {
    @Override
    public void skip(ByteBuffer bytes, Counts counts) {
      int sizeBytes = Math.max(0, readLength(bytes, lengthBytes));
      counts.copiedBytes += isRecords ? 0 : sizeBytes;
      advance(bytes, sizeBytes);
    }
  }

  /**
   * A list.
   *
   * @param lengthBytes as in {@link Sized}
   * @param keyed the field of the generated class, if it is one of the {@link KeyedLists}
   */
  record Entries(int lengthBytes, Layout entry, @Nullable MessageField keyed) implements Layout {
    @Override
    public void skip(ByteBuffer bytes, Counts counts) {
      int size = Math.max(0, readLength(bytes, lengthBytes));
      counts.hasLongKeyedList |= keyed != null && size > KeyedLists.SHORT_MAX;
      if (entry instanceof Fixed(int sizeBytes)) {
        advance(bytes, (long) size * sizeBytes);
        // Boxed bytes are shared, so each one takes only a reference.
        counts.entries += sizeBytes == 1 ? size / 32 : size;
        return;
      }
      counts.entries += size;
      for (int i = 0; i < size; i++) {
        entry.skip(bytes, counts);
      }
    }

    @Override
    public void copy(ByteBuffer bytes, ByteBuffer target, int entriesMax) {
      int size = readLength(bytes, lengthBytes);
      int copied = Math.clamp(size, -1, entriesMax);
      if (lengthBytes == 0) {
        ByteUtils.writeUnsignedVarint(copied + 1, target);
      } else {
        target.putInt(copied);
      }
      Counts ignored = new Counts();
      for (int i = 0; i < size; i++) {
        if (i < copied) {
          entry.copy(bytes, target, entriesMax);
        } else {
          entry.skip(bytes, ignored);
        }
      }
    }
  }

  /** A message or a nested structure. */
  record Struct(boolean isNullable, List<Layout> fields) implements Layout {
    @Override
    public void skip(ByteBuffer bytes, Counts counts) {
      if (!isNullable || bytes.get() >= 0) {
        for (int i = 0; i < fields.size(); i++) {
          // Every request passes here. The compiler inlines a call with at most two receiver types.
          Layout field = fields.get(i);
          if (field instanceof Fixed fixed) {
            fixed.skip(bytes, counts);
          } else if (field instanceof Sized sized) {
            sized.skip(bytes, counts);
          } else {
            field.skip(bytes, counts);
          }
        }
      }
    }

    @Override
    public void copy(ByteBuffer bytes, ByteBuffer target, int entriesMax) {
      byte presence = isNullable ? bytes.get() : 1;
      if (isNullable) {
        target.put(presence);
      }
      if (presence >= 0) {
        fields.forEach(field -> field.copy(bytes, target, entriesMax));
      }
    }
  }

  /** The tagged fields at the end of a structure (KIP-482). */
  record Tagged(Map<Integer, Layout> known) implements Layout {
    @Override
    public void skip(ByteBuffer bytes, Counts counts) {
      for (int left = ByteUtils.readUnsignedVarint(bytes); left > 0; left--) {
        counts.entries++;
        Layout field = known.get(ByteUtils.readUnsignedVarint(bytes));
        int sizeBytes = ByteUtils.readUnsignedVarint(bytes);
        if (field == null) {
          counts.copiedBytes += Integer.toUnsignedLong(sizeBytes);
          advance(bytes, Integer.toUnsignedLong(sizeBytes));
        } else {
          // The generated decoders ignore the declared size of a field that they know.
          field.skip(bytes, counts);
        }
      }
    }
  }

  /** Returns the layout of a generated class in the version of a schema. */
  static Struct of(Schema schema, Class<?> type) {
    List<Layout> fields = new ArrayList<>();
    for (BoundField bound : schema.fields()) {
      Layout next = of(bound.def.type, bound.def.name, type);
      if (next instanceof Fixed(int added)
          && !fields.isEmpty()
          && fields.getLast() instanceof Fixed(int earlier)) {
        fields.set(fields.size() - 1, new Fixed(earlier + added));
      } else {
        fields.add(next);
      }
    }
    return new Struct(schema.isNullable(), List.copyOf(fields));
  }

  private static Layout of(Type type, String name, Class<?> owner) {
    if (type instanceof TaggedFields tagged) {
      Map<Integer, Layout> known = new HashMap<>();
      tagged.fields().forEach((tag, field) -> known.put(tag, of(field.type, field.name, owner)));
      return new Tagged(Map.copyOf(known));
    }
    if (type instanceof Schema schema) {
      return of(schema, MessageField.of(owner, name).valueType());
    }
    if (type.isArray()) {
      MessageField field = MessageField.of(owner, name);
      return new Entries(
          type instanceof CompactArrayOf ? 0 : Integer.BYTES,
          of(type.arrayElementType().orElseThrow(), name, owner),
          field.isKeyedList() ? field : null);
    }
    String typeName = type.toString();
    if (typeName.matches(".*(STRING|BYTES|RECORDS)")) {
      int lengthBytes = typeName.endsWith("STRING") ? Short.BYTES : Integer.BYTES;
      return new Sized(
          typeName.startsWith("COMPACT_") ? 0 : lengthBytes, typeName.endsWith("RECORDS"));
    }
    return new Fixed(
        switch (typeName) {
          case "BOOLEAN", "INT8" -> 1;
          case "INT16", "UINT16" -> 2;
          case "INT32", "UINT32" -> 4;
          case "INT64", "FLOAT64" -> 8;
          case "UUID" -> 16;
          default -> throw new IllegalArgumentException("Unknown protocol type " + typeName);
        });
  }

  /** Reads the length of a string, bytes or a list, which is negative for null. */
  static int readLength(ByteBuffer bytes, int lengthBytes) {
    return switch (lengthBytes) {
      case 0 -> ByteUtils.readUnsignedVarint(bytes) - 1;
      case Short.BYTES -> bytes.getShort();
      default -> bytes.getInt();
    };
  }

  private static void advance(ByteBuffer bytes, long count) {
    if (count > bytes.remaining()) {
      throw new BufferUnderflowException();
    }
    bytes.position(bytes.position() + (int) count);
  }
}
