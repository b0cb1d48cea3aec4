package io.milena.tier.upload;

/**
 * The settings of uploads. Times are in milliseconds.
 *
 * @param intervalMs the time between restore points, and the longest delay of an upload
 * @param graceMs how far back a restore can reach
 * @param retentionCheckMs {@code log.retention.check.interval.ms}
 * @param copiesAllTopics whether topics that are neither tiered, compacted nor internal are copied
 * @param chunkBytes the size at which a chunk ends
 * @param objectBytes the size at which an object ends
 * @param pageEntries the number of chunks in a page of a manifest
 */
public record UploadSettings(
    long intervalMs,
    long graceMs,
    long retentionCheckMs,
    boolean copiesAllTopics,
    int chunkBytes,
    int objectBytes,
    int pageEntries) {
  /** Creates settings with the sizes that suit S3. */
  public UploadSettings(
      long intervalMs, long graceMs, long retentionCheckMs, boolean copiesAllTopics) {
    this(intervalMs, graceMs, retentionCheckMs, copiesAllTopics, 4 << 20, 64 << 20, 256);
  }
}
