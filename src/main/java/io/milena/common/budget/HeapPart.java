package io.milena.common.budget;

/**
 * The uses of the heap other than retained state. {@link MemoryPlan} gives each of them its size.
 */
public enum HeapPart {
  REQUESTS("Decoded requests that have no response yet", Kind.POOLED, 4),
  FETCH_SESSIONS("Partitions of fetch sessions", Kind.POOLED, 8),
  FOLLOWER_RECORDS("Fetched records that wait for a follower's disk", Kind.POOLED, 8),
  SHARE_RECORDS("Records that share groups hold", Kind.POOLED, 8),
  SHARE_SESSIONS("Partitions of share sessions", Kind.POOLED, 16),
  HTTP_BODIES("HTTP request bodies", Kind.POOLED, 2),
  HTTP_RESPONSES("Records that wait for HTTP requests", Kind.POOLED, 8),
  HTTP_STREAMS("Records that wait for HTTP streams", Kind.POOLED, 8),
  HTTP_CONNECTIONS("HTTP connections that have not authenticated", Kind.POOLED, 8),
  REST_CONSUMERS("Subscriptions of REST consumers", Kind.POOLED, 16),
  LINK_BUFFERS("Records that cluster links have fetched", Kind.POOLED, 16),
  MBEANS("MBeans", Kind.POOLED, 16),
  STORED_MANIFESTS("Manifests of tiered storage, for uploads and backups", Kind.FIXED, 64),
  READ_MANIFESTS("Manifests of tiered storage, for remote reads", Kind.FIXED, 64),
  DECOMPRESSION("Decompressing batches", Kind.FIXED, 64),
  RENDERING("Converting records to text", Kind.FIXED, 64),
  VALIDATION("Validating records", Kind.FIXED, 64),
  VALIDATION_BLOCKS("Decompressing batches for validation", Kind.FIXED, 128),
  SHARE_FILTERS("Examining records for share groups", Kind.FIXED, 64),
  SHARE_FILTER_BLOCKS("Decompressing batches for share groups", Kind.FIXED, 128);

  /** How a part gets its memory. */
  public enum Kind {
    /** The part has a small guarantee, and takes the rest from the pool while that has room. */
    POOLED,
    /** The part always has its whole limit. */
    FIXED
  }

  private final String description;
  private final Kind kind;
  private final int divisor;

  HeapPart(String description, Kind kind, int divisor) {
    this.description = description;
    this.kind = kind;
    this.divisor = divisor;
  }

  /** Returns what the part holds, as a capitalized phrase. */
  public String description() {
    return description;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the number by which the heap is divided for the limit of this part. */
  int divisor() {
    return divisor;
  }
}
