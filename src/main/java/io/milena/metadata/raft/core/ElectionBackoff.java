package io.milena.metadata.raft.core;

/**
 * Lengthens a server's election timeout while elections fail. With a fixed timeout, voters that are
 * starved of CPU time would interrupt every election, and depose each leader (Raft, section 5.6).
 *
 * <p>After two failed elections, the timeout lies between three and four times its minimum instead
 * of between once and twice. It grows no further, so that an election still starts within the
 * default session timeout. It returns to normal once a leader has kept in timely contact for a
 * while.
 */
final class ElectionBackoff {
  /** The number of failed elections that starts the backoff. A single one can be a split vote. */
  private static final int FAILURES_MIN = 2;

  /** The number of minimum election timeouts without a delay after which the backoff ends. */
  private static final int STABLE_TIMEOUTS = 20;

  private final int electionTicks;
  private int lastVoteEpoch;
  private int failedElections;
  private long stableTicks;

  ElectionBackoff(int electionTicks) {
    this.electionTicks = electionTicks;
  }

  /**
   * Records a vote, which may be for this server. The previous election has failed unless an entry
   * of its epoch or of a later one is committed.
   */
  void onVote(int epoch, int committedEpoch) {
    if (epoch > lastVoteEpoch && lastVoteEpoch > committedEpoch) {
      failedElections++;
    }
    lastVoteEpoch = epoch;
  }

  /** Records a tick, with the value of the election timer. */
  void tick(boolean hasLeader, int elapsedTicks) {
    stableTicks = hasLeader && elapsedTicks < electionTicks ? stableTicks + 1 : 0;
    if (stableTicks >= (long) STABLE_TIMEOUTS * electionTicks) {
      failedElections = 0;
    }
  }

  /** Returns the timeout that replaces a normal one. */
  int lengthen(int timeoutTicks) {
    return failedElections < FAILURES_MIN ? timeoutTicks : timeoutTicks + 2 * electionTicks;
  }
}
