package io.milena.common.budget;

/**
 * The limits on the memory for one record, batch, request or response. They follow the heap of the
 * process, because the stored size of a record does not limit its size after decompression,
 * decoding or escaping. They are constants, because the tools use the same codecs as a node.
 */
public final class RecordLimits {

  private static final MemoryPlan PLAN = MemoryPlan.ofProcess();

  /**
   * The size of the largest record that is read into memory: a 64th of the heap, but at least the
   * default of {@code max.message.bytes}.
   */
  public static final int RECORD_BYTES_MAX =
      Math.clamp(PLAN.heapBytes() / 64, 1_100_000, 256 << 20);

  /** The maximum size of a record as text, such as JSON. */
  public static final int TEXT_BYTES_MAX = 2 * RECORD_BYTES_MAX;

  /** The most tokens of a JSON document. A tree takes up to 50 bytes for each token. */
  public static final long JSON_TOKENS_MAX = PLAN.heapBytes() / 512;

  /** The maximum size of a snappy block, which is decompressed as a whole. */
  public static final long BLOCK_BYTES_MAX = Math.min(64 << 20, PLAN.heapBytes() / 16);

  /** The most heap that one decoded request, or one response of another cluster, may need. */
  public static final long MESSAGE_BYTES_MAX = PLAN.limitBytes(HeapPart.REQUESTS);

  private RecordLimits() {}
}
