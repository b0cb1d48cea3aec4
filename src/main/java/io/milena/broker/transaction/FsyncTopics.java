package io.milena.broker.transaction;

/** The topics that have {@code durability=fsync} according to the current metadata. */
public interface FsyncTopics {

  /** Returns whether the topic has {@code durability=fsync}. */
  boolean contains(String topic);

  /** Returns whether the cluster does not use {@code durability=fsync} at all. */
  boolean isEmpty();
}
