package io.milena.replication.session;

import io.milena.storage.segment.FileRegion;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.record.internal.DefaultRecordsSend;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * Tracks the partitions whose records could not be sent directly from their file. Such a failure
 * closes the connection, which all partitions of the follower share. The follower's next session
 * reads these records into memory first, so that a read error fails only their partition. This
 * class is thread-safe.
 */
final class FailedSends {

  /** An entry remains if its follower never returns, so all are dropped at this limit. */
  private static final int TRACKED_MAX = 10_000;

  /** A partition that is sent to a follower node. */
  record Key(int follower, Uuid topicId, int partition) {}

  private final Set<Key> failed = ConcurrentHashMap.newKeySet();

  boolean contains(Key key) {
    return failed.contains(key);
  }

  /** Lets a partition be sent from its file again. */
  void remove(Key key) {
    failed.remove(key);
  }

  /** Returns a region that records a failure to send it, whether the file or the socket failed. */
  FileRegion watch(Key key, FileRegion region) {
    return new FileRegion() {
      @Override
      public int writeTo(TransferableChannel destination, int offset, int length)
          throws IOException {
        try {
          return region.writeTo(destination, offset, length);
        } catch (IOException e) {
          if (failed.size() >= TRACKED_MAX) {
            failed.clear();
          }
          failed.add(key);
          throw e;
        }
      }

      @Override
      public long firstBatchBaseOffset() {
        return region.firstBatchBaseOffset();
      }

      @Override
      public boolean isEmpty() {
        return region.isEmpty();
      }

      @Override
      public int sizeInBytes() {
        return region.sizeInBytes();
      }

      @Override
      public RecordsSend<FileRegion> toSend() {
        return new DefaultRecordsSend<>(this);
      }
    };
  }
}
