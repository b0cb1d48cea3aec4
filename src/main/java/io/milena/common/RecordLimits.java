package io.milena.common;

/**
 * The limits on the memory for one record. They follow the heap size, because the stored size of a
 * record does not limit its size after decompression, decoding or escaping.
 */
public final class RecordLimits {

  /** The maximum heap size of this process, in bytes. */
  public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /**
   * The size of the largest record that is read into memory: a 64th of the heap, but at least the
   * default of {@code max.message.bytes}.
   */
  public static final int RECORD_BYTES_MAX = Math.clamp(HEAP_BYTES / 64, 1_100_000, 256 << 20);

  /** The maximum size of a record as text, such as JSON. */
  public static final int TEXT_BYTES_MAX = 2 * RECORD_BYTES_MAX;

  private RecordLimits() {}
}
