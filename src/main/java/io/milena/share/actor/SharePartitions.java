package io.milena.share.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.common.budget.SharedBudget;
import io.milena.replication.Replica;
import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.FailureCause;
import io.milena.share.LockOwner;
import io.milena.share.SharePartitionKey;
import io.milena.share.Unblock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.jspecify.annotations.Nullable;

/**
 * The active share-partitions of a node. Each is an actor that starts with the first request for
 * records, and stops when it is idle or its state is no longer valid.
 *
 * <p>This class is thread-safe and never blocks. Calls for one share-partition take effect in the
 * order in which they were made. Futures complete on any thread, and fail with Kafka's {@code
 * ApiException}s. The caller authorizes requests, and checks that this node is the leader.
 */
public final class SharePartitions {

  private final ActorSystem<?> system;
  private final ShareEnvironment environment;
  private final Inspector inspector;
  private final AtomicLong spawned = new AtomicLong();
  private final SharedBudget memory;

  /** Commands are sent under the lock of an entry, so that none follows an actor's last one. */
  private final Map<SharePartitionKey, ActorRef<ShareCommand>> actors = new ConcurrentHashMap<>();

  /** Creates the service, which has no actor or timer until it is used. */
  public SharePartitions(ActorSystem<?> system, ShareEnvironment environment) {
    this.system = system;
    this.environment = environment;
    this.memory = environment.memory();
    this.inspector = new Inspector(environment);
  }

  /**
   * Locks and reads the records that are available now.
   *
   * @param replica the leader replica of the partition
   * @param waiter is woken once if the result is empty and records become available later. It
   *     replaces an earlier waiter of the same owner.
   */
  public CompletableFuture<Delivery> acquire(
      SharePartitionKey key,
      Replica replica,
      LockOwner owner,
      AcquireLimits limits,
      Waiter waiter) {
    CompletableFuture<Delivery> result = new CompletableFuture<>();
    startAndTell(key, replica, new ShareCommand.Acquire(owner, limits, waiter, result));
    return result;
  }

  /**
   * Returns the status of a share-partition, whether or not it has consumers. This changes nothing.
   * A partition for which the group has no state yet counts from offset 0.
   */
  public CompletableFuture<SharePartitionStatus> status(SharePartitionKey key, Replica replica) {
    CompletableFuture<Optional<Inspector.Loaded>> loaded = new CompletableFuture<>();
    if (!tell(key, new ShareCommand.Inspect(loaded))) {
      loaded.complete(Optional.empty());
    }
    return loaded.thenCompose(found -> inspector.status(key, replica, found.orElse(null)));
  }

  /**
   * Unblocks a key, and completes when that is replicated. It fails with
   * COORDINATOR_LOAD_IN_PROGRESS while the state is being loaded, and must then be called again.
   *
   * @return the offset of the failed record, {@link Unblock#NOT_FOUND} or {@link Unblock#EXPIRED}
   */
  public CompletableFuture<Long> unblock(SharePartitionKey key, Replica replica, Unblock request) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    startAndTell(key, replica, new ShareCommand.UnblockKey(request, result));
    return result;
  }

  private void startAndTell(SharePartitionKey key, Replica replica, ShareCommand command) {
    actors.compute(
        key,
        (_, present) -> {
          ActorRef<ShareCommand> actor = present != null ? present : spawn(key, replica);
          actor.tell(command);
          return actor;
        });
  }

  /**
   * Applies all acknowledgements or none of them, and completes when they are replicated. It fails
   * with INVALID_RECORD_STATE if the owner does not hold a lock. After NOT_LEADER_OR_FOLLOWER or
   * REQUEST_TIMED_OUT, the outcome is unknown.
   */
  public CompletableFuture<Void> acknowledge(
      SharePartitionKey key, String ownerId, List<Acknowledgement> acknowledgements) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    if (!tell(key, new ShareCommand.Acknowledge(ownerId, acknowledgements, result))) {
      result.completeExceptionally(noLocks());
    }
    return result;
  }

  /**
   * Releases all locks of an owner.
   *
   * @param cause why the attempts failed, or null if they do not count
   */
  public void release(SharePartitionKey key, String ownerId, @Nullable FailureCause cause) {
    tell(key, new ShareCommand.Release(ownerId, cause));
  }

  /** Returns whether a record is locked by an owner whose ID has a prefix. It never fails. */
  public CompletableFuture<Boolean> hasLocks(SharePartitionKey key, String ownerIdPrefix) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    if (!tell(key, new ShareCommand.HasLocks(ownerIdPrefix, result))) {
      result.complete(false);
    }
    return result;
  }

  /** Makes the next delivery wait for proof that the group's offsets have not been reset. */
  public void verify(SharePartitionKey key) {
    tell(key, ShareCommand.Signal.VERIFY);
  }

  /** Wakes another waiter in place of one that was woken but needs no more records. */
  public void wakeNext(SharePartitionKey key) {
    tell(key, ShareCommand.Signal.POLL);
  }

  private boolean tell(SharePartitionKey key, ShareCommand command) {
    return actors.computeIfPresent(
            key,
            (_, actor) -> {
              actor.tell(command);
              return actor;
            })
        != null;
  }

  private ActorRef<ShareCommand> spawn(SharePartitionKey key, Replica replica) {
    return system.systemActorOf(
        SharePartitionActor.create(this, environment, key, replica),
        "share-partition-" + spawned.incrementAndGet(),
        DispatcherSelector.fromConfig(Coordinator.DISPATCHER));
  }

  void remove(SharePartitionKey key, ActorRef<ShareCommand> actor) {
    actors.remove(key, actor);
  }

  /** Returns the budget for the heap of all share-partitions, whose users are their groups. */
  SharedBudget memory() {
    return memory;
  }

  static InvalidRecordStateException noLocks() {
    return new InvalidRecordStateException(
        "The records are not locked by this consumer: their locks have expired, or the leader has"
            + " changed.");
  }
}
