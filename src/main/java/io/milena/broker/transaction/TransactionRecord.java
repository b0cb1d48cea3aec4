package io.milena.broker.transaction;

import io.milena.broker.coordinator.CoordinatorRecord;

/** A record of {@code __transaction_state}. */
public sealed interface TransactionRecord extends CoordinatorRecord {

  /** Returns the transactional ID that the record belongs to. */
  String transactionalId();

  @Override
  default String key() {
    return transactionalId();
  }

  /** The new state of a transactional ID. */
  record Stored(String transactionalId, TransactionMetadata metadata)
      implements TransactionRecord {}

  /** A transactional ID has expired (a tombstone). */
  record Tombstone(String transactionalId) implements TransactionRecord {}

  /** A record whose type or version this release does not know. It is ignored, as in Kafka. */
  record Unknown(String transactionalId, short keyVersion, short valueVersion)
      implements TransactionRecord {
    @Override
    public String unknown() {
      return "a record of unknown type or version (type "
          + keyVersion
          + ", version "
          + valueVersion
          + ")";
    }
  }
}
