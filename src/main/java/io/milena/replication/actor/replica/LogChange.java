package io.milena.replication.actor.replica;

import io.milena.storage.PartitionLog;

/** A change to a log that only its writer may make. */
@FunctionalInterface
public interface LogChange {

  /** Applies the change. This is called on the replica's actor. */
  void apply(PartitionLog log);
}
