package io.milena.broker.coordinator.actor;

import akka.actor.typed.ActorRef;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The routing table of a coordinator on this node. It lets a request for an active entity go
 * directly to that entity's actor. This class is thread-safe.
 */
final class Routes {

  private final ConcurrentMap<String, ActorRef<StateMachineActor.Command>> actors =
      new ConcurrentHashMap<>();
  private final ConcurrentMap<Integer, ActorRef<PartitionActor.Command>> partitions =
      new ConcurrentHashMap<>();
  private final ConcurrentMap<Integer, Listing> listings = new ConcurrentHashMap<>();

  private volatile @Nullable ActorRef<LeadershipActor.Command> leaderships;

  /**
   * Returns the actor that knows which partitions this node is about to lead, or null if it has not
   * started yet.
   */
  @Nullable ActorRef<LeadershipActor.Command> leaderships() {
    return leaderships;
  }

  void leaderships(ActorRef<LeadershipActor.Command> actor) {
    leaderships = actor;
  }

  @Nullable ActorRef<StateMachineActor.Command> actor(String key) {
    return actors.get(key);
  }

  void put(String key, ActorRef<StateMachineActor.Command> actor) {
    actors.put(key, actor);
  }

  void remove(String key, ActorRef<StateMachineActor.Command> actor) {
    actors.remove(key, actor);
  }

  @Nullable ActorRef<PartitionActor.Command> partition(int partition) {
    return partitions.get(partition);
  }

  void putPartition(int partition, ActorRef<PartitionActor.Command> actor) {
    partitions.put(partition, actor);
  }

  void removePartition(int partition, ActorRef<PartitionActor.Command> actor) {
    partitions.remove(partition, actor);
  }

  /** Publishes the listing of a partition that has finished loading. */
  void publish(int partition, Listing listing) {
    listings.put(partition, listing);
  }

  void withdraw(int partition, Listing listing) {
    listings.remove(partition, listing);
  }

  Map<Integer, Integer> loadedEpochs() {
    Map<Integer, Integer> epochs = new HashMap<>();
    listings.forEach((partition, listing) -> epochs.put(partition, listing.leaderEpoch));
    return epochs;
  }

  Collection<Listing> listings() {
    return listings.values();
  }

  /** Returns true while any partition that this node leads is not loaded. */
  boolean isLoading() {
    return !listings.keySet().containsAll(partitions.keySet());
  }
}
