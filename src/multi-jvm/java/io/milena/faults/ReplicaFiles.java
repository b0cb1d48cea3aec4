package io.milena.faults;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.FileLogInputStream.FileChannelRecordBatch;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The segment files of one replica, read directly from outside the node that owns them. */
final class ReplicaFiles {

  private final Path directory;

  ReplicaFiles(Path data, TopicPartition partition) {
    directory = data.resolve("partitions").resolve(partition.toString());
  }

  /** The partition's directory. */
  Path directory() {
    return directory;
  }

  /** The segments that are sealed, oldest first. */
  List<Path> sealedSegments() throws IOException {
    List<Path> segments = segments();
    return segments.isEmpty() ? segments : segments.subList(0, segments.size() - 1);
  }

  /** All segments, oldest first. */
  List<Path> segments() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    } catch (NoSuchFileException none) {
      return List.of();
    }
  }

  /**
   * Flips a bit in the last byte of a batch in the middle of a segment, and returns the batch's
   * offset range.
   */
  static CorruptedRange corrupt(Path segment) throws IOException {
    long middle = Files.size(segment) / 2;
    return corrupt(segment, batch -> batch.position() + batch.sizeInBytes() > middle);
  }

  /** Flips a bit in the last byte of the batch that starts at an offset. */
  void corruptBatch(long baseOffset) throws IOException {
    String name = "%020d.log".formatted(baseOffset);
    List<Path> earlier =
        segments().stream()
            .filter(segment -> segment.getFileName().toString().compareTo(name) <= 0)
            .toList();
    corrupt(earlier.getLast(), batch -> batch.baseOffset() == baseOffset);
  }

  private static CorruptedRange corrupt(Path segment, Predicate<FileChannelRecordBatch> isChosen)
      throws IOException {
    try (FileRecords records = FileRecords.open(segment.toFile(), false);
        FileChannel channel =
            FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      for (FileChannelRecordBatch batch : records.batches()) {
        if (isChosen.test(batch)) {
          long position = batch.position() + batch.sizeInBytes() - 1L;
          ByteBuffer last = ByteBuffer.allocate(1);
          channel.read(last, position);
          last.put(0, (byte) (last.get(0) ^ 1));
          channel.write(last.flip(), position);
          channel.force(false); // The corruption must survive a power failure.
          return new CorruptedRange(batch.baseOffset(), batch.nextOffset());
        }
      }
    }
    throw new IOException("no such batch in " + segment);
  }

  /**
   * The offset range of a corrupted batch.
   *
   * @param nextOffset the end of the range, exclusive
   */
  record CorruptedRange(long baseOffset, long nextOffset) {}

  @Override
  public String toString() {
    return directory.toString();
  }

  /** Returns the base offsets of the batches that start below an offset. */
  List<Long> baseOffsets(long belowOffset) throws IOException {
    return List.copyOf(batches(belowOffset).keySet());
  }

  /**
   * Describes the records, including transaction markers, in the order of the files.
   *
   * @param isCompacted whether to return only the latest record of each key, because replicas
   *     compact independently
   */
  List<String> records(boolean isCompacted) throws IOException {
    Map<Object, String> records = new LinkedHashMap<>();
    for (Path segment : segments()) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
      for (RecordBatch batch : MemoryRecords.readableRecords(bytes).batches()) {
        if (!batch.isValid()) {
          records.put(new Object(), "a corrupt batch at offset " + batch.baseOffset());
          continue;
        }
        for (Record record : batch) {
          Object identity = isCompacted ? record.key() : new Object();
          records.remove(identity);
          records.put(
              identity,
              "offset %d in epoch %d with hash %x"
                  .formatted(
                      record.offset(),
                      batch.partitionLeaderEpoch(),
                      Objects.hash(record.timestamp(), record.key(), record.value())));
        }
      }
    }
    return List.copyOf(records.values());
  }

  /** Returns the offset after the last complete batch, or 0 if there is none. */
  long endOffset() throws IOException {
    NavigableMap<Long, Batch> batches = batches(Long.MAX_VALUE);
    return batches.isEmpty() ? 0 : batches.lastEntry().getValue().nextOffset();
  }

  /**
   * Compares the bytes of two replicas batch by batch below an offset, and returns the differences.
   * The replicas may have rolled their segments at different offsets.
   */
  static List<String> differences(
      String name, ReplicaFiles first, ReplicaFiles second, long belowOffset) throws IOException {
    NavigableMap<Long, Batch> left = first.batches(belowOffset);
    NavigableMap<Long, Batch> right = second.batches(belowOffset);
    TreeMap<Long, Batch> all = new TreeMap<>(left);
    all.putAll(right);
    List<String> differences = new ArrayList<>();
    for (long offset : all.keySet()) {
      Batch one = left.get(offset);
      Batch other = right.get(offset);
      if (one == null || !one.equals(other)) {
        differences.add(
            "%s: batch at %d is %s in %s, %s in %s"
                .formatted(name, offset, one, first.directory, other, second.directory));
        if (differences.size() == 3) {
          break;
        }
      }
    }
    return differences;
  }

  /** A fingerprint for checking whether two batches are byte-identical. */
  private record Batch(long nextOffset, int leaderEpoch, int sizeBytes, long crcOfAllBytes) {}

  private NavigableMap<Long, Batch> batches(long belowOffset) throws IOException {
    NavigableMap<Long, Batch> batches = new TreeMap<>();
    for (Path segment : segments()) {
      try (FileRecords records = FileRecords.open(segment.toFile(), false);
          FileChannel channel = FileChannel.open(segment, StandardOpenOption.READ)) {
        for (FileChannelRecordBatch batch : records.batches()) {
          if (batch.baseOffset() >= belowOffset) {
            break;
          }
          batches.put(
              batch.baseOffset(),
              new Batch(
                  batch.nextOffset(),
                  batch.partitionLeaderEpoch(),
                  batch.sizeInBytes(),
                  crc(channel, batch)));
        }
      }
    }
    return batches;
  }

  private static long crc(FileChannel channel, FileChannelRecordBatch batch) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
    while (bytes.hasRemaining() && channel.read(bytes, batch.position() + bytes.position()) > 0) {
      // A read may return fewer bytes than requested.
    }
    CRC32C crc = new CRC32C();
    crc.update(bytes.flip());
    return crc.getValue();
  }
}
