package io.milena.share.state;

import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.share.SharePartitionKey;
import java.util.List;

/** A record in {@code __share_group_state}. */
sealed interface ShareStateRecord extends CoordinatorRecord {

  /** The slot of a snapshot. */
  int SNAPSHOT_SLOT = -1;

  SharePartitionKey partition();

  /**
   * Returns what distinguishes this record's key from the other keys of its share-partition. The
   * updates after each snapshot use the slots 0, 1, 2 and so on, so compaction keeps all of them.
   */
  int slot();

  @Override
  default String key() {
    return partition().coordinatorKey();
  }

  /**
   * The fields of a snapshot that updates do not change.
   *
   * @param writerEpoch increases with each writer that opens the state
   * @param metadataIndex an index of the metadata log at which the topic had been created
   * @param createdAtMs the wall-clock time at which the state epoch began
   * @param isInLog whether all stored offsets were in the log of the leader in {@code leaderEpoch}.
   *     After a reset, the start offset may come from a later leader or exceed the log end.
   */
  record Header(
      int stateEpoch,
      int leaderEpoch,
      int writerEpoch,
      long metadataIndex,
      long createdAtMs,
      boolean isInLog) {

    Header inLeaderEpoch(int epoch) {
      return new Header(stateEpoch, epoch, writerEpoch, metadataIndex, createdAtMs, isInLog);
    }
  }

  /**
   * Kafka's ShareSnapshot, which holds the complete state.
   *
   * @param sequence the number of the current writer's last write
   */
  record Snapshot(
      SharePartitionKey partition,
      int snapshotEpoch,
      Header header,
      long sequence,
      long writtenAtMs,
      long startOffset,
      List<StateRange> ranges,
      SkipCounts skipped)
      implements ShareStateRecord {
    @Override
    public int slot() {
      return SNAPSHOT_SLOT;
    }
  }

  /**
   * Kafka's ShareUpdate, which changes the state of the snapshot with the same epoch.
   *
   * @param skipped the new counts, or {@link SkipCounts#NONE} if they have not changed
   */
  record Update(
      SharePartitionKey partition,
      int slot,
      int snapshotEpoch,
      int leaderEpoch,
      long sequence,
      long startOffset,
      List<StateRange> ranges,
      SkipCounts skipped)
      implements ShareStateRecord {}

  /** Removes a snapshot or an update. */
  record Tombstone(SharePartitionKey partition, int slot) implements ShareStateRecord {}
}
