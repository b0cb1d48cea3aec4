package io.milena.metadata;

import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.LeaderPlacement;
import java.util.HashMap;
import java.util.HashSet;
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
    checkDuringHandovers(image);
    for (ReplicaSetImage set : image.replicaSets().values()) {
      require(
          image.balance().mode(set.leader()) != NodeMode.MAINTENANCE
              || set.isr().stream().noneMatch(image::shouldLead),
          "a node in maintenance leads although another one could lead " + set);
    }
  }

  /** Like {@link #check}, for an image in which leaders may still wait to be drained. */
  public static void checkDuringHandovers(MetadataImage image) {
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
    checkSharedSetsDiffer(image);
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

  /** Checks that no two shared sets with a leader are alike, which bounds their number. */
  private static void checkSharedSetsDiffer(MetadataImage image) {
    Set<ReplicaSetImage> seen = new HashSet<>();
    for (ReplicaSetImage set : image.replicaSets().values()) {
      require(
          set.detached()
              || set.leader() == ReplicaSetImage.NO_LEADER
              || seen.add(set.next().id(0).leaderEpoch(0).partitionEpoch(0).build()),
          "another set has the same state as " + set);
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
    Map<String, String> overrides = image.overrides(MetadataReplay.topicResource(topic.name()));
    int index = 0;
    for (PartitionImage partition : topic.partitions()) {
      require(partition.partition() == index, "gap in " + topic.name() + " at " + index);
      require(
          image.replicaSets().containsKey(partition.replicaSetId()),
          topic.name() + "-" + index + " is in unknown set " + partition.replicaSetId());
      ReplicaSetImage set = image.replicaSetOf(partition);
      Map<String, String> configs = new HashMap<>(set.configs());
      require(
          configs.remove(ReplicaSetImage.INTERIM_MIN_ISR) == null
              || set.isReassigning()
              || set.replicas().size() < ReplicaSetConfigs.SAFE_REPLICAS,
          "a partition with three replicas has an interim minimum ISR size");
      require(
          configs.equals(ReplicaSetConfigs.select(overrides, set.replicas().size())),
          "a partition is in a set with other configs than its topic");
      index++;
    }
  }

  private static void checkSet(MetadataImage image, ReplicaSetImage set) {
    ReplicaSetInvariants.check(image, set);
    if (set.leader() == ReplicaSetImage.NO_LEADER) {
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
