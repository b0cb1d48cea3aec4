package io.milena.replication;

/**
 * Receives a leader's reports on its followers' progress, for {@link IsrManager}. The methods are
 * called on the replica's thread and must not block.
 */
public interface IsrListener {

  /** A listener that ignores all reports, for a replica without followers. */
  IsrListener NONE =
      new IsrListener() {
        @Override
        public void onCaughtUp(int leaderEpoch, int nodeId, long nodeEpoch) {}

        @Override
        public void onJoined(int leaderEpoch, int nodeId, long nodeEpoch) {}

        @Override
        public void onLagging(int leaderEpoch, int nodeId) {}
      };

  /**
   * Reports that a follower outside the ISR has reached both the high watermark and the start of
   * the leader's epoch. This is reported once per incarnation of its node.
   */
  void onCaughtUp(int leaderEpoch, int nodeId, long nodeEpoch);

  /**
   * Reports that a joining follower has all records below the high watermark, and that the high
   * watermark now waits for it.
   */
  void onJoined(int leaderEpoch, int nodeId, long nodeEpoch);

  /** Reports that an ISR member has not caught up for too long. This is repeated at each review. */
  void onLagging(int leaderEpoch, int nodeId);
}
