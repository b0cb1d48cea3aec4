package io.milena.share.api;

import io.milena.common.budget.SharedBudget;
import io.milena.common.protocol.ClientIds;
import io.milena.replication.Replica;
import io.milena.share.AcquireLimits;
import io.milena.share.FailureCause;
import io.milena.share.LockOwner;
import io.milena.share.SharePartitionKey;
import io.milena.share.actor.Delivery;
import io.milena.share.actor.SharePartitions;
import io.milena.share.actor.Waiter;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The partitions from which one member fetches on this node. Its locks are released when the
 * session ends. This class is thread-safe.
 */
final class ShareSession {

  /** The epoch of a request that opens a session. */
  static final int INITIAL_EPOCH = 0;

  /** The epoch of a request that closes a session. */
  static final int FINAL_EPOCH = -1;

  private static final int PARTITIONS_MAX = 10_000;

  /**
   * Identifies a session on a node. The principal keeps a client from taking over the locks of
   * another user's member.
   */
  record Id(String groupId, String memberId, KafkaPrincipal principal) implements Comparable<Id> {
    private static final Comparator<Id> ORDER =
        Comparator.comparing(Id::groupId)
            .thenComparing(Id::memberId)
            .thenComparing(id -> id.principal.getName());

    /**
     * Returns the name under which the member's records are locked. It includes the user, because
     * anyone who may describe the group can read its member IDs.
     */
    String ownerId() {
      String user = principal.toString();
      return user.length() + ":" + user + memberId;
    }

    @Override
    public int compareTo(Id other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * The most partitions that a session remembers after it has stopped fetching them. Beyond this,
   * their locks expire instead of being released when the session ends.
   */
  private static final int FORGOTTEN_MAX = 1_000;

  final Id id;
  final String tenant;
  private final LockOwner owner;
  private final SharePartitions service;
  private final SequencedSet<SharePartitionKey> partitions = new LinkedHashSet<>();

  /**
   * The partitions in which the member may hold locks, including those that it no longer fetches.
   */
  private final Set<SharePartitionKey> used = new HashSet<>();

  /** The estimated memory of the partitions of all sessions on this node. */
  private final SharedBudget nodeBytes;

  private long chargedBytes;
  private int nextEpoch = 1;
  private boolean isClosed;
  private long locksEndNanos;

  ShareSession(
      Id id,
      String tenant,
      String clientId,
      SharePartitions service,
      SharedBudget nodeBytes,
      long nowNanos) {
    this.nodeBytes = nodeBytes;
    this.id = id;
    this.tenant = tenant;
    this.owner = new LockOwner(id.ownerId(), clientId);
    this.service = service;
    this.locksEndNanos = nowNanos;
  }

  /** Checks and consumes the epoch of a request. */
  synchronized void advance(int epoch) {
    if (epoch != nextEpoch) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception(
          "The share session epoch is %d, but %d was expected.".formatted(epoch, nextEpoch));
    }
    nextEpoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
  }

  /** Changes the partitions, and returns them in the order in which this request reads them. */
  synchronized List<SharePartitionKey> update(
      Collection<SharePartitionKey> added, Collection<SharePartitionKey> forgotten) {
    if (isClosed) {
      return List.of();
    }
    if (forgotten.isEmpty() && partitions.containsAll(added)) {
      return List.copyOf(partitions);
    }
    charge(partitions.size() + added.stream().filter(key -> !partitions.contains(key)).count());
    for (SharePartitionKey key : added) {
      if (partitions.size() >= PARTITIONS_MAX && !partitions.contains(key)) {
        throw Errors.INVALID_REQUEST.exception(
            "A share session can have at most %d partitions. Add consumers to the group."
                .formatted(PARTITIONS_MAX));
      }
      if (partitions.add(key)) {
        service.verify(key);
      }
    }
    forgotten.forEach(partitions::remove);
    charge(partitions.size());
    return List.copyOf(partitions);
  }

  /** Sets this session's share of the node's memory budget to that of a number of partitions. */
  private void charge(long partitionCount) {
    long growth = partitionCount * (128 + 2L * id.groupId().length()) - chargedBytes;
    nodeBytes.acquire(
        tenant,
        growth,
        reason ->
            Errors.SHARE_SESSION_LIMIT_REACHED.exception(
                "The session cannot add partitions: " + reason + ". Increase the node's heap."));
    chargedBytes += growth;
  }

  /**
   * Acquires records, or returns null if the session has ended. The lock of this object orders the
   * call before {@link #close}, so that no record stays locked by a closed session.
   */
  synchronized @Nullable CompletableFuture<Delivery> acquire(
      SharePartitionKey key, Replica replica, AcquireLimits limits, Waiter waiter) {
    if (isClosed) {
      return null;
    }
    if (used.add(key) && used.size() > partitions.size() + FORGOTTEN_MAX) {
      used.removeIf(each -> !each.equals(key) && !partitions.contains(each));
    }
    return service.acquire(key, replica, owner, limits, waiter);
  }

  /**
   * Moves a partition that has returned records to the end, so that it does not starve the others.
   */
  synchronized void rotate(SharePartitionKey key) {
    if (partitions.contains(key)) {
      partitions.addLast(key);
    }
  }

  /** Records the time until which the locks that were just acquired or renewed can last. */
  synchronized void onLocked(long endNanos) {
    if (endNanos - locksEndNanos > 0) {
      locksEndNanos = endNanos;
    }
  }

  synchronized boolean mayHoldLocks(long nowNanos) {
    return !isClosed && locksEndNanos - nowNanos > 0;
  }

  /**
   * Returns how the attempts end that are open when the consumer closes. As in Kafka, they count,
   * because a job that makes its worker throw closes it too (KAFKA-19972). The command line only
   * leaves jobs that it has fetched beyond {@code --count}, so it uses up no attempts.
   */
  @Nullable FailureCause causeOfClose() {
    return owner.clientId().equals(ClientIds.CLI) ? null : FailureCause.DISCONNECTED;
  }

  /** Ends this session, and passes the member's locks to a new one that is not in use yet. */
  synchronized void handOverTo(ShareSession successor) {
    isClosed = true;
    charge(0);
    synchronized (successor) {
      successor.used.addAll(used);
      successor.locksEndNanos = locksEndNanos;
    }
  }

  /**
   * Ends this session and releases its locks.
   *
   * @param cause why the delivery attempts failed, or null if they do not count
   */
  synchronized void close(@Nullable FailureCause cause) {
    if (!isClosed) {
      isClosed = true;
      charge(0);
      used.forEach(key -> service.release(key, owner.id(), cause));
    }
  }
}
