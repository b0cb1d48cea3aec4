package io.milena.metadata.image;

import io.milena.metadata.image.MetadataImage.Next;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.pcollections.PMap;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/** Applies metadata records to an image. This is the only way in which an image changes. */
public final class MetadataReplay {

  private MetadataReplay() {}

  /**
   * The result of applying a log entry.
   *
   * @param image the image with every record applied
   * @param delta the keys that changed
   */
  public record Applied(MetadataImage image, MetadataDelta delta) {}

  /**
   * Applies the records of one committed entry.
   *
   * @param index the entry's log index, which must be greater than the image's
   * @throws IllegalStateException if a record is inconsistent with the image, which means that the
   *     image was built from a different log
   */
  public static Applied apply(MetadataImage image, long index, List<MetadataRecord> records) {
    if (index <= image.appliedIndex()) {
      throw new IllegalStateException(
          "Metadata entry "
              + index
              + " is not after the image's applied index "
              + image.appliedIndex());
    }
    Set<Uuid> topics = new HashSet<>();
    Set<Integer> replicaSets = new HashSet<>();
    Set<Integer> nodes = new HashSet<>();
    Set<ConfigResource> configs = new TreeSet<>(MetadataImage.RESOURCE_ORDER);
    MetadataImage next = image;
    for (MetadataRecord record : records) {
      switch (record) {
        case MetadataRecord.ClusterCreated _,
            MetadataRecord.TierStateChanged _,
            MetadataRecord.TierPointerChanged _,
            MetadataRecord.ProducerIdsAllocated _,
            MetadataRecord.RequestApplied _,
            MetadataRecord.FeatureChanged _,
            MetadataRecord.SecurityChanged _,
            MetadataRecord.BalanceChanged _ -> {}
        case MetadataRecord.NodeUnregistered(int nodeId) -> nodes.add(nodeId);
        case MetadataRecord.NodeRegistered registered -> nodes.add(registered.node().id());
        case MetadataRecord.NodeChanged changed -> nodes.add(changed.nodeId());
        case MetadataRecord.ReplicaSetChanged changed -> replicaSets.add(changed.set().id());
        case MetadataRecord.ReplicaSetRemoved removed -> replicaSets.add(removed.id());
        case MetadataRecord.TopicCreated created -> topics.add(created.id());
        case MetadataRecord.PartitionsAdded added -> topics.add(added.topicId());
        case MetadataRecord.PartitionsMoved moved -> topics.add(moved.topicId());
        case MetadataRecord.TopicDeleted deleted -> {
          topics.add(deleted.topicId());
          ConfigResource resource = topicResource(existing(next, deleted.topicId()).name());
          if (next.configs().containsKey(resource)) {
            configs.add(resource);
          }
        }
        case MetadataRecord.ConfigsChanged changed -> configs.add(changed.resource());
        case MetadataRecord.LinkChanged(LinkRecord change) -> {
          if (change instanceof LinkRecord.MirrorSet set) {
            configs.add(topicResource(existing(next, set.topicId()).name()));
          }
        }
      }
      next = replay(next, record);
    }
    return new Applied(
        next.withIndex(index), new MetadataDelta(topics, replicaSets, nodes, configs));
  }

  /** Returns the delta from {@link MetadataImage#EMPTY} to the given image. */
  public static MetadataDelta everything(MetadataImage image) {
    Set<ConfigResource> configs = new TreeSet<>(MetadataImage.RESOURCE_ORDER);
    configs.addAll(image.configs().keySet());
    for (Uuid topicId : image.topics().links().mirrors().keySet()) {
      configs.add(topicResource(existing(image, topicId).name()));
    }
    return new MetadataDelta(
        image.topicsById().keySet(),
        image.replicaSets().keySet(),
        image.members().keySet(),
        configs);
  }

