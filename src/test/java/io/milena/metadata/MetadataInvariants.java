package io.milena.metadata;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.LeaderPlacement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks the invariants of a metadata image, and those between an image and a later one. */
public final class MetadataInvariants {

  private MetadataInvariants() {}

  /**
   * Checks the invariants of one image.
   *
   * @throws IllegalStateException describing the first violation
   */
  public static void check(MetadataImage image) {
    require(
        image.topicsByName().size() == image.topicsById().size(),
        "topic names and ids are not one to one");
    image
        .topicsByName()
        .forEach((name, topic) -> {
          require(topic.name().equals(name), "topic " + name + " is called " + topic.name());
          require(
              topic.equals(image.topic(topic.id())),
              "ID of topic " + name + " maps to another topic");
          checkPartitions(image, topic);
        });
    Map<Integer, Integer> sizes = new HashMap<>();
    image
        .topicsById()
        .values()
        .forEach(topic ->
            topic.partitions().forEach(it -> sizes.merge(it.replicaSetId(), 1, Integer::sum)));
    require(
        sizes.equals(image.topics().partitionsBySet()), "wrong partition counts per replica set");
    image
        .replicaSets()
        .forEach((id, set) -> {
          require(
              set.id() == id && id < image.next().replicaSetId(),
              "invalid ID of replica set " + set);
          checkSet(image, set);
        });
    checkListsAreUnique(image);
    image
        .nodes()
        .forEach((id, node) ->
            require(
                node.id() == id && node.nodeEpoch() < image.next().nodeEpoch(),
                "invalid ID or epoch of node " + node));
    image
        .configs()
        .forEach((resource, overrides) ->
            require(!overrides.isEmpty(), "empty overrides for " + resource));
  }

  /**
   * Checks that IDs and epochs only move forward from one image to a later one.
   *
   * @param later an image produced by applying records to {@code earlier}
   * @throws IllegalStateException describing the first violation
   */
  public static void checkOrder(MetadataImage earlier, MetadataImage later) {
    require(later.next().producerId() >= earlier.next().producerId(), "producer ids go backwards");
    require(later.next().replicaSetId() >= earlier.next().replicaSetId(), "set ids go backwards");
    require(later.next().nodeEpoch() >= earlier.next().nodeEpoch(), "node epochs go backwards");
    for (ReplicaSetImage before : earlier.replicaSets().values()) {
      ReplicaSetImage after = later.replicaSets().get(before.id());
      if (after == null) {
        continue;
      }
      require(after.leaderEpoch() >= before.leaderEpoch(), "leader epoch decreased in " + after);
      require(before.replicas().containsAll(after.replicas()), "a new replica in " + after);
      require(
          after.equals(before) || after.partitionEpoch() > before.partitionEpoch(),
          "partition epoch did not increase in " + after);
      require(
          after.leader() == before.leader()
              || after.leader() == ReplicaSetImage.NO_LEADER
              || after.leaderEpoch() > before.leaderEpoch(),
          "two leaders in one epoch: " + before + " and " + after);
    }
    checkPartitionOrder(earlier, later);
  }

  /** Checks that no two shared replica sets have the same replica list. */
  private static void checkListsAreUnique(MetadataImage image) {
    Set<List<Integer>> lists = new HashSet<>();
    for (ReplicaSetImage set : image.replicaSets().values()) {
      require(set.detached() || lists.add(set.replicas()), "duplicate replica list in " + set);
    }
  }

