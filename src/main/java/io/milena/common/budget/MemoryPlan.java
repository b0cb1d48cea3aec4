package io.milena.common.budget;

/**
 * Divides the memory of a node. It is the only class of a node that reads the heap size. All sizes
 * are in bytes, and none depends on the garbage collector.
 *
 * <p>The heap consists of the node itself, space for the collector, the guarantee of each {@link
 * HeapPart}, the reserves for retained state, and one pool. Retained state and the pooled parts
 * draw on that pool, so any of them can be large, but not all at once.
 *
 * @param heapBytes the maximum heap size, as the JVM reports it
 * @param requestBufferBytes {@code queued.max.request.bytes}, which is outside the heap
 */
public record MemoryPlan(long heapBytes, long requestBufferBytes) {

  /** The heap of a node that has no partitions. */
  public static final long NODE_BYTES = 16 << 20;

  /**
   * The default of {@code queued.max.request.bytes}, which is unbounded in Kafka. It is enough for
   * 40 producers with five full batches in flight each.
   */
  public static final long DEFAULT_REQUEST_BUFFER_BYTES = 200L << 20;

  /**
   * The number of {@link HeapBudget}s of a node: two for each of the three coordinators, one for
   * producers, and one for group configurations.
   */
  static final int STATE_RESERVES = 8;

  /** The native memory that a process retains in free request buffers while it is idle. */
  public static final long FREE_BUFFER_BYTES = 32L << 20;

  private static final long JVM_BYTES = 300L << 20;

  /** Returns the plan for a heap of this size, with the default request buffers. */
  public static MemoryPlan ofHeap(long heapBytes) {
    return new MemoryPlan(heapBytes, DEFAULT_REQUEST_BUFFER_BYTES);
  }

  /** Returns the plan for the heap of this process, with the default request buffers. */
  public static MemoryPlan ofProcess() {
    return ofHeap(Runtime.getRuntime().maxMemory());
  }

  /** Returns this plan with another value of {@code queued.max.request.bytes}. */
  public MemoryPlan withRequestBuffers(long bytes) {
    return new MemoryPlan(heapBytes, bytes);
  }

  /** Returns what a {@link SharedBudget} of this capacity can hold, including its reserve. */
  public static long withReserve(long capacity) {
    return capacity + capacity / 2;
  }

  // ---- the heap

  private long dividedBytes() {
    return Math.max(0, heapBytes - NODE_BYTES);
  }

  /** Returns the heap that stays free for the collector, even if all budgets are full. */
  public long collectorBytes() {
    return dividedBytes() / 10;
  }

  /** Returns the capacity of a part while the pool has room. */
  public long limitBytes(HeapPart part) {
    return part.of(part.kind() == HeapPart.Kind.FIXED ? dividedBytes() : heapBytes);
  }

  /** Returns the capacity of a part while the pool is empty. */
  public long guaranteedBytes(HeapPart part) {
    return part.kind() == HeapPart.Kind.FIXED
        ? limitBytes(part)
        : Math.min(limitBytes(part), dividedBytes() / 256);
  }

  /**
   * Returns the most retained state that a node loads: replicas, metadata, producers, groups,
   * transactions and schemas. Together with the node itself, it is two thirds of the heap. With
   * more long-lived objects, the serial collector runs only full collections, and G1 has little
   * room to evacuate.
   */
  public long loadableStateBytes() {
    return Math.max(0, heapBytes / 3 * 2 - NODE_BYTES);
  }

  /** Returns the retained state up to which any client may add more. */
  public long admittedStateBytes() {
    return loadableStateBytes() / 10 * 9;
  }

  /** Returns the capacity of each {@link HeapBudget}, which applies beyond the admitted state. */
  public long stateReserveBytes() {
    return loadableStateBytes() / 128;
  }

  /** Returns what all {@link HeapBudget}s can hold together. */
  public long stateReservesBytes() {
    return STATE_RESERVES * withReserve(stateReserveBytes());
  }

  /**
   * Returns the number of producers from which a partition has a {@link HeapBudget} of its own,
   * because compaction and DescribeProducers copy its state.
   */
  public long partitionProducersMax() {
    return heapBytes / 4096;
  }

  /** Returns the most partitions of groups whose lag the metrics hold, at about 500 bytes each. */
  public long measuredLagsMax() {
    return heapBytes / (32 << 10);
  }

  /** Returns the size from which group configurations have a {@link HeapBudget}. */
  public long groupConfigBytes() {
    return heapBytes / 16;
  }

  /** Returns the limit on schemas, and separately on their settings. */
  public long schemaBytes() {
    return heapBytes / 8;
  }

  /** Returns the heap that retained state and the pooled parts share. */
  public long poolBytes() {
    long bytes = dividedBytes() - collectorBytes() - stateReservesBytes();
    for (HeapPart part : HeapPart.values()) {
      long guaranteed = guaranteedBytes(part);
      bytes -= part.kind() == HeapPart.Kind.FIXED ? guaranteed : withReserve(guaranteed);
    }
    return bytes;
  }

  /**
   * Returns the most Kafka connections that have neither authenticated nor sent a request. Each can
   * use 32 KiB during a TLS handshake.
   */
  public int unauthenticatedConnectionsMax() {
    return (int) (heapBytes / (64 << 10));
  }

  /** Returns the most partitions that download their logs at once, each with a few chunks. */
  public int restoresMax() {
    return Math.clamp(heapBytes >> 26, 1, 8);
  }

  /** Returns the most tiered objects that are repaired at once, each with a few chunks. */
  public int tierRepairsMax() {
    return Math.clamp(heapBytes >> 27, 1, 4);
  }

  // ---- native memory

  /** Returns the allowance for the JVM: classes, compiled code, stacks and collector tables. */
  public long jvmBytes() {
    return JVM_BYTES + heapBytes / 16;
  }

  /** Returns the memory outside the heap, including the reserve of the request buffers. */
  public long nativeBytes() {
    return withReserve(requestBufferBytes) + FREE_BUFFER_BYTES + jvmBytes();
  }

  /** Returns the most resident memory of the process, without the page cache. */
  public long residentBytes() {
    return heapBytes + nativeBytes();
  }
}
