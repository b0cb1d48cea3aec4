package io.milena.metadata.membership;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * Derives the membership of the metadata quorum from the registered nodes. Every registered node
 * replicates the metadata log, and a few of them vote. Raft requires that members change one at a
 * time.
 *
 * <p>The quorum grows from one voter only when it can reach an odd number. Two voters tolerate no
 * failure, and are more likely to suffer one than a single voter is.
 */
public final class MembershipPlan {

  private MembershipPlan() {}

  /**
   * Returns the next membership change, if any. In order of priority, a registered node is added as
   * a learner, an unregistered member is removed, a live learner that has caught up is promoted to
   * voter, a node that is being decommissioned loses its vote, a vote moves from a broker to a
   * controller, and a vote moves to a rack that has fewer.
   *
   * @param self the quorum leader, which never removes itself
   * @param caughtUp the members whose logs are at or near the end of the leader's log
   * @param votersTarget the desired number of voters, if there are enough nodes
   */
  public static Optional<MembershipChange> next(
      MetadataImage image, Membership now, int self, Set<Integer> caughtUp, int votersTarget) {
    for (int nodeId : sorted(image.members().keySet())) {
      if (!now.contains(nodeId)) {
        return Optional.of(new MembershipChange.AddLearner(nodeId));
      }
    }
    for (int member : now.members()) {
      if (member != self && !image.members().containsKey(member)) {
        return Optional.of(new MembershipChange.Remove(member));
      }
    }
    return promotion(image, now, caughtUp, votersTarget)
        .or(() -> replacement(image, now, caughtUp, votersTarget))
        .or(() -> handoverToControllers(image, now, caughtUp, votersTarget))
        .or(() -> spreading(image, now, self, caughtUp, votersTarget));
  }

  /**
   * Returns whether a node's role permits a vote. Brokers vote only if no node is controller-only.
   */
  public static boolean mayVote(MetadataImage image, int nodeId) {
    NodeImage node = image.members().get(nodeId);
    return node == null
        || node.role() != NodeRole.BROKER
        || !image.registrations().hasControllers();
  }

  /** Moves a vote off a broker. The successor is promoted first, so the quorum never shrinks. */
  private static Optional<MembershipChange> handoverToControllers(
      MetadataImage image, Membership now, Set<Integer> caughtUp, int votersTarget) {
    List<Integer> brokers =
        sorted(now.voters()).stream().filter(voter -> !mayVote(image, voter)).toList();
    if (brokers.isEmpty() || now.voters().size() < votersTarget) {
      return Optional.empty();
    }
    if (now.voters().size() == votersTarget) {
      return candidates(image, now).stream()
          .filter(caughtUp::contains)
          .findFirst()
          .map(MembershipChange.AddVoter::new);
    }
    return brokers.stream()
        .sorted(Comparator.comparing(image::isLiveMember))
        .<MembershipChange>map(MembershipChange.AddLearner::new)
        .filter(change -> hasLiveMajority(image, now.with(change)))
        .findFirst();
  }

  /** Returns whether moving a vote to a learner would spread the voters better over the racks. */
  public static boolean isUnevenlySpread(MetadataImage image, Membership now) {
    List<Integer> successors = candidates(image, now);
    return !successors.isEmpty()
        && now.voters().stream()
            .anyMatch(voter -> improvesSpread(image, now, voter, successors.getFirst()));
  }

  private static boolean improvesSpread(
      MetadataImage image, Membership now, int voter, int successor) {
    return votersInRackOf(image, now, successor) + 1 < votersInRackOf(image, now, voter)
        && image.members().values().stream().allMatch(node -> node.rack().isPresent());
  }

  /**
   * Takes a vote from a crowded rack, which {@link #promotion} then gives to another. In the
   * reverse order, the extra voter could not be distinguished from one that an operator has added.
   * The quorum tolerates one failure less between the steps, so all voters must be healthy.
   */
  private static Optional<MembershipChange> spreading(
      MetadataImage image, Membership now, int self, Set<Integer> caughtUp, int votersTarget) {
    if (now.voters().size() != votersTarget
        || !now.voters().stream()
            .allMatch(voter ->
                image.isLiveMember(voter) && (voter == self || caughtUp.contains(voter)))) {
      return Optional.empty();
    }
    return candidates(image, now).stream()
        .filter(caughtUp::contains)
        .findFirst()
        .flatMap(successor ->
            sorted(now.voters()).stream()
                .filter(voter -> voter != self && improvesSpread(image, now, voter, successor))
                .findFirst())
        .map(MembershipChange.AddLearner::new);
  }

  /** Counts the voters that share a node's rack and are not being decommissioned. */
  private static long votersInRackOf(MetadataImage image, Membership now, int node) {
    Optional<String> rack = rackOf(image, node);
    return now.voters().stream()
        .filter(
            voter -> rackOf(image, voter).equals(rack) && !image.balance().isDecommissioning(voter))
        .count();
  }

  private static Optional<String> rackOf(MetadataImage image, int node) {
    return Optional.ofNullable(image.members().get(node)).flatMap(NodeImage::rack);
  }