  /**
   * Checks that a partition's leader epoch increases when it moves to another set, because clients
   * track epochs by partition.
   */
  private static void checkPartitionOrder(MetadataImage earlier, MetadataImage later) {
    for (TopicImage topic : earlier.topicsById().values()) {
      TopicImage topicLater = later.topic(topic.id());
      if (topicLater == null) {
        continue;
      }
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage before = earlier.replicaSetOf(partition);
        ReplicaSetImage after =
            later.replicaSetOf(topicLater.partitions().get(partition.partition()));
        require(
            before.id() == after.id() || after.leaderEpoch() > before.leaderEpoch(),
            "leader epoch of "
                + topic.name()
                + "-"
                + partition.partition()
                + " did not increase in "
                + after);
      }
    }
  }

  private static void checkPartitions(MetadataImage image, TopicImage topic) {
    require(!topic.partitions().isEmpty(), "topic " + topic.name() + " has no partition");
    int index = 0;
    for (PartitionImage partition : topic.partitions()) {
      require(partition.partition() == index, "gap in " + topic.name() + " at " + index);
      require(
          image.replicaSets().containsKey(partition.replicaSetId()),
          topic.name() + "-" + index + " is in unknown set " + partition.replicaSetId());
      index++;
    }
  }

  private static void checkSet(MetadataImage image, ReplicaSetImage set) {
    List<Integer> replicas = set.replicas();
    require(!replicas.isEmpty(), "no replicas in " + set);
    require(new HashSet<>(replicas).size() == replicas.size(), "duplicate replica in " + set);
    require(replicas.containsAll(set.addingReplicas()), "adding replica is not assigned in " + set);
    require(
        replicas.containsAll(set.removingReplicas()), "removing replica is not assigned in " + set);
    require(set.addingReplicas().size() < replicas.size(), "no original replicas in " + set);
    require(!set.targetReplicas().isEmpty(), "no target replicas in " + set);
    require(set.detached() || !set.isReassigning(), "reassignment in shared set " + set);
    require(
        image.nodes().keySet().containsAll(set.isr()), "unregistered node in the ISR of " + set);
    require(replicas.containsAll(set.isr()), "ISR member is not a replica of " + set);
    require(replicas.containsAll(set.elr()), "ELR member is not a replica of " + set);
    require(replicas.containsAll(set.offline()), "offline node is not a replica of " + set);
    require(replicas.containsAll(set.resetReplicas()), "reset node is not a replica of " + set);
    require(
        set.isr().stream().noneMatch(set.resetReplicas()::contains),
        "reset replica in the ISR of " + set);
    require(set.detached() || set.offline().isEmpty(), "offline replica in shared set " + set);
    require(
        set.isr().stream().noneMatch(set.offline()::contains),
        "offline replica in the ISR of " + set);
    require(
        !set.isPlaced() || replicas.indexOf(set.placedLeader()) > 0,
        "placed leader is not a non-preferred replica of " + set);
    require(!set.isPlaced() || !set.detached(), "placed leader in detached set " + set);
    require(set.isr().stream().noneMatch(set.elr()::contains), "ISR and ELR overlap in " + set);
    require(
        set.lastKnownElr().stream()
            .noneMatch(node -> set.isr().contains(node) || set.elr().contains(node)),
        "last known ELR overlaps the ISR or the ELR in " + set);
    require(
        replicas.containsAll(set.lastKnownElr()),
        "last known ELR member is not a replica of " + set);
    require(
        !set.awaitsUncleanElection() || set.leader() == ReplicaSetImage.NO_LEADER,
        "an unclean election is pending although there is a leader in " + set);
    if (set.leader() != ReplicaSetImage.NO_LEADER) {
      require(set.isr().contains(set.leader()), "leader is not in the ISR of " + set);
      NodeImage leader = image.nodes().get(set.leader());
      require(leader != null && !leader.fenced(), "leader of " + set + " is fenced");
      require(
          image.balance().mode(set.leader()) != NodeMode.MAINTENANCE
              || set.isr().stream().noneMatch(image::shouldLead),
          "a node in maintenance leads although another one could lead " + set);
    } else {
      require(
          LeaderPlacement.choose(set, node -> image.canLead(node)).isEmpty(),
          "no leader although a live node could lead " + set);
    }
  }

  private static void require(boolean holds, String description) {
    if (!holds) {
      throw new IllegalStateException("metadata invariant violated: " + description);
    }
  }
}
