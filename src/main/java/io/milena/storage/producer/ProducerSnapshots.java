package io.milena.storage.producer;

import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.AbstractList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The producer snapshot files of one partition, in Kafka's format. They avoid replaying a log from
 * its start when it is opened. A file name consists of the exclusive end offset that the snapshot
 * covers, in 20 digits, and {@code .snapshot}.
 *
 * <pre>
 *  0 version      int16   1
 *  2 CRC-32C      uint32  of everything from byte 6
 *  6 entries      int32
 * 10 for each entry, 46 bytes:
 *    producer id int64, epoch int16, last sequence int32, last offset int64, offset delta int32,
 *    timestamp int64, coordinator epoch int32, first offset of the open transaction int64
 * </pre>
 *
 * <p>This corresponds to Kafka's ProducerSnapshot.json and ProducerStateManager. This class is not
 * thread-safe.
 */
public final class ProducerSnapshots {

  static final String SUFFIX = ".snapshot";

  private static final Logger LOG = LoggerFactory.getLogger(ProducerSnapshots.class);
  private static final short VERSION = 1;
  private static final int CRC_POSITION = 2;
  private static final int ENTRIES_POSITION = 6;
  private static final int HEADER_BYTES = 10;
  private static final int ENTRY_BYTES = 46;
  private static final int OFFSET_DIGITS = 20;

  private final Path directory;

  /** A shared empty set until the first snapshot, because most partitions have none. */
  private NavigableSet<Long> offsets = Collections.emptyNavigableSet();

  /** The checksums of the snapshots that this process has written or that the manifest lists. */
  private Map<Long, Integer> checksums = Map.of();

  private ProducerSnapshots(Path directory) {
    this.directory = directory;
  }

  /** Lists the snapshots in a partition's directory without reading them. */
  public static ProducerSnapshots open(Path directory) throws IOException {
    return of(directory, LogFiles.names(directory));
  }

  /** Finds the snapshots among the given file names. */
  public static ProducerSnapshots of(Path directory, Collection<String> names) {
    ProducerSnapshots snapshots = new ProducerSnapshots(directory);
    for (String name : names) {
      if (name.length() == OFFSET_DIGITS + SUFFIX.length() && name.endsWith(SUFFIX)) {
        long offset = LogFiles.offsetOf(name);
        if (offset >= 0) {
          snapshots.add(offset);
        }
      }
    }
    return snapshots;
  }

  /** Returns the offsets of the existing snapshots in ascending order. */
  public List<Long> offsets() {
    return List.copyOf(offsets);
  }

