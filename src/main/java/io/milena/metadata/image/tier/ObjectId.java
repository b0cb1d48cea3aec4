package io.milena.metadata.image.tier;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import org.jspecify.annotations.Nullable;

/**
 * Identifies an immutable object in the bucket.
 *
 * @param namespace identifies the cluster that wrote the object, and that alone may delete it
 * @param generation the {@link TierState#generation} in which its upload began
 * @param serial a random number
 */
public record ObjectId(long namespace, int generation, long serial) {
  /** Serializes this ID. */
  public void write(BytesWriter out) {
    out.fixed(namespace, Long.BYTES);
    out.number(generation);
    out.fixed(serial, Long.BYTES);
  }

  /** Deserializes the output of {@link #write}. */
  public static ObjectId read(BytesReader in) {
    return new ObjectId(in.fixed(Long.BYTES), in.int32(), in.fixed(Long.BYTES));
  }

  static void writeNullable(BytesWriter out, @Nullable ObjectId id) {
    out.bool(id != null);
    if (id != null) {
      id.write(out);
    }
  }

  static @Nullable ObjectId readNullable(BytesReader in) {
    return in.bool() ? read(in) : null;
  }
}
