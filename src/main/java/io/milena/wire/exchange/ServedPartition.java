package io.milena.wire.exchange;

import io.milena.replication.Replica;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A partition of a {@link LeaderSession}: what its follower has said, and what it has been told.
 * The listener of the replica's views; everything else is used on the session's thread only.
 */
final class ServedPartition implements Runnable {

  /** What the follower is owed at the moment. */
  enum Owed {
    NOTHING,
    /** High watermark or log start offset have moved: no haste. */
    NEWS,
    /** Records, which have not been read yet. */
    RECORDS,
    /** Records that have been read, a divergence or an error. */
    ANSWER
  }

  static final long NOT_TOLD = -1;

  private final LeaderSession session;
  final int handle;
  final Uuid topicId;
  final int partition;

  /** Whether it waits to be looked at, in the session's queue of marked partitions. */
  final AtomicBoolean marked = new AtomicBoolean();

  /** Null while this node has none. */
  @Nullable Replica replica;

  boolean removed;

  /** True from the first position on until it has been answered, then again with the next. */
  boolean positioned;

  byte version;
  int leaderEpoch;
  long logStartOffset;
  long logEndOffset;
  int newestEpoch;
  long keptEndOffset;

  /** Up to where it had the records that it was sent last, or {@link #NOT_TOLD}. */
  long sentFrom = NOT_TOLD;

  /** Whether the position has been found to agree with the leader's log. */
  boolean agrees;

  /** Whether the leader has yet to hear of the position, or of more that is kept. */
  boolean unacknowledged;

  /** Its records are held back by a throttle, until a timer has ended. */
  boolean postponed;

  /** The read of its next records, from its start until its result is sent or discarded. */
  @Nullable PartitionRead read;

  /** In which of the session's queues it is. */
  Owed owed = Owed.NOTHING;

  long toldHighWatermark = NOT_TOLD;
  long toldLogStartOffset = NOT_TOLD;

  /** The present position was answered with nothing but the two above. */
  boolean toldNews;

  ServedPartition(LeaderSession session, int handle, Uuid topicId, int partition) {
    this.session = session;
    this.handle = handle;
    this.topicId = topicId;
    this.partition = partition;
  }

  /** Its follower says where it stands: what it is owed is to be found out anew. */
  void stand(
      byte newVersion,
      int newLeaderEpoch,
      long newLogStartOffset,
      long newLogEndOffset,
      int newNewestEpoch,
      long newKeptEndOffset) {
    if (toldNews) {
      // They may have crossed with this position, and are dropped then.
      toldNews = false;
      toldHighWatermark = NOT_TOLD;
    }
    Replica current = replica;
    if (newLogEndOffset == sentFrom && current != null) {
      current.suspect(newLogEndOffset); // It could not take what it was sent from there.
    }
    sentFrom = NOT_TOLD;
    positioned = true;
    version = newVersion;
    leaderEpoch = newLeaderEpoch;
    logStartOffset = newLogStartOffset;
    logEndOffset = newLogEndOffset;
    newestEpoch = newNewestEpoch;
    keptEndOffset = newKeptEndOffset;
    agrees = false;
    unacknowledged = true;
  }

  /** Listens to this node's replica of it from now on, if there is one. */
  @SuppressWarnings("ReferenceEquality") // Whether it is the same one is what matters.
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

  /** It is not followed over this session any more. */
  void end() {
    removed = true;
    positioned = false;
    follow(null);
  }

  /** A view was published; on the thread of the replica's actor. */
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
