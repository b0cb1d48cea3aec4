package io.milena.metadata.actor;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.membership.MembershipPlan;
import io.milena.metadata.membership.NodeLiveness;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftStatus;
import io.milena.metadata.raft.core.RaftCore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The quorum leader's background work: fencing failed nodes, and adjusting the quorum's membership
 * to the registered nodes. Only {@link MetadataQuorum} may use this class.
 */
final class MetadataMaintenance {

  private static final Logger LOG = LoggerFactory.getLogger(MetadataMaintenance.class);

  private final MetadataQuorumSettings settings;
  private final NodeLiveness liveness;
  private int leaderId = HardState.NO_NODE;
  private int epoch;

  MetadataMaintenance(MetadataQuorumSettings settings) {
    this.settings = settings;
    this.liveness =
        new NodeLiveness(
            settings.raft().nodeId(),
            settings.heartbeatTimeout().toNanos(),
            settings.tickInterval().toNanos());
  }

  /**
   * Advances the liveness clock by a period in which this node was running and able to send
   * messages.
   */
  void advanceClock(long nanos) {
    liveness.advanceClock(nanos);
  }

  /** See {@link NodeLiveness#observe}. */
  void observe(MetadataImage image) {
    liveness.observe(image);
  }

  /** See {@link NodeLiveness#onMessage}. */
  boolean onMessage(int from, Message message, RaftCore raft) {
    return liveness.onMessage(from, message, raft);
  }

  /** Returns this member's view of the quorum. */
  MetadataQuorum.LeaderStatus status(RaftCore raft) {
    return new MetadataQuorum.LeaderStatus(
        raft.status(), liveness.msSinceProgress(), liveness.msSinceCaughtUp());
  }

  void recordRefusal(int nodeId, long nodeEpoch) {
    liveness.recordRefusal(nodeId, nodeEpoch);
  }

  void recordExit(int nodeId, long nodeEpoch) {
    liveness.recordExit(nodeId, nodeEpoch);
  }

  /**
   * Records the current leader.
   *
   * @return whether the leader or the epoch has changed since the previous call
   */
  boolean noteLeader(RaftCore raft) {
    int now = raft.leaderId();
    if (now == HardState.NO_NODE || (now == leaderId && raft.epoch() == epoch)) {
      return false;
    }
    boolean isFirst = leaderId == HardState.NO_NODE;
    leaderId = now;
    epoch = raft.epoch();
    settings.events().countElection();
    if (raft.isLeader()) {
      liveness.becomeLeader();
    }
    boolean isAlone = raft.isLeader() && raft.membership().members().size() == 1;
    if (!isAlone) {
      LOG.info(
          "Node {} is the metadata quorum leader{}",
          now == raft.nodeId() ? now + " (this node)" : now,
          isFirst ? "" : " as of epoch " + epoch);
    }
    return true;
  }

  /** Returns the fence commands that the leader should submit now. */
  List<MetadataCommand<?>> commands(MetadataImage image, RaftCore raft) {
    List<MetadataCommand<?>> commands = new ArrayList<>();
    for (NodeLiveness.FenceDecision verdict : liveness.fenceDecisions(image, raft)) {
      NodeImage node = image.members().get(verdict.command().nodeId());
      LOG.atLevel(node != null && node.controlledShutdown() ? Level.INFO : Level.WARN)
          .log(
              "Node {} {}: fencing it and moving its leaderships to other nodes",
              verdict.command().nodeId(),
              verdict.reason());
      if (verdict.isNewTimeout()) {
        settings.events().countSessionTimeout();
      }
      commands.add(verdict.command());
    }
    return commands;
  }

  /** Returns the next membership change, if one is needed and none is in progress. */
  Optional<MembershipChange> membershipChange(MetadataImage image, RaftCore raft) {
    if (settings.votersTarget() == 0 || raft.isMembershipChanging()) {
      return Optional.empty();
    }
    return MembershipPlan.next(
        image, raft.membership(), raft.nodeId(), caughtUp(image, raft), settings.votersTarget());
  }

  private Set<Integer> caughtUp(MetadataImage image, RaftCore raft) {
    long staying =
        raft.membership().voters().stream()
            .filter(node ->
                !image.balance().isDecommissioning(node) && MembershipPlan.mayVote(image, node))
            .count();
    if (raft.membership().learners().isEmpty()
        || (staying >= settings.votersTarget()
            && !MembershipPlan.isUnevenlySpread(image, raft.membership()))) {
      return Set.of();
    }
    RaftStatus status = raft.status();
    Set<Integer> caughtUp = new HashSet<>();
    status
        .peers()
        .forEach((nodeId, peer) -> {
          if (peer.isActive()
              && status.last().index() - peer.matchIndex() <= settings.raft().caughtUpEntries()) {
            caughtUp.add(nodeId);
          }
        });
    return Collections.unmodifiableSet(caughtUp);
  }
}
