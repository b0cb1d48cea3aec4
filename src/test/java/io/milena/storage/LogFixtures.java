package io.milena.storage;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Helpers that build record batches and read their bytes back from a log. */
public final class LogFixtures {

  private LogFixtures() {}

  /** Returns a batch with the given number of records and value size. */
  public static MemoryRecords batch(long timestampMs, int records, int valueBytes) {
    SimpleRecord[] all = new SimpleRecord[records];
    for (int i = 0; i < records; i++) {
      all[i] = new SimpleRecord(timestampMs + i, ("key-" + i).getBytes(), new byte[valueBytes]);
    }
    return MemoryRecords.withRecords(Compression.NONE, all);
  }

  static MemoryRecords random(Random random, long timestampMs) {
    int records = 1 + random.nextInt(4);
    SimpleRecord[] all = new SimpleRecord[records];
    for (int i = 0; i < records; i++) {
      byte[] value = new byte[random.nextInt(300)];
      random.nextBytes(value);
      all[i] = new SimpleRecord(timestampMs + random.nextInt(50), ("k" + i).getBytes(), value);
    }
    return MemoryRecords.withRecords(
        random.nextInt(4) == 0 ? Compression.gzip().build() : Compression.NONE, all);
  }

  static byte[] bytes(MemoryRecords records) {
    ByteBuffer buffer = records.buffer();
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }

  /** Returns the bytes that a region would send. */
  static byte[] bytes(FileRegion region) throws Exception {
    SegmentRegion segment = (SegmentRegion) region;
    if (segment.isEmpty()) {
      return new byte[0];
    }
    return SegmentReader.readFully(
            segment.channel(), segment.positionBytes(), segment.sizeInBytes())
        .array();
  }

  /** Reads every complete batch from an offset up to a bound, chunk by chunk as a consumer does. */
  public static List<byte[]> readAll(LogView view, long from, long bound, int maxBytes)
      throws Exception {
    List<byte[]> batches = new ArrayList<>();
    long next = from;
    while (next < bound) {
      ByteBuffer chunk = ByteBuffer.wrap(bytes(view.read(next, maxBytes, bound, true)));
      int at = 0;
      while (chunk.limit() - at >= BatchLayout.HEADER_BYTES) {
        BatchHeader header = BatchHeader.read(chunk, at);
        if (header.sizeBytes() > chunk.limit() - at) {
          break;
        }
        byte[] batch = new byte[header.sizeBytes()];
        chunk.get(at, batch);
        batches.add(batch);
        next = header.nextOffset();
        at += header.sizeBytes();
      }
      if (at == 0) {
        break;
      }
    }
    return batches;
  }

  /** Returns an owner that executes the commands for a log on the calling thread. */
  public static LogCommand.Owner owner(PartitionLog log) {
    return owner(log, () -> {});
  }

  /** Like {@link #owner(PartitionLog)}, with an action after each command. */
  public static LogCommand.Owner owner(PartitionLog log, Runnable afterEach) {
    return new LogCommand.Owner() {
      @Override
      public <R> R execute(LogCommand<R> command) throws IOException {
        R result = command.run(log);
        afterEach.run();
        return result;
      }
    };
  }

  /**
   * Reads the whole log and validates every batch.
   *
   * @return a description of the first invalid batch, or empty if all are valid
   */
  public static Optional<String> verify(PartitionLog log) {
    try {
      PublishedView current = (PublishedView) log.view();
      for (int i = 0; i < current.segments().length; i++) {
        SegmentReader reader = current.reader(i);
        BatchVerifier scanner =
            new BatchVerifier(
                BatchScanner.sharingBuffer(reader.segment().channel(), 0, reader.sizeBytes()),
                reader.expected(),
                reader.segment().baseOffset());
        if (scanner.firstFault() != null) {
          return Optional.of(reader.segment().file() + ": " + scanner.fault());
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw LogFailedException.of(log.directory(), "verifying it", e);
    }
  }
}
