package io.milena.coordinator.actor;

import io.milena.coordinator.Coordinated;
import java.util.Collection;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * The listing entries of the entities in one partition. The actor that owns an entity updates its
 * entry. Any thread can read the entries, so a list request does not have to wake any actor.
 */
final class Listing {

  private final ConcurrentMap<String, Object> lines = new ConcurrentHashMap<>();

  /** Updates an entity's entry. Only the actor that owns the entity may call this method. */
  void update(Coordinated owned) {
    Object line = owned.listed().orElse(null);
    if (line == null) {
      lines.remove(owned.key());
    } else {
      lines.put(owned.key(), line);
    }
  }

  /** Removes the entry of an entity that no actor owns. */
  void remove(String key) {
    lines.remove(key);
  }

  /** Returns a view of the entries, which must not be modified. */
  Collection<Object> lines() {
    return lines.values();
  }
}