  /**
   * Applies one record without changing {@code appliedIndex}.
   *
   * @throws IllegalStateException if the record is inconsistent with the image
   */
  public static MetadataImage replay(MetadataImage image, MetadataRecord record) {
    return switch (record) {
      case MetadataRecord.ClusterCreated(Uuid clusterId) ->
          image.withCluster(Optional.of(clusterId));
      case MetadataRecord.NodeRegistered(NodeImage node) -> {
        Next next = image.next();
        long nodeEpoch = Math.max(next.nodeEpoch(), node.nodeEpoch() + 1);
        yield image
            .withNodes(image.registrations().plus(node))
            .withNext(new Next(next.producerId(), next.replicaSetId(), nodeEpoch));
      }
      case MetadataRecord.NodeChanged changed -> changeNode(image, changed);
      case MetadataRecord.NodeUnregistered(int nodeId) ->
          image
              .withNodes(image.registrations().minus(nodeId))
              .withBalance(image.balance().withoutNode(nodeId));
      case MetadataRecord.FeatureChanged(String name, short level) ->
          image.withFeatures(image.features().plus(name, level));
      case MetadataRecord.ReplicaSetChanged(ReplicaSetImage set) -> {
        Next next = image.next();
        int setId = Math.max(next.replicaSetId(), set.id() + 1);
        yield recordMoves(image, set)
            .withReplicaSets(image.replicaSets().plus(set.id(), set))
            .withNext(new Next(next.producerId(), setId, next.nodeEpoch()));
      }
      case MetadataRecord.ReplicaSetRemoved(int id) ->
          image.withReplicaSets(image.replicaSets().minus(id));
      case MetadataRecord.TopicCreated created -> createTopic(image, created);
      case MetadataRecord.PartitionsAdded(Uuid topicId, List<Integer> sets) -> {
        TopicImage topic = existing(image, topicId);
        yield withTopic(
            image,
            new TopicImage(
                topic.name(), topicId, append(topic.partitions(), sets), topic.internal()));
      }
      case MetadataRecord.PartitionsMoved moved -> movePartitions(image, moved);
      case MetadataRecord.TierStateChanged(TierState state) ->
          image.withTopics(image.topics().withTier(image.tier().with(state)));
      case MetadataRecord.TierPointerChanged(Uuid topicId, int partition, TierPointer pointer) ->
          image.withTopics(image.topics().withTier(image.tier().with(topicId, partition, pointer)));
      case MetadataRecord.TopicDeleted(Uuid topicId) -> {
        TopicImage topic = existing(image, topicId);
        yield image
            .withTopics(image.topics().minus(topic))
            .withBalance(image.balance().withoutTopic(topicId))
            .withConfigs(image.configs().minus(topicResource(topic.name())));
      }
      case MetadataRecord.ConfigsChanged changed -> changeConfigs(image, changed);
      case MetadataRecord.RequestApplied _ -> image;
      case MetadataRecord.ProducerIdsAllocated(long producerId) -> {
        Next next = image.next();
        yield image.withNext(new Next(producerId, next.replicaSetId(), next.nodeEpoch()));
      }
      case MetadataRecord.LinkChanged(LinkRecord change) ->
          image.withTopics(image.topics().with(change));
      case MetadataRecord.SecurityChanged(SecurityRecord change) ->
          image.withSecurity(image.security().with(change));
      case MetadataRecord.BalanceChanged(BalanceRecord change) ->
          image.withBalance(image.balance().with(change));
    };
  }

  public static ConfigResource topicResource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  private static MetadataImage changeNode(MetadataImage image, MetadataRecord.NodeChanged changed) {
    NodeImage node = image.members().get(changed.nodeId());
    if (node == null) {
      throw new IllegalStateException("Metadata record changes an unknown node: " + changed);
    }
    NodeImage next =
        new NodeImage(
            node.id(),
            node.incarnation(),
            node.nodeEpoch(),
            node.endpoints(),
            node.clusterAddress(),
            node.rack(),
            node.logDirs(),
            changed.fenced(),
            changed.controlledShutdown(),
            node.fsyncByDefault(),
            node.features(),
            node.heapBytes(),
            node.role());
    return image.withNodes(image.registrations().plus(next));
  }

