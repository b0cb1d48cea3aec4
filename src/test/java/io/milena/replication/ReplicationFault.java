package io.milena.replication;

/**
 * A bug that the simulation deliberately injects into the code around the replication cores. The
 * simulation must detect each one, or it proves nothing.
 */
enum ReplicationFault {
  NONE,
  /** Acknowledges what only the leader has. */
  ACKNOWLEDGES_ALONE,
  /** Assumes that every follower has the leader's whole log. */
  POSITION_IS_THE_LEADERS_END,
  /** A follower with a diverging log continues from its own log end. */
  NEITHER_COMPARES_NOR_TRUNCATES,
  /** A leader accepts follower positions from any epoch. */
  EPOCH_OF_POSITIONS_IGNORED,
  /** A follower accepts responses from former leaders. */
  RESPONSE_EPOCH_IGNORED,
  /** A leader credits a node with the progress of its previous incarnation. */
  FOLLOWER_EPOCH_IGNORED,
  /** Proposes a replica for the ISR without first making every partition wait for it. */
  EXPANDS_IN_ONE_STEP,
  /**
   * Stops waiting for a joining replica when the proposal's response arrives, before the image
   * does.
   */
  RESPONSE_ENDS_THE_WAIT,
  /** The metadata quorum accepts a proposal made for another version of the replica set. */
  PARTITION_EPOCH_IGNORED,
  /** Fencing a node does not invalidate proposals for sets in whose ISR it was not. */
  FENCING_RAISES_NOTHING,
  /** Adding partitions to a set does not invalidate proposals for that set. */
  ADDED_PARTITIONS_RAISE_NOTHING,
  /** Commits while the ISR is below the minimum size, which the ELR relies on. */
  MINIMUM_IGNORED,
  /** With {@code fsync}: acknowledges what is written but not flushed. */
  WRITTEN_COUNTS_AS_DURABLE,
  /** A replica that leaves the ISR remains eligible while others commit without it. */
  ALL_REMAIN_ELIGIBLE,
  /** A node acts on an image that names its previous incarnation as the leader. */
  LEADS_FOR_AN_EARLIER_INCARNATION,
  /** A machine that crashed comes back as if only its process had been killed. */
  CRASH_TAKEN_FOR_A_KILL,

  /** A leader purges tombstones and markers by its clock and does not notify its followers. */
  PURGES_NOT_REPORTED,
  /** A node forgets at a restart which records compaction has purged. */
  PURGES_FORGOTTEN_AT_RESTART(59),
  /** A rebuild continues although the leader has purged more records since it started. */
  PURGE_DURING_REBUILD_IGNORED(508),
  /** Retention deletes records that are not committed yet. */
  RETENTION_PASSES_HIGH_WATERMARK;

  /** The seed at which the search starts, which is the last one known to reveal a rare bug. */
  final long firstSeed;

  ReplicationFault() {
    this(1);
  }

  ReplicationFault(long firstSeed) {
    this.firstSeed = firstSeed;
  }

  /** Returns whether only a run with a compacted topic or with retention can reveal this bug. */
  boolean needsCleanup() {
    return compareTo(PURGES_NOT_REPORTED) >= 0;
  }
}
