package io.milena.replication.session;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the replication traffic with each other node. This class is thread-safe. */
public final class PeerTraffic {

  /** The counters of one node, which all sessions with it share. */
  public static final class Peer {
    final LongAdder sent = new LongAdder();
    final LongAdder received = new LongAdder();
    final LongAdder requests = new LongAdder();
    private volatile long roundTripNanos;

    /** Returns the number of requests that the node has sent as a follower of local leaders. */
    public long followerRequests() {
      return requests.sum();
    }

    /** Returns the bytes of records that local leaders have sent to the node. */
    public long sentBytes() {
      return sent.sum();
    }

    /** Returns the bytes of records that local followers have received from the node. */
    public long receivedBytes() {
      return received.sum();
    }

    /** Returns the last round-trip time that was measured, or 0 if there is none. */
    public long roundTripNanos() {
      return roundTripNanos;
    }

    void onRoundTrip(long nanos) {
      if (nanos > 0 && nanos != roundTripNanos) {
        roundTripNanos = nanos;
      }
    }
  }

  private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

  /** Returns the counters by node ID. */
  public SortedMap<Integer, Peer> peers() {
    return new TreeMap<>(peers);
  }

  Peer of(int nodeId) {
    return peers.computeIfAbsent(nodeId, _ -> new Peer());
  }
}
