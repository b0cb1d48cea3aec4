package io.milena.broker.coordinator;

import org.jspecify.annotations.Nullable;

/**
 * A record in a coordinator's topic. A coordinator's durable state changes only through records.
 */
public interface CoordinatorRecord {

  /**
   * Returns the key of the entity that the record belongs to, such as a group ID or a transactional
   * ID.
   */
  String key();

  /**
   * Returns a description, for logging, of why this release cannot interpret the record, or null if
   * it can.
   */
  default @Nullable String unknown() {
    return null;
  }
}