  /**
   * Returns the next step that takes the vote from a node that is being decommissioned. A successor
   * is promoted first, so that the quorum tolerates as many failures as before. If there can be no
   * successor, the node votes until its replicas have moved.
   */
  private static Optional<MembershipChange> replacement(
      MetadataImage image, Membership now, Set<Integer> caughtUp, int votersTarget) {
    List<Integer> leaving =
        sorted(now.voters()).stream().filter(image.balance()::isDecommissioning).toList();
    if (leaving.isEmpty()) {
      return Optional.empty();
    }
    boolean isReplaced = now.voters().size() - leaving.size() >= votersTarget;
    List<Integer> successors = candidates(image, now);
    if (!isReplaced && !successors.isEmpty()) {
      return successors.stream()
          .filter(caughtUp::contains)
          .findFirst()
          .map(MembershipChange.AddVoter::new);
    }
    return leaving.stream()
        .filter(node -> isReplaced || !image.hasReplicasOn(node))
        .<MembershipChange>map(MembershipChange.AddLearner::new)
        .filter(_ -> now.voters().size() > 1)
        .filter(change -> hasLiveMajority(image, now.with(change)))
        .findFirst();
  }

  private static boolean hasLiveMajority(MetadataImage image, Membership membership) {
    return membership.isQuorum(membership.voters().stream().filter(image::isLiveMember).toList());
  }

  /** Returns the learners that may become voters once they have caught up, best rack first. */
  private static List<Integer> candidates(MetadataImage image, Membership now) {
    return sorted(now.learners()).stream()
        .filter(node -> image.isLiveMember(node) && !image.balance().isDecommissioning(node))
        .filter(node -> mayVote(image, node))
        .sorted(Comparator.comparingLong(node -> votersInRackOf(image, now, node)))
        .toList();
  }

  /** The outcome of validating a {@link MetadataCommand.ChangeVoter}. */
  public sealed interface VoterChangeResult {
    /** The request is valid and requires this membership change. */
    record Accepted(MembershipChange change) implements VoterChangeResult {}

    /** The request is rejected with this reply. */
    record Rejected(MetadataReply.Done reply) implements VoterChangeResult {}
  }

  /**
   * Validates a request to add or remove a voter. A removed voter becomes a learner. The removal is
   * rejected if {@link #next} would promote the node again, because a successful reply would be
   * misleading.
   */
  public static VoterChangeResult validateVoterChange(
      MetadataImage image, Membership now, MetadataCommand.ChangeVoter command, int votersTarget) {
    int node = command.nodeId();
    boolean isVoter = now.voters().contains(node);
    if (command.votes() && !mayVote(image, node)) {
      return rejected(
          Errors.INVALID_REQUEST,
          "Node " + node + " cannot vote: add controller to its process.roles first");
    }
    if (command.votes()) {
      return isVoter
          ? rejected(Errors.DUPLICATE_VOTER, "Node " + node + " is already a voter")
          : new VoterChangeResult.Accepted(new MembershipChange.AddVoter(node));
    }
    if (!isVoter) {
      return rejected(Errors.VOTER_NOT_FOUND, "Node " + node + " is not a voter");
    }
    if (now.voters().size() == 1) {
      return rejected(
          Errors.INVALID_REQUEST, "Node " + node + " is the only voter: add another one first");
    }
    MembershipChange change = new MembershipChange.AddLearner(node);
    Optional<MembershipChange> next =
        promotion(image, now.with(change), now.members(), votersTarget);
    if (next.isPresent() && next.get().nodeId() == node) {
      return rejected(
          Errors.INVALID_REQUEST,
          "Node "
              + node
              + " would be promoted to voter again immediately, because milena.metadata.voters is "
              + votersTarget
              + ": add another voter first, or stop the node");
    }
    if (now.voters().size() - 1 == votersTarget
        && isUnevenlySpread(image, now.with(change))
        && candidates(image, now.with(change)).getFirst() == node) {
      return rejected(
          Errors.INVALID_REQUEST,
          "Node "
              + node
              + " would be promoted to voter again, to spread the voters over the racks: add"
              + " another voter in its rack first");
    }
    return new VoterChangeResult.Accepted(change);
  }

  private static VoterChangeResult rejected(Errors error, String reason) {
    return new VoterChangeResult.Rejected(new MetadataReply.Done(error, reason));
  }

  private static Optional<MembershipChange> promotion(
      MetadataImage image, Membership now, Set<Integer> caughtUp, int votersTarget) {
    int missing = votersTarget - now.voters().size();
    if (missing <= 0) {
      return Optional.empty();
    }
    List<Integer> candidates = candidates(image, now).stream().filter(caughtUp::contains).toList();
    boolean isOdd = now.voters().size() % 2 == 1;
    int needed = isOdd ? Math.min(2, missing) : 1;
    return candidates.size() < needed
        ? Optional.empty()
        : Optional.of(new MembershipChange.AddVoter(candidates.getFirst()));
  }

  private static List<Integer> sorted(Set<Integer> nodes) {
    return nodes.stream().sorted().toList();
  }
}
