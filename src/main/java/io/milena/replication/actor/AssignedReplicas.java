package io.milena.replication.actor;

import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.Collection;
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
 * The replicas that the newest metadata image assigns to this node, by partition, topic and replica
 * set. Any thread may look one up by its partition, or go through all; the rest is for the image
 * thread.
 */
final class AssignedReplicas {

  private final Map<TopicPartition, ReplicaHandle> byPartition = new ConcurrentHashMap<>();

  /** Image thread only, as {@link #bySet}. */
  private final Map<Uuid, List<ReplicaHandle>> byTopic = new HashMap<>();

  /** Most replicas of a node may be in one set, so that each is found at once. */
  private final Map<Integer, Set<ReplicaHandle>> bySet = new HashMap<>();

  /** The replica of a partition, or null. Any thread. */
  @Nullable ReplicaHandle find(TopicPartition partition) {
    return byPartition.get(partition);
  }

  /** Every replica, as they are whenever it is gone through. Any thread. */
  Collection<ReplicaHandle> all() {
    return byPartition.values();
  }

  /** Whether a replica is still assigned to this node. Any thread. */
  boolean has(ReplicaHandle handle) {
    return byPartition.get(handle.partition()) == handle;
  }

  /** Those of a topic, as they are now. Image thread. */
  List<ReplicaHandle> ofTopic(Uuid topicId) {
    return List.copyOf(byTopic.getOrDefault(topicId, List.of()));
  }

  /** Those of a replica set, as they are now. Image thread. */
  List<ReplicaHandle> ofSet(int setId) {
    return List.copyOf(bySet.getOrDefault(setId, Set.of()));
  }

  /** Image thread. */
  void add(ReplicaHandle handle) {
    byPartition.put(handle.partition(), handle);
    byTopic.computeIfAbsent(handle.topicId(), _ -> new ArrayList<>()).add(handle);
    bySet.computeIfAbsent(handle.replicaSetId(), _ -> new LinkedHashSet<>()).add(handle);
  }

  /** The partition of a replica is in another set from now on. Image thread. */
  void changeSet(ReplicaHandle handle, int newSetId) {
    removeFrom(bySet, handle.replicaSetId(), handle);
    handle.replicaSetId(newSetId);
    bySet.computeIfAbsent(newSetId, _ -> new LinkedHashSet<>()).add(handle);
  }

  /** Image thread. */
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
