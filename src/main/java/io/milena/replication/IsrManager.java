package io.milena.replication;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Manages the ISRs of the replica sets that this node leads. It decides which replicas join or
 * leave, and proposes the changes to the metadata quorum. A replica is only in sync with a
 * <em>set</em> while it is in sync with every partition in it. This class is not thread-safe.
 *
 * <p>Expanding an ISR takes two steps, which apply the maximal ISR of KIP-497 to a set. First, once
 * a replica has caught up in every partition, each partition starts counting it for its high
 * watermark. Second, once the replica has reached the high watermark of each partition, the larger
 * ISR is proposed. From then on, the partitions must keep counting the replica until a metadata
 * image rules the proposal out, with a newer version of the set or the end of that node's
 * incarnation. A rejection alone is not enough, because an earlier copy of the request may still be
 * in flight, and because the rejection may be based on uncommitted state.
 *
 * <p>Shrinking needs no such protocol, because high watermarks wait for a replica until the image
 * shows that it has left the ISR.
 */
public final class IsrManager {

  /** The actions that the manager triggers. They are called synchronously from its methods. */
  public interface Effects {
    /** Makes a partition's local leader count a replica; see {@link Leading#join}. */
    void join(TopicIdPartition partition, int leaderEpoch, int node, long nodeEpoch);

    /** Makes the leader stop counting a joining replica; see {@link Leading#withdraw}. */
    void withdraw(TopicIdPartition partition, int leaderEpoch, int node);

    /**
     * Sends a proposal to the metadata quorum. {@link #onResponse} must be called when the response
     * arrives or the outcome can no longer be determined.
     */
    void propose(IsrProposal proposal);
  }

  private final Effects effects;
  private final long pauseNanos;
  private final long joiningMaxNanos;
  private final Map<Integer, IsrState> sets = new HashMap<>();
  private Map<Integer, Set<Integer>> excluded = Map.of();
  private long nextNumber;

  /**
   * Creates a manager.
   *
   * @param pauseNanos how long to wait for a newer image after a response before proposing again
   * @param joiningMaxNanos how long partitions wait for a joining replica at most, which equals the
   *     maximum lag of an in-sync replica. A first attempt ends after twice {@code pauseNanos}
   *     without progress.
   */
  public IsrManager(Effects effects, long pauseNanos, long joiningMaxNanos) {
    this.effects = effects;
    this.pauseNanos = pauseNanos;
    this.joiningMaxNanos = joiningMaxNanos;
  }

  /** Applies the current state of a set that this node leads, whether it is new, changed or not. */
  public void onLed(LeaderSetState set, long nowNanos) {
    IsrState known = sets.get(set.id());
    if (known == null || known.set().leaderEpoch() != set.leaderEpoch()) {
      // Joins do not carry over to a new leader epoch.
      known = new IsrState(set);
      sets.put(set.id(), known);
    } else {
      known.update(set, effects);
    }
    progress(known, nowNanos);
  }

  /** Removes a set that this node no longer leads. */
  public void onLost(int setId) {
    sets.remove(setId);
  }

  /** See {@link IsrListener#onCaughtUp}. */
  public void onCaughtUp(
      int setId,
      TopicIdPartition partition,
      int leaderEpoch,
      int node,
      long nodeEpoch,
      long nowNanos) {
    IsrState set = led(setId, leaderEpoch);
    if (set != null) {
      set.onCaughtUp(partition, node, nodeEpoch, effects);
      progress(set, nowNanos);
    }
  }

  /** See {@link IsrListener#onJoined}. */
  public void onJoined(
      int setId,
      TopicIdPartition partition,
      int leaderEpoch,
      int node,
      long nodeEpoch,
      long nowNanos) {
    IsrState set = led(setId, leaderEpoch);
    if (set != null) {
      set.onJoined(partition, node, nodeEpoch, nowNanos);
      progress(set, nowNanos);
    }
  }

  /** See {@link IsrListener#onLagging}. */
  public void onLagging(int setId, int leaderEpoch, int node, long nowNanos) {
    IsrState set = led(setId, leaderEpoch);
    if (set != null) {
      set.onLagging(node);
      progress(set, nowNanos);
    }
  }

  /**
   * Removes replicas from the ISRs, and keeps them out until a later call no longer lists them.
   *
   * @param bySet the node IDs of those replicas, by set ID
   */
  public void exclude(Map<Integer, Set<Integer>> bySet, long nowNanos) {
    if (!bySet.equals(excluded)) {
      excluded = bySet;
      onTime(nowNanos);
    }
  }

  /**
   * Handles the end of a proposal, whether it was accepted, rejected or has an unknown outcome. In
   * each case the next image of the set determines what happens. If none arrives in time, the
   * proposal is repeated.
   */
  public void onResponse(IsrProposal proposal, long nowNanos) {
    IsrState set = sets.get(proposal.setId());
    if (set != null) {
      set.onResponse(proposal.number(), nowNanos + pauseNanos);
      progress(set, nowNanos);
    }
  }

  /**
   * Starts a lag review, which must be done before the replicas are asked to review their
   * followers. Followers that are still lagging must be reported again.
   */
  public void onReview(long nowNanos) {
    for (IsrState set : sets.values()) {
      set.clearLagging();
      progress(set, nowNanos);
    }
  }

  /** Performs the delayed actions that are due. */
  public void onTime(long nowNanos) {
    List.copyOf(sets.values()).forEach(set -> progress(set, nowNanos));
  }

  /** Returns the time until {@link #onTime} has work to do, or a century if nothing is pending. */
  public long nanosToNext(long nowNanos) {
    return sets.values().stream()
        .map(set -> set.nanosToNext(nowNanos, joiningMaxNanos))
        .min(Comparator.naturalOrder())
        .orElse(IsrState.NEVER_NANOS);
  }

  private @Nullable IsrState led(int setId, int leaderEpoch) {
    IsrState set = sets.get(setId);
    return set != null && set.set().leaderEpoch() == leaderEpoch ? set : null;
  }

  private void progress(IsrState set, long nowNanos) {
    set.exclude(excluded.getOrDefault(set.set().id(), Set.of()));
    set.expireJoins(nowNanos, joiningMaxNanos, pauseNanos, effects);
    set.join(nowNanos, joiningMaxNanos, pauseNanos, effects);
    IsrProposal proposal = set.nextProposal(nextNumber, nowNanos);
    if (proposal != null) {
      nextNumber++;
      effects.propose(proposal);
    }
  }
}