  private static MetadataImage createTopic(
      MetadataImage image, MetadataRecord.TopicCreated created) {
    if (image.topic(created.name()) != null || image.topic(created.id()) != null) {
      throw new IllegalStateException(
          "Metadata record creates topic "
              + created.name()
              + " ("
              + created.id()
              + ") a second time");
    }
    return withTopic(
        image,
        new TopicImage(
            created.name(),
            created.id(),
            append(TreePVector.empty(), created.replicaSetIds()),
            created.internal()));
  }

  private static PVector<PartitionImage> append(
      PVector<PartitionImage> partitions, List<Integer> replicaSetIds) {
    PVector<PartitionImage> all = partitions;
    for (int replicaSetId : replicaSetIds) {
      all = all.plus(new PartitionImage(all.size(), replicaSetId));
    }
    return all;
  }

  private static MetadataImage movePartitions(
      MetadataImage image, MetadataRecord.PartitionsMoved moved) {
    TopicImage topic = existing(image, moved.topicId());
    PVector<PartitionImage> partitions = topic.partitions();
    RemovedReplicas removed = image.topics().removed();
    Map<Integer, Integer> changes = new HashMap<>();
    for (Map.Entry<Integer, Integer> move : new TreeMap<>(moved.replicaSetIds()).entrySet()) {
      int partition = move.getKey();
      if (partition < 0 || partition >= partitions.size()) {
        throw new IllegalStateException(
            "Metadata record moves unknown partition " + topic.name() + "-" + partition);
      }
      ReplicaSetImage before = image.replicaSets().get(partitions.get(partition).replicaSetId());
      ReplicaSetImage after = image.replicaSets().get(move.getValue());
      if (before != null && after != null) {
        removed = removed.withMoves(topic.id(), partition, before, after);
      }
      changes.merge(partitions.get(partition).replicaSetId(), -1, Integer::sum);
      changes.merge(move.getValue(), 1, Integer::sum);
      partitions = partitions.with(partition, new PartitionImage(partition, move.getValue()));
    }
    TopicImage after = new TopicImage(topic.name(), topic.id(), partitions, topic.internal());
    return image.withTopics(image.topics().withMoved(after, changes, removed));
  }

  /** Records the replicas that are removed when a reassignment of a set ends or is cancelled. */
  private static MetadataImage recordMoves(MetadataImage image, ReplicaSetImage after) {
    ReplicaSetImage before = image.replicaSets().get(after.id());
    if (before == null || after.replicas().containsAll(before.replicas())) {
      return image;
    }
    RemovedReplicas removed = image.topics().removed();
    for (TopicImage topic : image.topicsById().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.replicaSetId() == after.id()) {
          removed = removed.withMoves(topic.id(), partition.partition(), before, after);
        }
      }
    }
    return image.withTopics(image.topics().withRemoved(removed));
  }

  private static TopicImage existing(MetadataImage image, Uuid topicId) {
    TopicImage topic = image.topic(topicId);
    if (topic == null) {
      throw new IllegalStateException("Metadata record refers to unknown topic " + topicId);
    }
    return topic;
  }

  private static MetadataImage changeConfigs(
      MetadataImage image, MetadataRecord.ConfigsChanged changed) {
    PMap<String, String> overrides = image.overrides(changed.resource());
    for (Map.Entry<String, Optional<String>> change : changed.changes().entrySet()) {
      overrides =
          change.getValue().isPresent()
              ? overrides.plus(change.getKey(), change.getValue().get())
              : overrides.minus(change.getKey());
    }
    return image.withConfigs(
        overrides.isEmpty()
            ? image.configs().minus(changed.resource())
            : image.configs().plus(changed.resource(), overrides));
  }

  private static MetadataImage withTopic(MetadataImage image, TopicImage topic) {
    return image.withTopics(image.topics().plus(topic));
  }
}
