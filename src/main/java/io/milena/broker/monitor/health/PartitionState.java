package io.milena.broker.monitor.health;

import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.jspecify.annotations.Nullable;

/**
 * The replicas and leader of one partition.
 *
 * @param leader the leader's node ID, or {@link #NO_LEADER}
 * @param replicas the node IDs of the replicas, preferred leader first
 * @param inSync the node IDs of the in-sync replicas
 * @param eligible the node IDs of other replicas that have all committed records (ELR, KIP-966)
 * @param unconfirmed the node IDs of the replicas that had all committed records before a restart
 *     or a failure, and need a comparison of logs (the last known ELR)
 * @param adding the node IDs of the replicas that a reassignment in progress adds (KIP-455)
 */
public record PartitionState(
    String topic,
    int partition,
    int leader,
    List<Integer> replicas,
    List<Integer> inSync,
    List<Integer> eligible,
    List<Integer> unconfirmed,
    List<Integer> adding) {

  public static final int NO_LEADER = -1;

  public PartitionState {
    replicas = List.copyOf(replicas);
    inSync = List.copyOf(inSync);
    eligible = List.copyOf(eligible);
    unconfirmed = List.copyOf(unconfirmed);
    adding = List.copyOf(adding);
  }

  /** Describes a partition from the metadata of its replica set. */
  public static PartitionState of(String topic, int partition, ReplicaSetImage set) {
    return new PartitionState(
        topic,
        partition,
        set.leader(),
        set.replicas(),
        set.isr(),
        set.elr(),
        set.lastKnownElr(),
        set.addingReplicas());
  }

  /** Describes a partition from a topic description, which does not mention reassignments. */
  public static PartitionState of(String topic, TopicPartitionInfo info) {
    Node leader = info.leader();
    return new PartitionState(
        topic,
        info.partition(),
        leader == null || leader.isEmpty() ? NO_LEADER : leader.id(),
        ids(info.replicas()),
        ids(info.isr()),
        ids(info.elr()),
        ids(info.lastKnownElr()),
        List.of());
  }

  /** Returns this partition with the replicas that a reassignment adds to it. */
  public PartitionState withAdding(List<Integer> nodes) {
    return new PartitionState(
        topic, partition, leader, replicas, inSync, eligible, unconfirmed, nodes);
  }

  private static List<Integer> ids(@Nullable List<Node> nodes) {
    return Stream.ofNullable(nodes)
        .flatMap(List::stream)
        .filter(Objects::nonNull)
        .map(Node::id)
        .toList();
  }

  public boolean hasLeader() {
    return leader != NO_LEADER;
  }

  /** Returns the number of replicas, without those that a reassignment is still adding. */
  public int replicationFactor() {
    return (int) replicas.stream().filter(node -> !adding.contains(node)).count();
  }

  /**
   * Returns whether the ISR is smaller than the replication factor, which is Kafka's definition.
   */
  public boolean isUnderReplicated() {
    return inSync.size() < replicationFactor();
  }

  /** Returns the replicas that are not in sync, without those that a reassignment is adding. */
  public List<Integer> missing() {
    return replicas.stream()
        .filter(node -> !inSync.contains(node) && !adding.contains(node))
        .toList();
  }
}
