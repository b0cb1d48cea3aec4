package io.milena.share.actor;

import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.FailureCause;
import io.milena.share.LockOwner;
import io.milena.share.SharePartitionKey;
import io.milena.share.Unblock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The messages of a {@link SharePartitionActor}. They never leave the node. */
sealed interface ShareCommand {

  /** Responds to a command that arrived after the share-partition was closed. */
  default void onClosed(SharePartitionKey key) {}

  record Acquire(
      LockOwner owner, AcquireLimits limits, Waiter waiter, CompletableFuture<Delivery> result)
      implements ShareCommand {

    @Override
    public void onClosed(SharePartitionKey key) {
      result.complete(Delivery.none(limits, true));
      waiter.wake(key);
    }
  }

  record Acknowledge(
      String ownerId, List<Acknowledgement> acknowledgements, CompletableFuture<Void> result)
      implements ShareCommand {

    @Override
    public void onClosed(SharePartitionKey key) {
      result.completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());
    }
  }

  record Release(String ownerId, @Nullable FailureCause cause) implements ShareCommand {}

  record HasLocks(String ownerIdPrefix, CompletableFuture<Boolean> result) implements ShareCommand {

    @Override
    public void onClosed(SharePartitionKey key) {
      result.complete(false);
    }
  }

  /** The result is empty unless the state is loaded. The command does not cause it to be loaded. */
  record Inspect(CompletableFuture<Optional<Inspector.Loaded>> result) implements ShareCommand {

    @Override
    public void onClosed(SharePartitionKey key) {
      result.complete(Optional.empty());
    }
  }

  record UnblockKey(Unblock request, CompletableFuture<Long> result) implements ShareCommand {

    @Override
    public void onClosed(SharePartitionKey key) {
      retryLater();
    }

    void retryLater() {
      result.completeExceptionally(
          Errors.COORDINATOR_LOAD_IN_PROGRESS.exception(
              "The state of the share-partition is being loaded."));
    }
  }

  /** The outcome of an asynchronous call, as a task that runs in the actor. */
  record Resume(Runnable task) implements ShareCommand {}

  /** The commands without arguments. */
  enum Signal implements ShareCommand {
    /** Records may have become available. */
    POLL,
    /** Continues a long scan of the log, after the commands that have arrived meanwhile. */
    SCAN,
    /** A lock expires, or a record becomes due. */
    DUE,
    /** The stored state may have been reset. */
    VERIFY,
    /** Periodic maintenance. */
    TICK,
    /** The last message, after the actor was removed from {@link SharePartitions}. */
    STOP
  }
}
