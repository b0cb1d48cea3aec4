package io.milena.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of a partition's replicas during one leader epoch, and computes the high
 * watermark. The high watermark is the smallest durable end offset among the in-sync replicas, and
 * never decreases.
 *
 * <p>A replica counts from the moment it starts joining the ISR until the metadata quorum has ruled
 * it out (the maximal ISR of KIP-497). The high watermark therefore never passes a replica that
 * could be elected, even if the quorum's decision has not arrived yet. For the same reason, it does
 * not advance while the ISR is smaller than {@code min.insync.replicas} (KIP-966), so the replicas
 * that left have all records below it.
 *
 * <p>Invariants: the high watermark does not exceed the durable end offset of the leader or of any
 * replica that counts. It does not advance until each of them has fetched in this epoch.
 */
public final class LeaderProgress {

  /**
   * A follower that lags by at most this much may start to join the ISR. If it is farther away than
   * the in-sync replicas, it reaches the high watermark only after that has begun to wait for it.
   */
  static final long JOINING_LAG_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(300);

  private final int nodeId;
  private final int leaderEpoch;
  private final long epochStartOffset;
  private final IsrListener reports;
  private Follower[] followers = {};
  private int replicaCount;
  private int inSyncCount;
  private int minInSyncReplicas;
  private long logEndOffset;
  private long durableEndOffset;
  private long highWatermark;

  /**
   * Starts tracking a new leader epoch.
   *
   * @param nodeId the leader's node ID
   * @param logEndOffset the leader's log end offset, at which its epoch starts
   * @param durableEndOffset the exclusive end of the records that are durable under its durability
   *     mode
   * @param highWatermark the high watermark that this replica knew before it became the leader
   */
  public LeaderProgress(
      int nodeId,
      int leaderEpoch,
      long logEndOffset,
      long durableEndOffset,
      long highWatermark,
      IsrListener reports) {
    this.nodeId = nodeId;
    this.leaderEpoch = leaderEpoch;
    this.epochStartOffset = logEndOffset;
    this.logEndOffset = logEndOffset;
    this.durableEndOffset = durableEndOffset;
    this.highWatermark = highWatermark;
    this.reports = reports;
  }

  /** Returns the exclusive end of the records that every in-sync replica has. */
  public long highWatermark() {
    return highWatermark;
  }

  long epochStartOffset() {
    return epochStartOffset;
  }

  /** Returns the size of the committed ISR, including the leader. */
  public int inSyncCount() {
    return inSyncCount;
  }

  /** Returns the ISR size that is required for acks=all and for the high watermark to advance. */
  public int minInSyncReplicas() {
    return Math.clamp(minInSyncReplicas, 1, Math.max(1, replicaCount));
  }

  /** Returns whether too few replicas are in sync to commit records. */
  public boolean isUnderMinIsr() {
    return inSyncCount < minInSyncReplicas();
  }

  /**
   * Applies the set's committed assignment and ISR in this epoch. A replica that entered the ISR is
   * no longer joining, and one that left it may catch up again.
   *
   * @param replicas the assigned node IDs
   * @param inSyncReplicas the node IDs of the ISR, including the leader
   * @param newMinInSyncReplicas the value of {@code min.insync.replicas}, which is capped at the
   *     number of replicas
   * @return true if the high watermark advanced
   */
  public boolean onReplicas(
      List<Integer> replicas,
      List<Integer> inSyncReplicas,
      int newMinInSyncReplicas,
      long nowNanos) {
    Follower[] next = new Follower[replicas.size() - (replicas.contains(nodeId) ? 1 : 0)];
    int count = 0;
    for (int node : replicas) {
      if (node == nodeId) {
        continue;
      }
      Follower follower = find(node);
      if (follower == null) {
        follower = new Follower(node, nowNanos);
      }
      boolean inSync = inSyncReplicas.contains(node);
      if (inSync) {
        follower.joining = false;
      }
      if (inSync != follower.inSync) {
        follower.reported = false;
        follower.hasFetched = false;
        follower.inSync = inSync;
      }
      next[count++] = follower;
    }
    followers = next;
    replicaCount = replicas.size();
    inSyncCount = inSyncReplicas.size();
    minInSyncReplicas = newMinInSyncReplicas;
    boolean moved = advance();
    for (Follower follower : followers) {
      report(follower);
    }
    return moved;
  }

  /** Updates the leader's own end offsets. Returns true if the high watermark advanced. */
  public boolean onLocalEnd(long newLogEndOffset, long newDurableEndOffset) {
    logEndOffset = newLogEndOffset;
    durableEndOffset = newDurableEndOffset;
    return advance();
  }

  /** Applies a follower's fetch position. Returns true if the high watermark advanced. */
  public boolean onFollower(FollowerPosition position) {
    Follower follower = find(position.nodeId());
    if (follower == null || position.nodeEpoch() < follower.nodeEpoch) {
      return false;
    }
    if (position.nodeEpoch() > follower.nodeEpoch) {
      follower.restart(position.nodeEpoch());
    }
    boolean isClose = follower.moveTo(position, logEndOffset) <= JOINING_LAG_NANOS_MAX;
    boolean moved = follower.counts() && advance();
    report(follower, isClose && !follower.joining ? epochStartOffset : joinedOffset());
    return moved;
  }

  /**
   * Starts counting a follower for the high watermark, so that it can join the ISR. {@link
   * IsrListener#onJoined} is called once it has reached the high watermark.
   *
   * @param nodeEpoch the epoch of the follower's node; the call is ignored if a different
   *     incarnation is fetching by now
   */
  public void join(int node, long nodeEpoch) {
    Follower follower = find(node);
    if (follower != null && follower.nodeEpoch == nodeEpoch && !follower.inSync) {
      follower.joining = true;
      follower.reported = false;
      report(follower);
    }
  }

