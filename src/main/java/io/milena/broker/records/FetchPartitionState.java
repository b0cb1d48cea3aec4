package io.milena.broker.records;

import java.util.Comparator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.jspecify.annotations.Nullable;

/**
 * The fetch position of one partition and the values last sent to the client. In an incremental
 * fetch session it outlives the request (KIP-227). It is guarded by the session's monitor.
 */
final class FetchPartitionState {

  /**
   * Identifies a partition in a session, by topic ID if the client uses IDs and otherwise by topic
   * name. It is comparable, so that a hash table stays fast if a client chooses equal hash codes.
   */
  record Key(Uuid topicId, String topic, int partition) implements Comparable<Key> {
    private static final Comparator<Key> ORDER =
        Comparator.comparing(Key::topicId)
            .thenComparing(Key::topic)
            .thenComparingInt(Key::partition);

    @Override
    public int compareTo(Key other) {
      return ORDER.compare(this, other);
    }
  }

  final Key key;

  /** The topic's name, null while its id is not known to this node. */
  @Nullable String topic;

  long fetchOffset;
  int maxBytes;
  int currentLeaderEpoch;
  int lastFetchedEpoch;

  /**
   * The last value sent to the client, or -1 before the first response. Only changes are sent
   * again.
   */
  long sentHighWatermark = -1;

  long sentLogStartOffset = -1;
  boolean sentError;

  /** Whether the log had records from the fetch offset on when it was last read. */
  boolean hadRecords;

  /** Whether the partition has left its session. It is guarded by the {@link FetchWatch}. */
  boolean isForgotten;

  FetchPartitionState(Key key, @Nullable String topic) {
    this.key = key;
    this.topic = topic;
  }

  /** Updates the fetch parameters from a request. */
  void update(FetchPartition request) {
    fetchOffset = request.fetchOffset();
    maxBytes = request.partitionMaxBytes();
    currentLeaderEpoch = request.currentLeaderEpoch();
    lastFetchedEpoch = request.lastFetchedEpoch();
  }
}
