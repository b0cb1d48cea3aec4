package io.milena.broker.monitor.health;

import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.raft.RaftStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a rolling restart may continue: whether a node has caught up after its start, and
 * whether it can be stopped. An instance evaluates one metadata image.
 */
public final class NodeHealth {

  /** The most topics that a message names. */
  private static final int TOPICS_SHOWN_MAX = 10;

  private final MetadataImage image;
  private final int nodeId;

  public NodeHealth(MetadataImage image, int nodeId) {
    this.image = image;
    this.nodeId = nodeId;
  }

  /**
   * Returns the number of partitions whose ISR the node has yet to rejoin. Partitions in which it
   * cannot catch up are left out: those without a leader, those whose log has failed here, and
   * those that have left their replica set because of a fault, which may be the leader's. So are
   * replicas that a reassignment is adding or removing.
   */
  public int partitionsCatchingUp() {
    return partitions(
        sets(set ->
            set.replicas().contains(nodeId)
                && !set.isr().contains(nodeId)
                && set.leader() != ReplicaSetImage.NO_LEADER
                && !set.offline().contains(nodeId)
                && (!set.detached() || set.isReassigning())
                && !set.addingReplicas().contains(nodeId)
                && !set.removingReplicas().contains(nodeId)));
  }

  /**
   * The consequences of stopping a node.
   *
   * @param risks one sentence for each harm that waiting for other nodes could avoid
   * @param unavoidable one sentence for each harm that any stop of this node causes, because there
   *     are too few replicas or voters
   */
  public record StopImpact(List<String> risks, List<String> unavoidable) {
    public boolean isSafe() {
      return risks.isEmpty();
    }
  }

  /**
   * Returns the consequences of stopping the node now. Other nodes that are already shutting down
   * or have not responded count as stopped.
   *
   * @param quorum the status of the metadata leader, or null if it is unknown
   * @param unreachable the voters whose cluster port a node cannot reach, by the ID of each node
   *     that has responded
   * @param isShown selects the topics that the messages may name
   */
  public StopImpact stopImpact(
      @Nullable RaftStatus quorum,
      Map<Integer, List<Integer>> unreachable,
      Predicate<String> isShown) {
    List<String> risks = new ArrayList<>();
    List<String> unavoidable = new ArrayList<>();
    Set<Integer> responsive = unreachable.keySet();
    Map<Integer, Integer> configured = ReplicaSetConfigs.minIsrBySet(image, Map.of());
    Set<Integer> tooFew =
        sets(set ->
            set.isr().contains(nodeId) && othersInSync(set, responsive) < minIsr(set, configured));
    // Even with every other replica in sync, a set may be too small to tolerate a stop.
    Set<Integer> atRisk =
        sets(set ->
            tooFew.contains(set.id())
                && othersInSync(set, responsive)
                    < set.replicas().size() - set.addingReplicas().size() - 1);
    describe(atRisk, "would have fewer in-sync replicas than min.insync.replicas", isShown, risks);
    Predicate<ReplicaSetImage> isTooSmall =
        set -> tooFew.contains(set.id()) && !atRisk.contains(set.id());
    describe(
        sets(isTooSmall.and(set -> othersInSync(set, responsive) == 0)),
        "have no other replica and would be offline for reads and writes",
        isShown,
        unavoidable);
    describe(
        sets(isTooSmall.and(set -> othersInSync(set, responsive) > 0)),
        "have too few replicas to accept acks=all writes without this node",
        isShown,
        unavoidable);
    checkQuorum(quorum, unreachable, risks, unavoidable);
    List<Integer> silent =
        image.members().keySet().stream()
            .filter(
                node -> node != nodeId && image.isLiveMember(node) && !responsive.contains(node))
            .sorted()
            .toList();
    if (!risks.isEmpty() && !silent.isEmpty()) {
      risks.add(
          "the nodes %s count as stopped, because they do not respond on their Kafka ports"
              .formatted(silent));
    }
    return new StopImpact(risks, unavoidable);
  }

  private static int minIsr(ReplicaSetImage set, Map<Integer, Integer> configured) {
    return set.minInSyncReplicas(configured.getOrDefault(set.id(), 1));
  }

  private long othersInSync(ReplicaSetImage set, Set<Integer> responsive) {
    return set.isr().stream()
        .filter(node -> node != nodeId && image.canLead(node) && responsive.contains(node))
        .count();
  }

  private void checkQuorum(
      @Nullable RaftStatus quorum,
      Map<Integer, List<Integer>> unreachable,
      List<String> risks,
      List<String> unavoidable) {
    if (quorum == null || quorum.leaderId() != quorum.nodeId()) {
      risks.add("the metadata quorum has no leader, or this node cannot reach it");
      return;
    }
    Set<Integer> voters = quorum.membership().voters();
    int majority = voters.size() / 2 + 1;
    List<Integer> others =
        voters.stream()
            .filter(voter ->
                voter != nodeId && isActive(quorum, voter) && unreachable.containsKey(voter))
            .sorted()
            .toList();
    if (!voters.contains(nodeId)) {
      return;
    }
    if (others.size() < majority) {
      (others.size() < voters.size() - 1 ? risks : unavoidable)
          .add(
              "the metadata quorum would have %d of its %d voters, and needs %d"
                  .formatted(others.size(), voters.size(), majority));
    } else if (quorum.leaderId() == nodeId
        && others.stream().allMatch(voter -> reached(voter, others, unreachable) < majority)) {
      risks.add(
          "no other voter could lead the metadata quorum, because the voters %s cannot all reach each other's cluster ports"
              .formatted(others));
    }
  }

  /** Counts the voters with which one voter has a working link, including itself. */
  private static long reached(
      int voter, List<Integer> voters, Map<Integer, List<Integer>> unreachable) {
    return voters.stream()
        .filter(other ->
            !unreachable.getOrDefault(voter, List.of()).contains(other)
                && !unreachable.getOrDefault(other, List.of()).contains(voter))
        .count();
  }

  private boolean isActive(RaftStatus quorum, int voter) {
    RaftStatus.Peer peer = quorum.peers().get(voter);
    return image.isLiveMember(voter)
        && (voter == quorum.nodeId()
            || (peer != null && peer.isActive() && !peer.isInstallingSnapshot()));
  }

  private void describe(
      Set<Integer> sets, String problem, Predicate<String> isShown, List<String> messages) {
    int partitions = partitions(sets);
    if (partitions == 0) {
      return;
    }
    String topics =
        image.topicsByName().values().stream()
            .filter(topic ->
                topic.partitions().stream().anyMatch(each -> sets.contains(each.replicaSetId())))
            .map(TopicImage::name)
            .filter(isShown)
            .limit(TOPICS_SHOWN_MAX)
            .sorted()
            .collect(Collectors.joining(", "));
    messages.add(
        partitions
            + " partition(s) "
            + problem
            + (topics.isEmpty() ? "" : ", including some of: " + topics));
  }

  private Set<Integer> sets(Predicate<ReplicaSetImage> filter) {
    return image.replicaSets().values().stream()
        .filter(filter)
        .map(ReplicaSetImage::id)
        .collect(Collectors.toSet());
  }

  private int partitions(Set<Integer> sets) {
    return sets.stream().mapToInt(id -> image.topics().partitionsBySet().getOrDefault(id, 0)).sum();
  }
}
