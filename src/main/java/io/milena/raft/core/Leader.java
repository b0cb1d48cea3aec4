package io.milena.raft.core;

import io.milena.raft.Membership;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** Leads this epoch. */
final class Leader implements Role {
  /** Every other member. */
  final TreeMap<Integer, Progress> peers = new TreeMap<>();

  final LeaderReads reads = new LeaderReads();

  /** Index of this leader's first entry: until that is committed it cannot know what is. */
  final long epochStartIndex;

  /** How much of its log this server has made durable. */
  long durableIndex;

  long uncommittedBytes;
  int ticksSinceHeartbeat;

  /** To whom leadership is being handed over, and for how long that has been tried. */
  OptionalInt transferTarget = OptionalInt.empty();

  int ticksSinceTransfer;

  /** There are entries, or a commit index, that followers were not told of. */
  boolean hasNews;

  /** When it was elected: by a majority, which it heard then. */
  private final long startTick;

  Leader(long epochStartIndex, long startTick) {
    this.epochStartIndex = epochStartIndex;
    this.startTick = startTick;
  }

  /** Brings the peers in line with the membership. */
  void trackMembers(Membership membership, int self, long nextIndex, int inflightMax) {
    peers.keySet().removeIf(peer -> !membership.contains(peer));
    for (int member : membership.members()) {
      if (member != self) {
        peers.computeIfAbsent(member, _ -> new Progress(nextIndex, inflightMax));
      }
    }
  }

  /** The largest index that a majority of voters has durably; a sole voter counts too. */
  long majorityIndex(Membership membership, int self) {
    return ofMajority(membership, self, durableIndex, Progress::match, 0);
  }

  /** The last tick since which a majority of voters has been heard of, this server among them. */
  long majorityHeardTick(Membership membership, int self, long nowTick) {
    return ofMajority(membership, self, nowTick, Progress::heardTick, startTick);
  }

  /** The largest value that a majority of voters has reached; none is below the smallest. */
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
