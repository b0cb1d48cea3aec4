package io.milena.storage.scrub;

/**
 * A range of a segment that begins with a corrupt batch.
 *
 * @param position the file position of the corrupt batch
 * @param endPosition the position of the next batch that is known to be valid, or the size of the
 *     segment. It equals {@code position} if the range has no bytes that could be replaced.
 * @param firstOffset the base offset that the corrupt batch is expected to have
 * @param nextOffset the first offset after the range
 * @param isOffsetCertain whether the range must have held the batches from {@code firstOffset} on,
 *     exactly as their leader wrote them. This is not known if compaction may have changed them.
 * @param isInIndex whether the batches are valid, and only an index is corrupt
 * @param description the file and the problem, for the operator
 */
public record Corruption(
    int position,
    int endPosition,
    long firstOffset,
    long nextOffset,
    boolean isOffsetCertain,
    boolean isInIndex,
    String description) {

  int sizeBytes() {
    return endPosition - position;
  }
}
