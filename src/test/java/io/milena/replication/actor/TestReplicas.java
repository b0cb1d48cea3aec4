package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaTier;
import io.milena.storage.Checkpoint;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.RepairOutcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Creates the handles of replicas that belong to no node. */
public final class TestReplicas {

  private TestReplicas() {}

  /** Returns the handle of the only replica of a partition, with the default configuration. */
  public static ReplicaHandle handle(TopicPartition partition, Uuid topicId) {
    NoServices none = new NoServices();
    return new ReplicaHandle(
        partition,
        topicId,
        new ReplicaAssignment(
            0, new ReplicaConfig(LogConfig.DEFAULTS, 1), () -> Checkpoint.Entry.NONE),
        new ReplicaHandle.Services(Clock.system(), none, new ReplicaTier(), none));
  }

  /** Sets the configuration with which the log will be served. */
  public static void configure(ReplicaHandle replica, ReplicaConfig config) {
    ReplicaAssignment.of(replica).reconfigure(config);
  }

  /** Gives the partition a second replica on node 2. */
  public static void addOther(ReplicaHandle replica) {
    ReplicaAssignment.of(replica)
        .follow(TestReplicaSets.of(0, List.of(1, 2), 2, 0, List.of(1, 2)).build());
  }

  private static final class NoServices implements ReplicaHandle.Repairs, ReplicaHandle.Stalls {
    @Override
    public CompletionStage<RepairOutcome> repair(ReplicaHandle replica, long offset) {
      return CompletableFuture.completedStage(RepairOutcome.UNREPAIRABLE);
    }

    @Override
    public boolean onCorruptRead(ReplicaHandle replica, long offset) {
      return false;
    }

    @Override
    public boolean hasUnrepaired(ReplicaHandle replica, long fromOffset) {
      return false;
    }

    @Override
    public void onLoss(ReplicaHandle replica, String description) {}

    @Override
    public ReplicaHandle.@Nullable Pending pendingEarlier(ReplicaHandle replica) {
      return null;
    }

    @Override
    public boolean isSuspended(ReplicaHandle replica) {
      return false;
    }
  }
}
