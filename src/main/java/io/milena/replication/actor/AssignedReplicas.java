package io.milena.replication.actor;

import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that the latest metadata image assigns to this node, indexed by partition, topic and
 * replica set. Lookups by partition and iteration are thread-safe. All other methods must be called
 * on the image thread, which applies metadata images.
 */
final class AssignedReplicas {

  private final Map<TopicPartition, ReplicaHandle> byPartition = new ConcurrentHashMap<>();

  /** Confined to the image thread, like {@link #bySet}. */
  private final Map<Uuid, List<ReplicaHandle>> byTopic = new HashMap<>();

  /**
   * The values are sets for fast removal, because one replica set may hold most of the replicas.
   */
  private final Map<Integer, Set<ReplicaHandle>> bySet = new HashMap<>();

  /** Returns the replica of a partition, or null. This method is thread-safe. */
  @Nullable ReplicaHandle find(TopicPartition partition) {
    return byPartition.get(partition);
  }

  /** Returns a live view of all replicas. This method is thread-safe. */
  Collection<ReplicaHandle> all() {
    return byPartition.values();
  }

  /** Returns a live, read-only view of the replicas by partition. It is thread-safe. */
  Map<TopicPartition, ReplicaHandle> byPartition() {
    return Collections.unmodifiableMap(byPartition);
  }

  /** Returns whether a replica is still assigned to this node. This method is thread-safe. */
  boolean has(ReplicaHandle handle) {
    return byPartition.get(handle.partition()) == handle;
  }

  /** Returns a snapshot of a topic's replicas. */
  List<ReplicaHandle> ofTopic(Uuid topicId) {
    return List.copyOf(byTopic.getOrDefault(topicId, List.of()));
  }

  /** Returns a snapshot of the replicas in a replica set. */
  List<ReplicaHandle> ofSet(int setId) {
    return List.copyOf(bySet.getOrDefault(setId, Set.of()));
  }

  void add(ReplicaHandle handle) {
    byPartition.put(handle.partition(), handle);
    byTopic.computeIfAbsent(handle.topicId(), _ -> new ArrayList<>()).add(handle);
    bySet.computeIfAbsent(handle.replicaSetId(), _ -> new LinkedHashSet<>()).add(handle);
  }

  /** Moves a replica's partition to another replica set. */
  void changeSet(ReplicaHandle handle, int newSetId) {
    removeFrom(bySet, handle.replicaSetId(), handle);
    ReplicaAssignment.of(handle).changeSet(newSetId);
    bySet.computeIfAbsent(newSetId, _ -> new LinkedHashSet<>()).add(handle);
  }

  void remove(ReplicaHandle handle) {
    byPartition.remove(handle.partition(), handle);
    removeFrom(byTopic, handle.topicId(), handle);
    removeFrom(bySet, handle.replicaSetId(), handle);
  }

  private static <K, C extends Collection<ReplicaHandle>> void removeFrom(
      Map<K, C> replicas, K key, ReplicaHandle handle) {
    replicas.computeIfPresent(
        key,
        (_, handles) -> {
          handles.remove(handle);
          return handles.isEmpty() ? null : handles;
        });
  }
}
