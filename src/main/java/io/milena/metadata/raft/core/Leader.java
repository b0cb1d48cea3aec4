package io.milena.metadata.raft.core;

import io.milena.metadata.raft.Membership;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The role and state of the leader of the current epoch. */
final class Leader implements Role {
  /** The replication progress of every other member, by node ID. */
  final TreeMap<Integer, Progress> peers = new TreeMap<>();

  final LeaderReads reads = new LeaderReads();

  /**
   * The index of this leader's first entry. Until that entry is committed, the leader cannot know
   * which entries are committed.
   */
  final long epochStartIndex;

  /** The last index that is durable in this server's own log. */
  long durableIndex;

  long uncommittedBytes;
  int ticksSinceHeartbeat;

  /** The target of the leadership transfer in progress, if any. */
  OptionalInt transferTarget = OptionalInt.empty();

  int ticksSinceTransfer;

  /** Whether there are new entries or a new commit index to send to the followers. */
  boolean hasUnsentUpdates;

  /**
   * The tick of the election, at which this server last had responses from a majority for certain.
   */
  private final long startTick;

  Leader(long epochStartIndex, long startTick) {
    this.epochStartIndex = epochStartIndex;
    this.startTick = startTick;
  }

  /** Adds and removes peers to match the membership. */
  void trackMembers(Membership membership, int self, long nextIndex, int inflightMax) {
    peers.keySet().removeIf(peer -> !membership.contains(peer));
    for (int member : membership.members()) {
      if (member != self) {
        peers.computeIfAbsent(member, _ -> new Progress(nextIndex, inflightMax));
      }
    }
  }

  /**
   * Returns the highest index that is durable on a majority of voters, which may be a sole voter.
   */
  long majorityIndex(Membership membership, int self) {
    return ofMajority(membership, self, durableIndex, Progress::match, 0);
  }

  /**
   * Returns the latest tick at or after which a majority of voters, counting this server, has
   * responded.
   */
  long majorityContactTick(Membership membership, int self, long nowTick) {
    return ofMajority(membership, self, nowTick, Progress::lastResponseTick, startTick);
  }

  /**
   * Returns the highest value that a majority of voters has reached, but at least {@code smallest}.
   */
  private long ofMajority(
      Membership membership, int self, long own, ToLongFunction<Progress> value, long smallest) {
    long[] values =
        membership.voters().stream()
            .mapToLong(voter -> {
              Progress peer = peers.get(voter);
              return voter == self ? own : peer == null ? smallest : value.applyAsLong(peer);
            })
            .sorted()
            .toArray();
    return values.length == 0 ? smallest : Math.max(smallest, values[(values.length - 1) / 2]);
  }
}
