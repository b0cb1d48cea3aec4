package io.milena.common.budget;

import io.milena.common.TaskFailures;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/**
 * Counts what one node holds on its heap, and applies its {@link MemoryPlan}. The counts are
 * estimates that the components report, so no decision depends on the garbage collector.
 *
 * <p>Retained state has two sizes. The size that the node <em>holds</em> decides whether more state
 * can be loaded. The size that it <em>claims</em> also includes the state that it could inherit
 * from a failed node, and decides whether clients may add state. This class is thread-safe.
 */
public final class NodeMemory {

  /** The remedy for state that does not fit. */
  public static final String REMEDY =
      "Restart the node with a larger heap (MILENA_HEAP), add nodes, or delete unused topics,"
          + " groups or transactional IDs";

  private final MemoryPlan plan;
  private final long poolBytes;
  private final Map<HeapPart, HeapAccount> parts = new EnumMap<>(HeapPart.class);
  private final Map<HeapPart, SharedBudget> budgets = new ConcurrentHashMap<>();
  private final List<StateAccount> states = new CopyOnWriteArrayList<>();

  public NodeMemory(MemoryPlan plan) {
    this.plan = plan;
    this.poolBytes = plan.poolBytes();
    for (HeapPart part : HeapPart.values()) {
      if (part.kind() == HeapPart.Kind.POOLED) {
        parts.put(
            part,
            new HeapAccount(plan.guaranteedBytes(part), plan.limitBytes(part), this::freeBytes));
      }
    }
  }

  public MemoryPlan plan() {
    return plan;
  }

  /**
   * Returns the account of a part that draws on the pool.
   *
   * @throws IllegalArgumentException if the part has a fixed size
   */
  public HeapAccount account(HeapPart part) {
    HeapAccount account = parts.get(part);
    if (account == null) {
      throw new IllegalArgumentException(part + " does not draw on the pool");
    }
    return account;
  }

  /**
   * Returns the budget in which the tenants share a part that draws on the pool. The budget keeps
   * the part's {@link #account}.
   */
  public SharedBudget budget(HeapPart part) {
    return budgets.computeIfAbsent(
        part, _ -> new SharedBudget(account(part), "bytes for " + part.description()));
  }

  /**
   * Starts to count one kind of retained state.
   *
   * @param name the state as a plural noun, such as "producers"
   */
  public StateAccount openState(String name) {
    StateAccount account = new StateAccount(name, this);
    states.add(account);
    return account;
  }

  /** Returns whether the claimed state stays within its limit if it grows by this much. */
  public boolean admitsState(long bytes) {
    return claimedBytes() + bytes <= plan.admittedStateBytes();
  }

  /** Returns whether the state that the node really holds exceeds what clients may freely add. */
  public boolean isNearlyFull() {
    return heldBytes() > plan.admittedStateBytes();
  }

  /** Returns whether further state must come from the reserves. */
  boolean isScarce() {
    return !admitsState(0) || freeBytes() < 0;
  }

  /** Returns whether the node could still load its state after it has grown by this much. */
  boolean isLoadable(long bytes) {
    return heldBytes() + bytes <= plan.admittedStateBytes() + plan.stateReservesBytes();
  }

  /** Returns how much more state can be loaded now, which is negative if there is too much. */
  long loadableBytes() {
    return Math.min(plan.loadableStateBytes(), poolBytes + plan.stateReservesBytes() - drawnBytes())
        - heldBytes();
  }

  /** Lists the node in Diagnostics for as long as its claimed state exceeds the limit. */
  public void reportIfFull(TaskFailures failures) {
    if (!admitsState(0)) {
      var _ =
          failures.failed(
              "Admitting new partitions, groups and producers",
              "a nearly full heap: " + describeState(),
              REMEDY + ".",
              () -> !admitsState(0));
    }
  }

  /** Describes the retained state and its limits, as a clause. */
  public String describeState() {
    return "the node holds %s, and its heap of %s admits %s of such state and can load %s"
        .formatted(
            states.stream().map(StateAccount::toString).collect(Collectors.joining(", ")),
            mebibytes(plan.heapBytes()),
            mebibytes(plan.admittedStateBytes()),
            mebibytes(plan.loadableStateBytes()));
  }

  static String mebibytes(long bytes) {
    return Math.ceilDiv(bytes, 1 << 20) + " MiB";
  }

  /**
   * Returns the part of the pool that is neither in use nor set aside. A claim beyond the admitted
   * state sets nothing aside, because it arises only after the state has been inherited.
   */
  private long freeBytes() {
    long state = Math.max(heldBytes(), Math.min(claimedBytes(), plan.admittedStateBytes()));
    return poolBytes - state - MemoryPlan.withReserve(drawnBytes());
  }

  private long drawnBytes() {
    long bytes = 0;
    for (HeapAccount account : parts.values()) {
      bytes += account.drawnBytes();
    }
    return bytes;
  }

  private long heldBytes() {
    long bytes = 0;
    for (StateAccount account : states) {
      bytes += account.heldBytes();
    }
    return bytes;
  }

  /** Returns the retained state that the node holds or could inherit from a failed node. */
  public long claimedBytes() {
    long bytes = 0;
    for (StateAccount account : states) {
      bytes += account.claimedBytes();
    }
    return bytes;
  }
}
