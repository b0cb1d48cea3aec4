package io.milena.broker.group.heartbeat;

import java.util.Map;
import java.util.SortedMap;
import org.apache.kafka.common.Uuid;

/** The stored hash with which a group detects that its topics have changed (KIP-1101). */
public final class TopicsHash {

  private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

  private TopicsHash() {}

  /** Returns the hash of partition counts by topic ID, which is 0 if there are no topics. */
  public static long of(SortedMap<Uuid, Integer> partitionCounts) {
    long hash = 0;
    for (Map.Entry<Uuid, Integer> topic : partitionCounts.entrySet()) {
      hash = mix(hash, topic.getKey().getMostSignificantBits());
      hash = mix(hash, topic.getKey().getLeastSignificantBits());
      hash = mix(hash, topic.getValue());
    }
    return hash;
  }

  private static long mix(long hash, long value) {
    return Long.rotateLeft((hash ^ value) * MULTIPLIER, Integer.SIZE);
  }
}
