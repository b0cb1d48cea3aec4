package io.milena.metadata.raft;

/**
 * The limits and timeouts of a Raft server.
 *
 * @param nodeId the ID of this server
 * @param electionTicks the minimum election timeout. A follower that receives nothing from the
 *     leader starts a pre-vote after a random time between this value (inclusive) and twice this
 *     value (exclusive). A leader resigns after the same time without responses from a majority.
 * @param heartbeatTicks the interval between heartbeats, which should be well below {@code
 *     electionTicks}
 * @param appendBytesMax the maximum size of the entries in one message. A single larger entry is
 *     still sent.
 * @param inflightAppendsMax the maximum number of unacknowledged append requests per follower
 * @param uncommittedBytesMax the maximum size of the uncommitted entries in a leader's log.
 *     Proposals beyond it are rejected.
 * @param snapshotChunkBytes the maximum size of a snapshot chunk
 * @param retainedEntries the number of entries before a snapshot that are retained in memory for
 *     followers that lag slightly, up to 8 MiB
 * @param pendingReadsMax the maximum number of pending read requests. Further ones are rejected.
 * @param caughtUpEntries the maximum lag, in entries, at which a learner can be promoted to voter
 * @param crashStaggerTicks the delay between the campaigns of servers that learn of the leader's
 *     crash at the same time. It must give the first server time to repeat its request and to write
 *     its vote to disk before the next one starts.
 * @param pollTicks how long a server whose files are an intact copy waits for the other voters,
 *     counted from the first response. It then assumes that its disk is not an old copy.
 */
public record RaftConfig(
    int nodeId,
    int electionTicks,
    int heartbeatTicks,
    int appendBytesMax,
    int inflightAppendsMax,
    int uncommittedBytesMax,
    int snapshotChunkBytes,
    int retainedEntries,
    int pendingReadsMax,
    int caughtUpEntries,
    int crashStaggerTicks,
    int pollTicks) {

  public RaftConfig {
    if (heartbeatTicks < 1 || electionTicks < 2 * heartbeatTicks) {
      throw new IllegalArgumentException(
          "electionTicks "
              + electionTicks
              + " must be at least twice heartbeatTicks "
              + heartbeatTicks);
    }
    if (appendBytesMax < 1
        || inflightAppendsMax < 1
        || uncommittedBytesMax < 1
        || snapshotChunkBytes < 1
        || retainedEntries < 0
        || pendingReadsMax < 1
        || caughtUpEntries < 0
        || crashStaggerTicks < 1
        || pollTicks < 1) {
      throw new IllegalArgumentException("A limit is not positive: " + this);
    }
  }

  /** Returns the interval at which a leader writes to its disk even if nothing has changed. */
  public int diskCheckTicks() {
    return 4 * electionTicks;
  }

  /** Returns the time for which a flush may be overdue before its disk counts as stalled. */
  public int diskStallTicks() {
    return 3 * electionTicks;
  }

  /** Returns the replacement for {@link #pollTicks} if the server's files are the original ones. */
  public int shortPollTicks() {
    return Math.ceilDiv(pollTicks, 6);
  }

  /** Returns the time that running voters get to respond if a majority is in sync as well. */
  public int inSyncPollTicks() {
    return Math.ceilDiv(pollTicks, 60);
  }

  /**
   * Returns the defaults for a tick of 50 ms: a heartbeat every 0.4 s and an election timeout of
   * 0.9 to 1.8 s. A restarted server waits up to 30 s for the other voters.
   */
  public static RaftConfig defaults(int nodeId) {
    return defaults(nodeId, 600);
  }

  /** Returns the defaults with another value for {@link #pollTicks}. */
  public static RaftConfig defaults(int nodeId, int pollTicks) {
    return new RaftConfig(
        nodeId,
        18,
        8,
        256 * 1024,
        16,
        16 * 1024 * 1024,
        512 * 1024,
        1_000,
        1_024,
        100,
        6,
        pollTicks);
  }
}
