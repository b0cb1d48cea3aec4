package io.milena.common.budget;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the growth of one kind of state that a node retains for its clients, such as groups. The
 * state can grow freely until memory is scarce. From then on, its growth is charged to a small
 * {@link SharedBudget}. The tenant that is filling the heap soon exhausts its share, and the others
 * can still grow a little. The charges are dropped when memory is no longer scarce.
 *
 * <p>Each charge has an <em>owner</em>, which is any object that identifies the state, such as a
 * group ID. When an owner shrinks, its tenants are refunded. This class is thread-safe.
 */
public final class HeapBudget {

  private static final Logger LOG = LoggerFactory.getLogger(HeapBudget.class);

  private final String subject;
  private final NodeMemory memory;
  private final BooleanSupplier isScarce;
  private final SharedBudget budget;

  // Guarded by this.
  private final Map<Object, Map<String, Long>> bytesByOwnerAndTenant = new HashMap<>();
  private boolean hasWarned;

  /**
   * Creates a budget that applies while the heap is nearly full.
   *
   * @param state the state as a plural noun, such as "new groups"
   */
  public static HeapBudget of(String state, NodeMemory memory) {
    return new HeapBudget(state + " while the node's heap is nearly full", memory, () -> false);
  }

  /**
   * Creates a budget that also applies on a condition of its own.
   *
   * @param subject the state and the condition, as they follow "bytes for" in the log
   * @param isScarce whether the budget applies although the heap has room
   */
  public HeapBudget(String subject, NodeMemory memory, BooleanSupplier isScarce) {
    this.memory = memory;
    this.subject = subject;
    this.isScarce = isScarce;
    this.budget = new SharedBudget(memory.plan().stateReserveBytes(), "bytes for " + subject);
  }

  /** Returns whether a tenant may add state, and charges it for that if the budget applies. */
  public boolean tryAdd(Object owner, String tenant, long bytes) {
    if (bytes <= 0) {
      return true;
    }
    // The charges do not survive a restart, so they alone would not keep the state loadable.
    boolean isLoadable = memory.isLoadable(bytes);
    if (isLoadable && !applies()) {
      return true;
    }
    synchronized (this) {
      if (isLoadable && budget.tryAcquire(tenant, bytes)) {
        record(owner, tenant, bytes);
        return true;
      }
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn(
            "Rejecting requests of the largest tenants for {}: {}. {}",
            subject,
            memory.describeState(),
            NodeMemory.REMEDY);
      }
      return false;
    }
  }

  /** Charges a tenant for state that already exists, if the budget applies. */
  public void add(Object owner, String tenant, long bytes) {
    if (bytes > 0 && applies()) {
      synchronized (this) {
        budget.add(tenant, bytes);
        record(owner, tenant, bytes);
      }
    }
  }

  /** Refunds all charges of an owner, because it no longer exists on this node. */
  public void release(Object owner) {
    release(owner, Long.MAX_VALUE);
  }

  /** Refunds up to this many bytes of an owner's charges. */
  public void release(Object owner, long bytes) {
    if (budget.total() == 0) {
      return;
    }
    synchronized (this) {
      bytesByOwnerAndTenant.computeIfPresent(
          owner,
          (_, charges) -> {
            refund(charges, bytes);
            return charges.isEmpty() ? null : charges;
          });
    }
  }

  private void record(Object owner, String tenant, long bytes) {
    bytesByOwnerAndTenant
        .computeIfAbsent(owner, _ -> new HashMap<>(2))
        .merge(tenant, bytes, Long::sum);
  }

  private void refund(Map<String, Long> charges, long bytes) {
    long remaining = bytes;
    Iterator<Map.Entry<String, Long>> each = charges.entrySet().iterator();
    while (remaining > 0 && each.hasNext()) {
      Map.Entry<String, Long> charge = each.next();
      long refunded = Math.min(remaining, charge.getValue());
      budget.release(charge.getKey(), refunded);
      remaining -= refunded;
      charge.setValue(charge.getValue() - refunded);
      if (charge.getValue() == 0) {
        each.remove();
      }
    }
  }

  private boolean applies() {
    if (isScarce.getAsBoolean() || memory.isScarce()) {
      return true;
    }
    if (budget.total() > 0) {
      synchronized (this) {
        bytesByOwnerAndTenant.values().forEach(charges -> charges.forEach(budget::release));
        bytesByOwnerAndTenant.clear();
      }
    }
    return false;
  }
}