  /**
   * Stops counting a joining follower. The caller must know that the metadata quorum will not add
   * it to the ISR. Returns true if the high watermark advanced.
   */
  public boolean withdraw(int node) {
    Follower follower = find(node);
    if (follower == null || !follower.joining) {
      return false;
    }
    follower.joining = false;
    follower.reported = false;
    boolean moved = advance();
    report(follower);
    return moved;
  }

  /**
   * Reports the in-sync replicas that have lagged for longer than the limit, and repeats the
   * reports for replicas outside the ISR that have caught up or joined. A follower that has stored
   * all records stays in sync without fetching, as long as its node is live.
   */
  public void review(long nowNanos, long lagMaxNanos) {
    for (Follower follower : followers) {
      if (follower.durableEndOffset >= logEndOffset) {
        follower.caughtUpNanos = nowNanos;
      } else if (follower.inSync && nowNanos - follower.caughtUpNanos > lagMaxNanos) {
        reports.onLagging(leaderEpoch, follower.nodeId);
      }
      follower.reported = false;
      report(follower);
    }
  }

  /** Measures the lag of all followers from now on, as at the start of the epoch. */
  void restartLag(long nowNanos) {
    for (Follower follower : followers) {
      follower.caughtUpNanos = nowNanos;
    }
  }

  /**
   * Returns the low watermark for DeleteRecords, which is the smallest log start offset in the ISR.
   *
   * @param ownLogStartOffset the leader's log start offset
   */
  public long lowWatermark(long ownLogStartOffset) {
    long smallest = ownLogStartOffset;
    for (Follower follower : followers) {
      if (follower.inSync) {
        smallest = Math.min(smallest, follower.justifiedStartOffset);
      }
    }
    return smallest;
  }

  /** Returns the highest offset below which a follower has its own evidence for a deletion. */
  long highestJustifiedStart() {
    long highest = 0;
    for (Follower follower : followers) {
      highest = Math.max(highest, follower.justifiedStartOffset);
    }
    return highest;
  }

  /**
   * Records whether a follower is copying the compacted part of the log, for {@link #purgeLimit}. A
   * follower that stops after it has passed that part does not delay any purge.
   */
  public void trackCatchUp(FollowerPosition position, long compactedOffset) {
    Follower follower = find(position.nodeId());
    long offset =
        position.logEndOffset() < compactedOffset ? position.logEndOffset() : Follower.UNKNOWN;
    if (follower != null && follower.catchUpOffset != offset) {
      follower.catchUpOffset = offset;
      follower.catchUpNanos = position.nowNanos();
    }
  }

  /**
   * Returns the offset from which the leader keeps expired tombstones and markers, because a
   * follower is catching up and a purge would restart its copy (see {@link CompactedCopy}). The
   * limit only ensures that a slow copy finishes. Correctness does not depend on it.
   *
   * @param purgedOffset the purged offset of the leader's log
   * @param stallMaxNanos a follower that makes no progress for this long is no longer waited for
   */
  public long purgeLimit(long purgedOffset, long nowNanos, long stallMaxNanos) {
    long limit = Long.MAX_VALUE;
    for (Follower follower : followers) {
      if (follower.catchUpOffset != Follower.UNKNOWN
          && nowNanos - follower.catchUpNanos <= stallMaxNanos) {
        limit = Math.min(limit, follower.catchUpOffset < purgedOffset ? 0 : follower.catchUpOffset);
      }
    }
    return limit;
  }

  /**
   * Returns the nodes that keep the high watermark below the log end offset. These are the
   * replicas, possibly including the leader, that count for it and have no durable records above
   * it. The list is empty while the ISR is below its minimum size.
   */
  public List<Integer> waitsFor() {
    List<Integer> nodes = new ArrayList<>();
    if (highWatermark == logEndOffset || isUnderMinIsr()) {
      return nodes;
    }
    if (durableEndOffset <= highWatermark) {
      nodes.add(nodeId);
    }
    for (Follower follower : followers) {
      if (follower.counts() && follower.durableEndOffset <= highWatermark) {
        nodes.add(follower.nodeId);
      }
    }
    return nodes;
  }

  /** Returns whether a follower is known to have stored the records below an offset. */
  boolean hasCopied(int node, long endOffset) {
    Follower follower = find(node);
    // A replica can be elected only if it has all committed records.
    return highWatermark >= endOffset
        || (follower != null && follower.durableEndOffset >= endOffset);
  }

  /** Returns the offset up to which a member of the ISR must have the records. */
  private long joinedOffset() {
    return Math.max(highWatermark, epochStartOffset);
  }

  private void report(Follower follower) {
    report(follower, joinedOffset());
  }

  private void report(Follower follower, long requiredOffset) {
    if (follower.inSync
        || follower.reported
        || !follower.hasFetched
        || follower.durableEndOffset < requiredOffset) {
      return;
    }
    follower.reported = true;
    if (follower.joining) {
      reports.onJoined(leaderEpoch, follower.nodeId, follower.nodeEpoch);
    } else {
      reports.onCaughtUp(leaderEpoch, follower.nodeId, follower.nodeEpoch);
    }
  }

  private @Nullable Follower find(int node) {
    for (Follower follower : followers) {
      if (follower.nodeId == node) {
        return follower;
      }
    }
    return null;
  }

  private boolean advance() {
    long smallest = durableEndOffset;
    for (Follower follower : followers) {
      if (follower.counts()) {
        smallest = Math.min(smallest, follower.durableEndOffset);
      }
    }
    if (smallest <= highWatermark || isUnderMinIsr()) {
      return false;
    }
    highWatermark = smallest;
    return true;
  }
}
