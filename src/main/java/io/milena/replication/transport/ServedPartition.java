package io.milena.replication.transport;

import io.milena.replication.Replica;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The state of a partition in a {@link LeaderSession}: the follower's last position and the values
 * last sent to it. It listens to the replica's views, and is otherwise confined to the session's
 * thread.
 */
final class ServedPartition implements Runnable {

  /** The kinds of data pending for the follower, in increasing order of urgency. */
  enum Pending {
    NOTHING,
    /** The high watermark or log start offset has changed, which is not urgent. */
    OFFSET_UPDATE,
    /** Records, which have not been read yet. */
    RECORDS,
    /** Records that have been read, a divergence or an error. */
    RESPONSE
  }

  static final long NOT_SENT = -1;

  private final LeaderSession session;
  final int handle;
  final Uuid topicId;
  final int partition;

  /** Whether it is in the session's queue of partitions to check. */
  final AtomicBoolean marked = new AtomicBoolean();

  /** The local replica, or null if there is none. */
  @Nullable Replica replica;

  boolean removed;

  /** Whether the follower has sent a position that no response has consumed yet. */
  boolean positioned;

  byte version;
  int leaderEpoch;
  long logStartOffset;
  long logEndOffset;
  int newestEpoch;
  long durableEndOffset;

  /** The offset from which records were last sent, or {@link #NOT_SENT}. */
  long sentFrom = NOT_SENT;

  /** Whether the position has been verified not to diverge from the leader's log. */
  boolean agrees;

  /**
   * Whether the position or a new durable end offset has yet to be reported to the leader replica.
   */
  boolean unacknowledged;

  /** Whether the replication throttle is delaying its records until a timer fires. */
  boolean postponed;

  /** The read of its next records, from its start until its result is sent or discarded. */
  @Nullable PartitionRead read;

  /** Determines which of the session's queues it is in. */
  Pending pending = Pending.NOTHING;

  long sentHighWatermark = NOT_SENT;
  long sentLogStartOffset = NOT_SENT;

  /**
   * Whether a response to the current position carried only the high watermark and log start
   * offset.
   */
  boolean sentOffsetUpdate;

  ServedPartition(LeaderSession session, int handle, Uuid topicId, int partition) {
    this.session = session;
    this.handle = handle;
    this.topicId = topicId;
    this.partition = partition;
  }

  /** Records the follower's new position, which must then be checked again. */
  void updatePosition(
      byte newVersion,
      int newLeaderEpoch,
      long newLogStartOffset,
      long newLogEndOffset,
      int newNewestEpoch,
      long newDurableEndOffset) {
    if (sentOffsetUpdate) {
      // The follower discards that response if it crossed with this position, so send it again.
      sentOffsetUpdate = false;
      sentHighWatermark = NOT_SENT;
    }
    Replica current = replica;
    if (newLogEndOffset == sentFrom && current != null) {
      // The follower could not append the records from this offset.
      var _ = current.repair(newLogEndOffset);
    }
    sentFrom = NOT_SENT;
    positioned = true;
    version = newVersion;
    leaderEpoch = newLeaderEpoch;
    logStartOffset = newLogStartOffset;
    logEndOffset = newLogEndOffset;
    newestEpoch = newNewestEpoch;
    durableEndOffset = newDurableEndOffset;
    agrees = false;
    unacknowledged = true;
  }

  /** Moves the view listener to the given local replica, if there is one. */
  @SuppressWarnings("ReferenceEquality") // Replicas are compared by identity.
  void follow(@Nullable Replica now) {
    Replica before = replica;
    if (now == before) {
      return;
    }
    if (before != null) {
      before.removeListener(this);
    }
    replica = now;
    if (now != null) {
      now.addListener(this);
    }
  }

  /** Stops serving the partition in this session. */
  void end() {
    removed = true;
    positioned = false;
    follow(null);
  }

  /** Called on the thread of the replica's actor when it publishes a view. */
  @Override
  public void run() {
    session.mark(this);
  }

  @Override
  public String toString() {
    Replica current = replica;
    return current == null ? topicId + "-" + partition : current.partition().toString();
  }
}
