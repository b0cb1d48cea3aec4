package io.milena.share.group;

import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.metadata.config.OffsetReset;
import io.milena.share.SharePartitionKey;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.IsolationLevel;

/**
 * A change to the share state of some partitions. It is attempted for a few seconds and always
 * completes with a {@link Result}; the group decides whether to try again.
 *
 * @param stateEpoch the group epoch, which is replicated before the task starts
 * @param isRetry whether the group's previous task failed
 */
public record StateTask(int stateEpoch, List<Change> changes, boolean isRetry)
    implements CoordinatorTask {

  /** The change to one share-partition. */
  public sealed interface Change {
    SharePartitionKey key();
  }

  /** Creates the state unless it exists, starting at the offset that the policy selects. */
  public record Initialize(SharePartitionKey key, OffsetReset policy, IsolationLevel isolation)
      implements Change {}

  /** Creates the state unless it exists, starting at offset 0. */
  public record InitializeAtZero(SharePartitionKey key) implements Change {}

  /** Creates or replaces the state. */
  public record Reset(SharePartitionKey key, long startOffset) implements Change {}

  /** Deletes the state. */
  public record Delete(SharePartitionKey key) implements Change {}

  /**
   * The outcome of a task.
   *
   * @param failed the partitions whose change was rejected or has an unknown outcome
   * @param fencingEpoch the highest state epoch that caused a rejection, or {@link #NOT_FENCED}. A
   *     deleted group with the same ID leaves such epochs behind.
   */
  public record Result(Set<SharePartitionKey> failed, int fencingEpoch) {
    public static final int NOT_FENCED = -1;
  }
}
