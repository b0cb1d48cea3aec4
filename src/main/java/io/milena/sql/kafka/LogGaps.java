package io.milena.sql.kafka;

import io.milena.network.peer.BlockingPeerConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Reports whether the offsets that a consumer has skipped were removed from the log, or belong to
 * transaction markers and aborted records. A consumer hides that, so this class fetches the batches
 * itself. It encodes the request too, because the classes for records differ between Flink's
 * kafka-clients and the node's. This class is not thread-safe.
 */
final class LogGaps implements AutoCloseable {

  /** The first version of Fetch that supports every compression type. */
  private static final short VERSION = 10;

  private static final int FETCH_BYTES = 1 << 20;
  private static final int WAIT_MS = 500;
  private static final int REQUEST_BYTES_MAX = 1024;
  private static final int ABORTED_TRANSACTION_BYTES = 16;

  /** The positions in the header of a batch. Its length excludes the bytes up to that field. */
  private static final int LENGTH_POSITION = 8;

  private static final int LENGTH_END = 12;
  private static final int LAST_OFFSET_DELTA_POSITION = 23;
  private static final int RECORD_COUNT_POSITION = 57;
  private static final int HEADER_BYTES = 61;

  private final Cluster cluster;
  private final Map<TopicPartition, Long> intactUntil = new HashMap<>();
  private final Map<TopicPartition, Node> leaders = new HashMap<>();
  private final Map<Node, BlockingPeerConnection> connections = new HashMap<>();

  LogGaps(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns whether compaction and retention have removed nothing before the offset of a record.
   *
   * @throws StatementException if the partition cannot be read
   */
  boolean isIntactBefore(TopicPartition partition, long offset) {
    long deadlineNanos = deadline();
    while (intactUntil.getOrDefault(partition, 0L) < offset) {
      try {
        if (!advance(partition, deadlineNanos)) {
          return intactUntil.getOrDefault(partition, 0L) >= offset;
        }
        deadlineNanos = deadline();
      } catch (IOException | RetriableException failure) {
        close();
        if (System.nanoTime() - deadlineNanos > 0 || Thread.currentThread().isInterrupted()) {
          throw new StatementException(
              "Cannot read topic '%s': %s".formatted(partition.topic(), failure.getMessage()),
              failure);
        }
        Utils.sleep(Cluster.POLL_TIMEOUT.toMillis());
      }
    }
    return true;
  }

  /**
   * Returns whether nothing has been removed between two offsets, of which the end is exclusive.
   */
  static boolean isIntact(Cluster cluster, TopicPartition partition, long start, long end) {
    try (LogGaps gaps = new LogGaps(cluster)) {
      gaps.intactUntil.put(partition, start);
      return gaps.isIntactBefore(partition, end);
    }
  }

  private static long deadline() {
    return BlockingPeerConnection.deadlineIn(Cluster.TIMEOUT.toMillis());
  }

  /** Examines the next batches, and returns false at one that lacks an offset or follows a gap. */
  private boolean advance(TopicPartition partition, long deadlineNanos) throws IOException {
    long next = intactUntil.getOrDefault(partition, 0L);
    ByteBuffer response =
        connection(partition)
            .call(ApiKeys.FETCH.id, VERSION, request(partition, next), deadlineNanos);
    ByteBuffer batches;
    try {
      batches = batches(response);
    } catch (OffsetOutOfRangeException _) {
      return false;
    }
    if (batches.remaining() < HEADER_BYTES) {
      throw new IOException("its leader has returned no records at offset " + next);
    }
    for (int at = 0;
        at + HEADER_BYTES <= batches.limit();
        at += LENGTH_END + batches.getInt(at + LENGTH_POSITION)) {
      int count = batches.getInt(at + RECORD_COUNT_POSITION);
      if (batches.getLong(at) > next
          || count != batches.getInt(at + LAST_OFFSET_DELTA_POSITION) + 1) {
        return false;
      }
      next = batches.getLong(at) + count;
      intactUntil.put(partition, next);
    }
    return true;
  }

  private BlockingPeerConnection connection(TopicPartition partition) throws IOException {
    Node leader = leaders.get(partition);
    if (leader == null) {
      leader =
          cluster.leader(partition).orElseThrow(() -> new IOException("a partition has no leader"));
      leaders.put(partition, leader);
    }
    BlockingPeerConnection connection = connections.get(leader);
    if (connection == null) {
      connection = cluster.connect(leader);
      connections.put(leader, connection);
    }
    return connection;
  }

  /** Returns the client ID, which completes the header, and the body of a Fetch request. */
  private static ByteBuffer request(TopicPartition partition, long offset) {
    ByteBuffer out = ByteBuffer.allocate(REQUEST_BYTES_MAX);
    putString(out, Cluster.clientId("table-history"));
    // The replica ID, the wait, the least and the most bytes, and read_uncommitted.
    out.putInt(-1).putInt(WAIT_MS).putInt(1).putInt(FETCH_BYTES).put((byte) 0);
    // No session, and one topic.
    out.putInt(0).putInt(-1).putInt(1);
    putString(out, partition.topic());
    // One partition, without a leader epoch or a log start offset.
    out.putInt(1).putInt(partition.partition()).putInt(-1).putLong(offset).putLong(-1);
    // The most bytes of that partition, and no forgotten topics.
    return out.putInt(FETCH_BYTES).putInt(0).flip();
  }

  private static void putString(ByteBuffer out, String text) {
    byte[] bytes = Utils.utf8(text);
    out.putShort((short) bytes.length).put(bytes);
  }

  /** Returns the batches in the response for one partition, or throws its error. */
  private static ByteBuffer batches(ByteBuffer in) throws IOException {
    skip(in, Integer.BYTES); // The throttle time.
    Errors.forCode(in.getShort()).maybeThrow();
    skip(in, Integer.BYTES); // The session ID.
    if (in.getInt() == 0) {
      throw new IOException("the request was throttled");
    }
    skip(in, in.getShort() + 2 * Integer.BYTES); // The topic, the count of partitions, the index.
    Errors.forCode(in.getShort()).maybeThrow();
    skip(in, 3 * Long.BYTES); // The high watermark, the last stable and the log start offset.
    skip(in, Math.max(0, in.getInt()) * ABORTED_TRANSACTION_BYTES);
    int size = Math.max(0, in.getInt());
    return in.slice(in.position(), size);
  }

  private static void skip(ByteBuffer in, int bytes) {
    in.position(in.position() + bytes);
  }

  /** Closes the connections. The next call opens them again. */
  @Override
  public void close() {
    connections.values().forEach(BlockingPeerConnection::close);
    connections.clear();
    leaders.clear();
  }
}
