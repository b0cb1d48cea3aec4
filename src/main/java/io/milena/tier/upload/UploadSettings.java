package io.milena.tier.upload;

import io.milena.tier.format.Extent;

/**
 * The settings of uploads. Times are in milliseconds.
 *
 * @param intervalMs the time between restore points, and the longest delay of an upload
 * @param graceMs how far back a restore can reach
 * @param retentionCheckMs {@code log.retention.check.interval.ms}
 * @param copiesAllTopics whether topics that are neither tiered, compacted nor internal are copied
 * @param isDrill whether restored records stay in the objects of the original cluster
 * @param chunkBytes the size at which a chunk ends
 * @param objectBytes the size at which an object ends
 * @param pageEntries the number of chunks in a page of a manifest
 */
public record UploadSettings(
    long intervalMs,
    long graceMs,
    long retentionCheckMs,
    boolean copiesAllTopics,
    boolean isDrill,
    int chunkBytes,
    int objectBytes,
    int pageEntries) {
  /** Creates settings with the sizes that suit S3. */
  public UploadSettings(
      long intervalMs,
      long graceMs,
      long retentionCheckMs,
      boolean copiesAllTopics,
      boolean isDrill) {
    this(intervalMs, graceMs, retentionCheckMs, copiesAllTopics, isDrill, 4 << 20, 64 << 20, 256);
  }

  /**
   * Returns how much of a step's {@code objectBytes} a chunk uses. A small one still costs a
   * request.
   */
  long workOf(Extent chunk) {
    return Math.max(chunk.sizeBytes(), chunkBytes / 8);
  }
}
