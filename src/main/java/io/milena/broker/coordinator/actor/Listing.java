package io.milena.broker.coordinator.actor;

import io.milena.broker.coordinator.CoordinatorStateMachine;
import java.util.Collection;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * The listing entries of the entities in one partition. The actor that owns an entity updates its
 * entry. Any thread can read the entries, so a list request does not have to wake any actor.
 */
final class Listing {

  private final ConcurrentMap<String, Object> entries = new ConcurrentHashMap<>();

  /** The leader epoch in which the entries were loaded. */
  final int leaderEpoch;

  Listing(int leaderEpoch) {
    this.leaderEpoch = leaderEpoch;
  }

  /** Updates an entity's entry. Only the actor that owns the entity may call this method. */
  void update(CoordinatorStateMachine owned) {
    Object line = owned.listingEntry().orElse(null);
    if (line == null) {
      entries.remove(owned.key());
    } else {
      entries.put(owned.key(), line);
    }
  }

  /** Removes the entry of an entity that no actor owns. */
  void remove(String key) {
    entries.remove(key);
  }

  /** Returns a view of the entries, which must not be modified. */
  Collection<Object> entries() {
    return entries.values();
  }
}
