package io.milena.broker.monitor.report;

import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.common.ElasticExecutor;
import io.milena.common.threads.Threads;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Computes consumer lag in the partitions that this node leads. */
public final class BacklogReader {

  /**
   * Runs reads that may block on a disk. These must not be virtual threads, which would keep their
   * few carrier threads from the failure detection and from connecting to other nodes.
   */
  public static final ElasticExecutor THREADS =
      new ElasticExecutor(2, Threads.numbered("backlogs"));

  static {
    THREADS.allowCoreThreadTimeOut(true);
  }

  private static final Logger LOG = LoggerFactory.getLogger(BacklogReader.class);

  /** The header size of a v2 record batch. The following constants locate its fields. */
  private static final int BATCH_HEADER_BYTES = 61;

  private static final int FIRST_TIMESTAMP_POSITION = 27;
  private static final int MAX_TIMESTAMP_POSITION = 35;
  private static final int ATTRIBUTES_POSITION = 21;
  private static final int CONTROL_FLAG = 0x20;

  /** The header suffices for a batch whose timestamps span no more than this. */
  private static final long PRECISION_MS = 1_000;

  private final ReplicaDirectory replicas;

  public BacklogReader(ReplicaDirectory replicas) {
    this.replicas = replicas;
  }

  /**
   * Reads the backlogs in the partitions that this node leads. An offset beyond the log end has
   * none: the consumer will reset its position, so its lag is unknown.
   */
  public Map<Position, Backlog> read(List<Position> positions) {
    Map<Position, Backlog> found = HashMap.newHashMap(positions.size());
    for (Position position : positions) {
      Replica replica = replicas.find(position.partition());
      if (replica != null
          && replica.view().role() == ReplicaRole.LEADER
          && position.committed() <= replica.view().log().logEndOffset()) {
        ReplicaView view = replica.clientView();
        Backlog retained = read(view, position);
        found.put(
            position,
            new Backlog(
                retained.records(),
                retained.oldestMs(),
                position.missed(view.log().logStartOffset())));
      }
    }
    return found;
  }

  /** Returns the timestamp of the first record at or after an offset, given its batch's header. */
  private static long timestampOf(ReplicaView view, long offset, ByteBuffer header)
      throws IOException {
    long newestMs = header.getLong(MAX_TIMESTAMP_POSITION);
    if (Math.abs(newestMs - header.getLong(FIRST_TIMESTAMP_POSITION)) <= PRECISION_MS) {
      return newestMs;
    }
    FileRegion region =
        view.log().readVerified(offset, 0, view.highWatermark(), true, new CheckBudget());
    for (RecordBatch batch : RegionReader.read(region).batches()) {
      try (BatchReader reader = BatchReader.open(batch)) {
        return reader.advanceTo(offset) ? reader.timestampMs() : newestMs;
      } catch (KafkaException _) {
        return newestMs; // The node has no memory to decompress the batch.
      }
    }
    return newestMs;
  }

  private static Backlog read(ReplicaView view, Position position) {
    long next = Math.max(position.committed(), view.log().logStartOffset());
    long records = Math.max(0, view.highWatermark() - next);
    if (next < view.log().localStartOffset()) {
      return new Backlog(records, Backlog.NONE); // Monitoring must not cause downloads.
    }
    try {
      for (long offset = next; offset < view.highWatermark(); offset++) {
        FileRegion batch = view.log().read(offset, BATCH_HEADER_BYTES, view.highWatermark(), false);
        if (batch.sizeInBytes() < BATCH_HEADER_BYTES) {
          return new Backlog(records, Backlog.NONE);
        }
        ByteBuffer header = RegionReader.read(batch).buffer();
        if ((header.getShort(ATTRIBUTES_POSITION) & CONTROL_FLAG) == 0
            || !Backlog.mayBeOnlyMarkers(records)) {
          return new Backlog(records, timestampOf(view, offset, header));
        }
      }
      return Backlog.EMPTY;
    } catch (IOException e) {
      LOG.debug(
          "Failed to read the timestamp of {} at offset {}: {}",
          position.partition(),
          next,
          e.toString());
      return new Backlog(records, Backlog.NONE);
    }
  }
}
