package io.milena.http.transport;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.SharedBudget;

/**
 * One holder's share of the memory for records on their way to HTTP clients. This class is
 * thread-safe.
 *
 * <p>The size of a record's text is known only afterwards, so a reader checks {@link
 * #hasCapacityFor} before each record, and then adds what it has produced.
 */
public final class ResponseMemory {

  private static final long SMALL_BYTES = 256 * 1024;

  private final SharedBudget budget;
  private final String tenant;
  private long bytes;

  private ResponseMemory(SharedBudget budget, String tenant) {
    this.tenant = tenant;
    this.budget = budget;
  }

  /** Returns an empty share for a take, a search, a reply or the poll of a REST consumer. */
  public static ResponseMemory ofRequest(NodeMemory memory, String tenant) {
    return new ResponseMemory(memory.budget(HeapPart.HTTP_RESPONSES), tenant);
  }

  /** Returns an empty share for a stream. Its client may stop reading for a long time. */
  public static ResponseMemory ofStream(NodeMemory memory, String tenant) {
    return new ResponseMemory(memory.budget(HeapPart.HTTP_STREAMS), tenant);
  }

  /** Returns the highest capacity of the budget that this share belongs to. */
  public long limitBytes() {
    return budget.limit();
  }

  /** Returns whether a new holder in the same budget would have no room for large data. */
  public boolean isShort() {
    return budget.isReachedBy(2 * budget.total());
  }

  /**
   * Returns whether this holder may continue with data of this size. Large data may use only half
   * of the budget, so that the clients that do not read it cannot stop all others. The holder's own
   * share does not count, because no retry would free it, so the holder must limit that share.
   * Beyond that, the tenant has its fair share, of which large data may also use half.
   */
  public synchronized boolean hasCapacityFor(long sizeBytes) {
    boolean isLarge = sizeBytes > SMALL_BYTES;
    return !budget.isReachedBy((budget.total() - bytes) * (isLarge ? 2 : 1))
        || budget.isWithinShare(tenant, sizeBytes, isLarge ? 50 : 100);
  }

  /** Reports that this holder had no capacity, and returns the reason for its error message. */
  public String rejection() {
    return budget.rejection(tenant);
  }

  /** Increases this share. */
  public synchronized void add(long more) {
    resize(bytes + more);
  }

  /** Sets the size of this share, which must end at 0. */
  public synchronized void resize(long sizeBytes) {
    if (sizeBytes != bytes) {
      budget.add(tenant, sizeBytes - bytes);
      bytes = sizeBytes;
    }
  }
}
