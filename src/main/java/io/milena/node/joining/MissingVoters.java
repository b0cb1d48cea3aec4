package io.milena.node.joining;

import io.milena.cluster.ClusterInfo;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.node.disks.StartingFile.Awaits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/** Describes which voters a node is waiting for while the metadata quorum does not respond. */
final class MissingVoters {

  private MissingVoters() {}

  /**
   * Returns whether the operator may have to start other nodes. If all of them are listening, the
   * startup is merely slow.
   */
  static Awaits awaits(
      List<ClusterInfo.Member> known, int self, Predicate<ClusterAddress> isInUse) {
    List<ClusterAddress> others =
        known.stream()
            .filter(node -> node.nodeId() != self)
            .map(ClusterInfo.Member::address)
            .toList();
    boolean areKnown = !others.isEmpty() && !others.contains(ClusterAddress.UNKNOWN);
    return areKnown && others.stream().allMatch(isInUse) ? Awaits.ITSELF : Awaits.OTHERS;
  }

  /**
   * Returns a human-readable description.
   *
   * @param voters the last known voters of the metadata quorum; empty if this node has no metadata
   *     yet
   * @param self the ID of this node, which is running
   * @param known returns the last known address of a node
   * @param isInUse tests whether anything listens at an address
   */
  static String describe(
      Set<Integer> voters,
      int self,
      IntFunction<Optional<ClusterAddress>> known,
      Predicate<ClusterAddress> isInUse) {
    if (voters.isEmpty()) {
      return "this node has not received the cluster's metadata yet";
    }
    List<String> missing = new ArrayList<>();
    for (int voter : voters) {
      Optional<ClusterAddress> address = known.apply(voter);
      if (voter != self && address.filter(isInUse).isEmpty()) {
        missing.add("node " + voter + address.map(last -> " (" + last + ")").orElse(""));
      }
    }
    int majority = voters.size() / 2 + 1;
    int needed = majority - (voters.size() - missing.size());
    return missing.isEmpty() || needed <= 0
        ? "a majority of the voters is listening, but no leader has responded to this node yet"
        : "the metadata quorum needs %d more of %s. Start them too; 'bin/milena start --nodes N --data DIR' starts all nodes of one machine at once. If nodes have moved, specify their Kafka listeners with --join HOST:PORT,..."
            .formatted(needed, String.join(", ", missing));
  }
}
