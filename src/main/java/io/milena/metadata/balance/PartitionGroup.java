package io.milena.metadata.balance;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongPredicate;

/** Partitions with the same replicas and the same health, which can move together. */
final class PartitionGroup {

  /** A partition and the size that the planner assumes for each of its replicas. */
  record Member(String topic, int partition, long sizeBytes) {}

  /** Partitions of equal size are shuffled, so that a node receives parts of many topics. */
  private static final Comparator<Member> ORDER =
      Comparator.comparingLong(Member::sizeBytes)
          .thenComparingLong(
              each -> ReplicaLists.hash(31 * each.topic().hashCode() + each.partition()));

  final List<Integer> replicas;

  /** The node from which a new replica copies, or {@link ReplicaSetImage#NO_LEADER}. */
  final int leader;

  /**
   * Whether all replicas are in sync and none is leaving. Other groups move only to leave a node.
   */
  final boolean isStable;

  /**
   * The partitions that move only to leave a node: manually placed ones and those with long jobs.
   */
  final List<Member> pinned = new ArrayList<>();

  private final List<Member> members = new ArrayList<>();
  private boolean isSorted;

  PartitionGroup(List<Integer> replicas, int leader, boolean isStable) {
    this.replicas = replicas;
    this.leader = leader;
    this.isStable = isStable;
  }

  void add(Member member) {
    members.add(member);
    isSorted = false;
  }

  /** Makes the pinned partitions movable. */
  void unpin() {
    pinned.forEach(this::add);
    pinned.clear();
  }

  /** Returns the number of movable partitions. */
  int size() {
    return members.size();
  }

  /** Returns the size in bytes of the movable partition at an index, in ascending order. */
  long sizeBytes(int index) {
    return sorted().get(index).sizeBytes();
  }

  Member remove(int index) {
    return sorted().remove(index);
  }

  /**
   * Returns the index of the largest movable partition whose size is accepted, or -1.
   *
   * @param accepts must accept every size below one that it accepts
   */
  int largest(LongPredicate accepts) {
    int low = 0;
    int high = members.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (accepts.test(sizeBytes(middle))) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  private List<Member> sorted() {
    if (!isSorted) {
      members.sort(ORDER);
      isSorted = true;
    }
    return members;
  }
}
