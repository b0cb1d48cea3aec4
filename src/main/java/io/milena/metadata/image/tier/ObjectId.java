package io.milena.metadata.image.tier;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import org.jspecify.annotations.Nullable;

/**
 * Identifies an immutable object in the bucket. Its key has all components, so a listing shows
 * which offsets each object holds, and whether it has the right size.
 *
 * @param namespace identifies the cluster that wrote the object, and that alone may delete it
 * @param generation the {@link TierState#generation} in which its upload began
 * @param series identifies one copy of one partition, or is 0 for a restore point
 * @param leaderEpoch the epoch of the leader that wrote it, or {@link #SNAPSHOT_EPOCH}
 * @param baseOffset the start of its chunks, which equals {@code endOffset} if it has none
 * @param endOffset the exclusive end of its chunks and of its manifest, or the time of a restore
 *     point in milliseconds since the epoch
 * @param indexPosition the end of the chunks, where the list of them begins
 * @param manifestPosition the end of that list, where a manifest or a restore point may begin
 * @param digest the first eight bytes of the object's MD5
 */
public record ObjectId(
    long namespace,
    int generation,
    long series,
    int leaderEpoch,
    long baseOffset,
    long endOffset,
    long indexPosition,
    long manifestPosition,
    long sizeBytes,
    long digest) {
  /** Marks an object that ends one restore point with batches that the log does not have. */
  public static final int SNAPSHOT_EPOCH = Integer.MAX_VALUE;

  /** Refers to the enclosing object, which cannot contain its own digest. */
  public static final ObjectId SELF = new ObjectId(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

  /** Returns the offset under which damage to the object's manifest or page is reported. */
  public OffsetSet lastOffset() {
    return OffsetSet.of(endOffset - 1, endOffset);
  }

  /** Serializes this ID. */
  public void write(BytesWriter out) {
    out.fixed(namespace, Long.BYTES);
    out.number(generation);
    out.fixed(series, Long.BYTES);
    out.number(leaderEpoch);
    out.number(baseOffset);
    out.number(endOffset);
    out.number(indexPosition);
    out.number(manifestPosition);
    out.number(sizeBytes);
    out.fixed(digest, Long.BYTES);
  }

  /** Deserializes the output of {@link #write}. */
  public static ObjectId read(BytesReader in) {
    return new ObjectId(
        in.fixed(Long.BYTES),
        in.int32(),
        in.fixed(Long.BYTES),
        in.int32(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.fixed(Long.BYTES));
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