  /**
   * Writes a snapshot at the state's end offset, unless it already exists.
   *
   * @param sync whether to sync the file; a torn file is detected and deleted in either case
   */
  public void take(ProducerStates states, boolean sync) throws IOException {
    long offset = states.endOffset();
    if (offsets.contains(offset)) {
      return;
    }
    ByteBuffer bytes = encode(states.snapshot());
    try (FileChannel channel =
        FileChannel.open(
            file(offset),
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      if (sync) {
        channel.force(true);
      }
    }
    add(offset);
    setChecksum(offset, bytes.getInt(CRC_POSITION));
  }

  private void setChecksum(long offset, int checksum) {
    if (checksums.isEmpty()) {
      checksums = new HashMap<>();
    }
    checksums.put(offset, checksum);
  }

  /**
   * Deletes the snapshots that the manifest does not list, because they may describe records that
   * were truncated. A snapshot at the start of the log is retained, because it cannot be rebuilt.
   *
   * @param listed the checksums in the manifest, by offset
   */
  public void retainListed(Map<Long, Integer> listed, long firstSegmentOffset) throws IOException {
    for (long offset : offsets()) {
      Integer checksum = listed.get(offset);
      if (checksum != null) {
        setChecksum(offset, checksum);
      } else if (offset != firstSegmentOffset) {
        delete(offset);
      }
    }
  }

  /** Returns the checksum of the snapshot at an offset, or {@link SegmentSummary#UNKNOWN}. */
  public long checksumAt(long offset) {
    Integer checksum = checksums.get(offset);
    return checksum == null ? SegmentSummary.UNKNOWN : checksum;
  }

  private void add(long offset) {
    if (offsets.isEmpty()) {
      offsets = new TreeSet<>();
    }
    offsets.add(offset);
  }

  /**
   * Loads the latest snapshot within the log's range, and deletes snapshots that are out of range
   * or corrupt. The caller must then replay the log from {@link ProducerStates#endOffset()} to
   * {@code logEndOffset}.
   *
   * @param logStartOffset the inclusive lower bound of usable snapshots
   * @param logEndOffset the inclusive upper bound of usable snapshots
   * @param expirationMs producers that have been idle for this long are not loaded
   */
  public void reload(
      ProducerStates states, long logStartOffset, long logEndOffset, long nowMs, long expirationMs)
      throws IOException {
    for (long offset : offsets()) {
      if (offset > logEndOffset || offset < logStartOffset) {
        delete(offset);
      }
    }
    while (!offsets.isEmpty()) {
      long offset = offsets.last();
      try {
        states.load(read(offset), offset, nowMs, expirationMs);
        return;
      } catch (CorruptSnapshotException e) {
        LOG.warn(
            "Deleting corrupt producer snapshot {} ({}); the state is rebuilt from the log",
            file(offset),
            e.getMessage());
        delete(offset);
      }
    }
    states.reset(logStartOffset);
  }

  /**
   * Returns the state of the latest valid snapshot within a range, or else an empty state at its
   * start. Both ends are inclusive. No snapshot is deleted.
   */
  public ProducerStates latestWithin(long firstOffset, long lastOffset) throws IOException {
    ProducerStates states = new ProducerStates(firstOffset);
    for (long offset : offsets().reversed()) {
      try {
        if (firstOffset <= offset && offset <= lastOffset) {
          states.load(read(offset), offset, 0, Long.MAX_VALUE);
          break;
        }
      } catch (CorruptSnapshotException | NoSuchFileException _) {
        // An earlier snapshot only costs a longer replay.
      }
    }
    return states;
  }

  private List<ProducerSnapshotEntry> read(long offset)
      throws IOException, CorruptSnapshotException {
    byte[] content = Files.readAllBytes(file(offset));
    List<ProducerSnapshotEntry> entries = decode(content);
    int checksum = ByteBuffer.wrap(content).getInt(CRC_POSITION);
    if (checksums.getOrDefault(offset, checksum) != checksum) {
      throw new CorruptSnapshotException("it does not match the manifest");
    }
    return entries;
  }

  /** Deletes the snapshots after an offset to which the log was truncated. */
  public void deleteAfter(long offset) throws IOException {
    for (long newer : List.copyOf(offsets.tailSet(offset, false))) {
      delete(newer);
    }
  }

  /** Deletes the snapshots before an offset, which the log no longer covers. */
  void deleteBefore(long offset) throws IOException {
    for (long old : List.copyOf(offsets.headSet(offset, false))) {
      delete(old);
    }
  }

  /** Deletes all snapshots except the latest one and those at segment base offsets. */
  public void retain(Collection<Long> segmentBaseOffsets) throws IOException {
    Set<Long> retained = new HashSet<>(segmentBaseOffsets);
    for (long offset : offsets()) {
      if (!retained.contains(offset) && offset != offsets.last()) {
        delete(offset);
      }
    }
  }

  /** Deletes the snapshot at an offset, if there is one. */
  public void delete(long offset) throws IOException {
    Files.deleteIfExists(file(offset));
    if (!offsets.isEmpty()) {
      offsets.remove(offset);
    }
    if (!checksums.isEmpty()) {
      checksums.remove(offset);
    }
  }

  private Path file(long offset) {
    return directory.resolve(String.format(Locale.ROOT, "%020d", offset) + SUFFIX);
  }

  static ByteBuffer encode(Iterable<ProducerSnapshotEntry> entries) {
    int count = 0;
    for (var _ : entries) {
      count++;
    }
    ByteBuffer bytes =
        ByteBuffer.allocate(Math.addExact(HEADER_BYTES, Math.multiplyExact(count, ENTRY_BYTES)));
    bytes.putShort(VERSION).putInt(0).putInt(count);
    for (ProducerSnapshotEntry entry : entries) {
      bytes
          .putLong(entry.producerId())
          .putShort(entry.epoch())
          .putInt(entry.lastSequence())
          .putLong(entry.lastOffset())
          .putInt(entry.offsetDelta())
          .putLong(entry.timestampMs())
          .putInt(entry.coordinatorEpoch())
          .putLong(entry.openTransactionFirstOffset());
    }
    return bytes.flip().putInt(CRC_POSITION, crc(bytes.array()));
  }

  /** Verifies a file, and returns a view of it that decodes each entry when it is read. */
  public static List<ProducerSnapshotEntry> decode(byte[] file) throws CorruptSnapshotException {
    if (file.length < HEADER_BYTES) {
      throw new CorruptSnapshotException("only " + file.length + " bytes long");
    }
    ByteBuffer bytes = ByteBuffer.wrap(file);
    short version = bytes.getShort();
    if (version != VERSION) {
      throw new CorruptSnapshotException("version " + version + " is not known");
    }
    int storedCrc = bytes.getInt();
    if (storedCrc != crc(file)) {
      throw new CorruptSnapshotException("wrong checksum");
    }
    int count = bytes.getInt();
    if (count < 0 || (long) count * ENTRY_BYTES != bytes.remaining()) {
      throw new CorruptSnapshotException(count + " entries in " + bytes.remaining() + " bytes");
    }
    return new AbstractList<>() {
      @Override
      public ProducerSnapshotEntry get(int index) {
        ByteBuffer entry = bytes.slice(HEADER_BYTES + index * ENTRY_BYTES, ENTRY_BYTES);
        return new ProducerSnapshotEntry(
            entry.getLong(),
            entry.getShort(),
            entry.getInt(),
            entry.getLong(),
            entry.getInt(),
            entry.getLong(),
            entry.getInt(),
            entry.getLong());
      }

      @Override
      public int size() {
        return count;
      }
    };
  }

  private static int crc(byte[] file) {
    CRC32C crc = new CRC32C();
    crc.update(file, ENTRIES_POSITION, file.length - ENTRIES_POSITION);
    return (int) crc.getValue();
  }

  /** Thrown if a snapshot file is corrupt. */
  public static final class CorruptSnapshotException extends Exception {
    CorruptSnapshotException(String message) {
      super(message);
    }
  }
}
