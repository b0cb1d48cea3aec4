package io.milena.broker.transaction.api;

import io.milena.broker.LeaderLookup;
import io.milena.broker.coordinator.actor.TransactionMarker;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.common.Clock;
import io.milena.replication.Replica;
import io.milena.storage.batch.AppendOutcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Writes transaction markers to the partitions that this node leads. This class is thread-safe. */
public final class PartitionMarkers {

  private static final short ALL_IN_SYNC_REPLICAS = -1;

  /**
   * The maximum time to wait for the ISR to replicate a marker. After a timeout, it is written
   * again.
   */
  private static final int WRITE_TIMEOUT_MS = 5_000;

  private final LeaderLookup lookup;
  private final GroupCoordinator groups;
  private final Clock clock;

  public PartitionMarkers(LeaderLookup lookup, GroupCoordinator groups, Clock clock) {
    this.lookup = lookup;
    this.groups = groups;
    this.clock = clock;
  }

  /**
   * Writes a marker.
   *
   * @return NONE once the marker is replicated, otherwise the error for the WriteTxnMarkers
   *     response
   */
  public CompletionStage<Errors> write(TopicPartition partition, TransactionMarker marker) {
    if (marker.producerId() < 0 || marker.producerEpoch() < 0) {
      return CompletableFuture.completedFuture(Errors.INVALID_REQUEST);
    }
    if (partition.topic().equals(GroupCoordinator.topicName())) {
      return groups
          .endTransaction(partition.partition(), marker)
          .thenApply(
              error -> error == Errors.NOT_COORDINATOR ? Errors.NOT_LEADER_OR_FOLLOWER : error);
    }
    Replica replica = lookup.find(partition.topic(), partition.partition());
    if (replica == null) {
      return CompletableFuture.completedFuture(
          lookup.check(partition.topic(), partition.partition(), null, null, -1));
    }
    return replica
        .append(
            marker.toRecords(clock.wallClockMs()),
            -1,
            marker.origin(),
            ALL_IN_SYNC_REPLICAS,
            WRITE_TIMEOUT_MS)
        .handle((outcome, failure) -> {
          if (failure != null) {
            return Errors.forException(failure);
          }
          // A mirror has rejected the transaction's records too, so there is nothing to end. An
          // error would keep the coordinator from ever completing the transaction.
          return outcome instanceof AppendOutcome.Rejected rejected
                  && rejected.error() != Errors.POLICY_VIOLATION
              ? rejected.error()
              : Errors.NONE;
        });
  }
}
