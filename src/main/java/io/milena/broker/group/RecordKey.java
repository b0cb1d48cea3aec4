package io.milena.broker.group;

import java.util.Comparator;

/**
 * Identifies a membership record within its group.
 *
 * @param name the part of the key that follows the group ID, such as a member ID; empty if a group
 *     has only one record of this type
 */
public record RecordKey(RecordType type, String name) implements Comparable<RecordKey> {
  private static final Comparator<RecordKey> ORDER =
      Comparator.comparing(RecordKey::name).thenComparingInt(key -> key.type.id());

  @Override
  public int compareTo(RecordKey other) {
    return ORDER.compare(this, other);
  }
}
