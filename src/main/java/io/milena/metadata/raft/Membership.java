package io.milena.metadata.raft;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/**
 * The members of a Raft quorum. Both sets iterate in order of node ID.
 *
 * @param voters the nodes whose majority elects leaders and commits entries
 * @param learners the nodes that replicate the log but do not count toward a majority
 */
public record Membership(Set<Integer> voters, Set<Integer> learners) {
  /** The empty membership, which a node starts with if it will be added to a running quorum. */
  public static final Membership EMPTY = new Membership(Set.of(), Set.of());

  public Membership {
    voters = java.util.Collections.unmodifiableSet(new TreeSet<>(voters));
    learners = java.util.Collections.unmodifiableSet(new TreeSet<>(learners));
    for (int voter : voters) {
      if (learners.contains(voter)) {
        throw new IllegalArgumentException("Node " + voter + " is both voter and learner");
      }
    }
  }

  /** Returns a membership with the given voters and no learners. */
  public static Membership ofVoters(Integer... voters) {
    return new Membership(Set.of(voters), Set.of());
  }

  /** Returns all voters and learners. */
  public Set<Integer> members() {
    var all = new TreeSet<>(voters);
    all.addAll(learners);
    return all;
  }

  /** Returns whether the node is a voter or a learner. */
  public boolean contains(int nodeId) {
    return voters.contains(nodeId) || learners.contains(nodeId);
  }

  /** Returns whether the given nodes include more than half of the voters. */
  public boolean isQuorum(Collection<Integer> nodes) {
    return voters.stream().filter(nodes::contains).count() * 2 > voters.size();
  }

  /**
   * Returns whether the node is the only voter, and can therefore elect itself and commit alone.
   */
  public boolean isSoleVoter(int nodeId) {
    return voters.size() == 1 && voters.contains(nodeId);
  }

  /**
   * Returns the membership after a change. The result equals this membership if the change is
   * already in effect.
   */
  public Membership with(MembershipChange change) {
    var newVoters = new TreeSet<>(voters);
    var newLearners = new TreeSet<>(learners);
    newLearners.remove(change.nodeId());
    newVoters.remove(change.nodeId());
    switch (change) {
      case MembershipChange.AddLearner(int nodeId) -> newLearners.add(nodeId);
      case MembershipChange.AddVoter(int nodeId) -> newVoters.add(nodeId);
      case MembershipChange.Remove _ -> {}
    }
    return new Membership(newVoters, newLearners);
  }
}
