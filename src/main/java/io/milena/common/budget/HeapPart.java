package io.milena.common.budget;

/**
 * The uses of the heap other than retained state. {@link MemoryPlan} gives each of them its size.
 */
public enum HeapPart {
  REQUESTS("large requests in progress", Kind.POOLED, 1.0 / 4),
  FETCH_SESSIONS("the partitions of fetch sessions", Kind.POOLED, 1.0 / 8),
  FOLLOWER_RECORDS("records that wait for the disk of a follower", Kind.POOLED, 1.0 / 8),
  INDEX_ENTRIES("the newest index entries of busy replicas", Kind.POOLED, 1.0 / 32),
  SHARE_RECORDS("the records of share groups", Kind.POOLED, 1.0 / 8),
  SHARE_SESSIONS("the partitions of share sessions", Kind.POOLED, 1.0 / 16),
  HTTP_BODIES("HTTP request bodies", Kind.POOLED, 3.0 / 8, 96 << 20),
  HTTP_RESPONSES("records that wait for HTTP requests", Kind.POOLED, 1.0 / 8),
  HTTP_STREAMS("records that wait for HTTP streams", Kind.POOLED, 1.0 / 8),
  HTTP_CONNECTIONS("HTTP connections that have not authenticated", Kind.POOLED, 1.0 / 8, 64 << 20),
  REST_CONSUMERS("the subscriptions of REST consumers", Kind.POOLED, 1.0 / 16),
  LINK_BUFFERS("records that cluster links have fetched", Kind.POOLED, 1.0 / 16),
  MBEANS("MBeans", Kind.POOLED, 1.0 / 16),
  STORED_MANIFESTS("tiered manifests for uploads and backups", Kind.POOLED, 1.0 / 16),
  READ_MANIFESTS("tiered manifests for remote reads", Kind.FIXED, 1.0 / 32),
  DECOMPRESSION("decompressing batches", Kind.FIXED, 1.0 / 64),
  RENDERING("converting records to text", Kind.FIXED, 1.0 / 64),
  VALIDATION("validating records", Kind.FIXED, 1.0 / 64),
  VALIDATION_BLOCKS("decompressing batches for validation", Kind.FIXED, 1.0 / 128),
  SHARE_FILTERS("examining records for share groups", Kind.FIXED, 1.0 / 64),
  SHARE_FILTER_BLOCKS("decompressing batches for share groups", Kind.FIXED, 1.0 / 128);

  /** How a part gets its memory. */
  public enum Kind {
    /** The part has a small guarantee, and takes the rest from the pool while that has room. */
    POOLED,
    /** The part always has its whole limit. */
    FIXED
  }

  private final String description;
  private final Kind kind;
  private final double fraction;
  private final long bytesMax;

  HeapPart(String description, Kind kind, double fraction) {
    this(description, kind, fraction, Long.MAX_VALUE);
  }

  HeapPart(String description, Kind kind, double fraction, long bytesMax) {
    this.description = description;
    this.kind = kind;
    this.fraction = fraction;
    this.bytesMax = bytesMax;
  }

  /** Returns the purpose of the part, as it follows "bytes for" in the log. */
  public String description() {
    return description;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the limit of this part in a heap of the given size. */
  long of(long heapBytes) {
    return Math.min(bytesMax, (long) (heapBytes * fraction));
  }
}
