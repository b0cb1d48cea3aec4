package io.milena.replication.actor.proposals;

import io.milena.metadata.command.MetadataCommand;
import io.milena.replication.FollowerAppendResult;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends the disputes of this node's followers to the metadata quorum. A follower repeats its
 * dispute with each fetch, so a request that fails needs no retry. This class is thread-safe.
 */
public final class LeaderDisputes {

  private final int nodeId;
  private final IsrProposalContext context;
  private final Consumer<ReplicaHandle> detach;

  /** The sets for which a request is in flight, which covers all their partitions. */
  private final Set<Integer> inFlight = ConcurrentHashMap.newKeySet();

  /**
   * Creates an instance.
   *
   * @param detach lets the node be in sync for the other partitions of a replica's set
   */
  public LeaderDisputes(int nodeId, IsrProposalContext context, Consumer<ReplicaHandle> detach) {
    this.nodeId = nodeId;
    this.context = context;
    this.detach = detach;
  }

  /** Reports that a follower has committed records which its leader lacks. Does not block. */
  public void onDisputed(ReplicaHandle replica, FollowerAppendResult.Disputed dispute) {
    int setId = replica.replicaSetId();
    if (dispute.hasForked()) {
      detach.accept(replica);
    } else if (inFlight.add(setId)) {
      ReplicaConfig config = replica.config();
      int lastEpoch =
          config != null && config.mirror() != null ? -1 : replica.view().log().latestLeaderEpoch();
      var _ =
          context
              .metadata()
              .submit(
                  new MetadataCommand.DisputeLeader(
                      nodeId,
                      context.nodeEpoch().getAsLong(),
                      setId,
                      dispute.leaderEpoch(),
                      lastEpoch))
              .whenComplete((reply, _) -> {
                inFlight.remove(setId);
                if (reply != null && reply.error() == Errors.INELIGIBLE_REPLICA) {
                  detach.accept(replica);
                }
              });
    }
  }
}
