package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import io.milena.metadata.actor.MetadataQuorum.Forward;
import io.milena.metadata.actor.MetadataQuorum.Receive;
import io.milena.metadata.raft.RaftStatus;
import io.milena.metadata.raft.core.RaftCore;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member apart from nodes that have another metadata history, and reports a member that
 * cannot take part in the quorum. Only {@link MetadataQuorum} may use this class.
 */
final class GuardedPeers implements Peers {

  private static final Logger LOG = LoggerFactory.getLogger(GuardedPeers.class);

  private final Peers peers;
  private final Supplier<RaftCore> core;
  private final Set<Integer> reportedForeign = new HashSet<>();
  private RaftStatus.Condition reported = RaftStatus.Condition.NORMAL;

  GuardedPeers(Peers peers, Supplier<RaftCore> core) {
    this.peers = peers;
    this.core = core;
  }

  @Override
  public void send(int nodeId, MetadataQuorum.Remote message) {
    peers.send(
        nodeId,
        message instanceof Forward forward
            ? new Forward(
                forward.from(),
                forward.requestId(),
                forward.command(),
                forward.hops(),
                new MetadataQuorum.Origin(core.get().historyId(), core.get().committed()),
                forward.boundEpoch())
            : message);
  }

  @Override
  public void respond(
      ActorRef<MetadataQuorum.Command> member, MetadataQuorum.ForwardResponse response) {
    peers.respond(member, response);
  }

  @Override
  public boolean isTooLarge(MetadataQuorum.Remote message) {
    return peers.isTooLarge(message);
  }

  @Override
  public List<Integer> contacts() {
    return peers.contacts();
  }

  /** Returns whether a message belongs to this member's history. */
  boolean accepts(Receive received) {
    if (!core.get().isForeign(received.toInput())) {
      reportedForeign.remove(received.from());
      return true;
    }
    if (reportedForeign.add(received.from())) {
      LOG.error(
          "Ignoring node {}, which has the same cluster ID but a metadata log that was bootstrapped"
              + " separately. Stop the node that was started with an empty data directory and"
              + " without --join, and replace it",
          received.from());
    }
    return false;
  }

  /** Returns whether this member may decide or pass on a command. */
  boolean accepts(Forward forward) {
    MetadataQuorum.Origin origin = forward.origin();
    return origin == null || core.get().mayServe(origin.historyId(), origin.committed());
  }

  /** Logs a change of the member's condition. */
  void reportCondition() {
    RaftStatus.Condition now = core.get().condition();
    if (now == reported) {
      return;
    }
    if (now == RaftStatus.Condition.RECOVERING) {
      LOG.warn(
          "This node has lost metadata that it had stored, or its data directory is an older copy."
              + " It is recovering from the other voters, and does not count toward the metadata"
              + " quorum until they have responded");
    } else if (now == RaftStatus.Condition.DIVERGED) {
      LOG.error(
          "The metadata leader of epoch {} lacks committed metadata that this node has (up to"
              + " entry {}), probably because another node was started on an older copy of its data"
              + " directory. This node keeps its metadata and does not follow that leader. See"
              + " \"Diverged metadata\" in docs/operations/back-up-and-restore.md",
          core.get().epoch(),
          core.get().committed().index());
    } else if (reported != RaftStatus.Condition.POLLING && now == RaftStatus.Condition.NORMAL) {
      LOG.info("The metadata of this node is up to date again");
    }
    reported = now;
  }
}
