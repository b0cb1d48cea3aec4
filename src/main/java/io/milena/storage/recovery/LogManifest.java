package io.milena.storage.recovery;

import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.SegmentSummary.Entries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The checksummed description of the files of a log. It describes only what is on disk, and is
 * changed before a file is deleted or shortened. A difference between the manifest and the files is
 * therefore never the result of a crash.
 *
 * <p>The file consists of a version, the components in their order with a count before each
 * collection, the epoch regressions, and a CRC-32C. Its name ends in {@code .tmp} so that release
 * 0.2.0, which does not maintain it, deletes it when it opens the log after a rollback.
 *
 * @param topicId the topic ID, or {@link Uuid#ZERO_UUID} if the log has none
 * @param partition the number of the partition, which no other file of the log contains
 * @param logStartOffset the offset from which the leader epochs are known
 * @param firstLostOffset the start of a loss that has been neither repaired nor accepted, or {@link
 *     #NO_LOSS}
 * @param epochs the leader epochs below {@link #endOffset}
 * @param snapshots the checksums of the producer snapshots, by offset
 * @param segments the first segments of the log. The last of them may have grown since.
 */
public record LogManifest(
    Uuid topicId,
    int partition,
    long logStartOffset,
    long firstLostOffset,
    CompactionState compaction,
    LeaderEpochHistory epochs,
    Map<Long, Integer> snapshots,
    List<SegmentSummary> segments) {

  /** The name of the manifest's file. */
  public static final String NAME = "manifest.tmp";

  /**
   * The name of a file in the same format that has only the leader epochs and the identities of the
   * log and of its active segment. It is overwritten, without a sync, whenever an append changes
   * them, and deleted when the log is closed. It protects the batches that the manifest does not
   * describe yet.
   */
  public static final String RECENT_EPOCHS = "recent-epochs.tmp";

  /** The first lost offset of a log that has lost nothing. */
  public static final long NO_LOSS = Long.MAX_VALUE;

  /** Version 1 has added {@link SegmentSummary#firstBatchCrc}. */
  private static final short VERSION = 1;

  private static final int FIXED_BYTES = 90;
  private static final int PAIR_BYTES = Long.BYTES + Integer.BYTES;
  private static final int SEGMENT_BYTES = 68;

  public LogManifest {
    snapshots = Map.copyOf(snapshots);
    segments = List.copyOf(segments);
  }

  /** Returns the content of the file {@link #RECENT_EPOCHS}. */
  public static LogManifest ofEpochs(
      Uuid topicId, int partition, LeaderEpochHistory epochs, SegmentSummary active) {
    return new LogManifest(
        topicId, partition, 0, NO_LOSS, CompactionState.NONE, epochs, Map.of(), List.of(active));
  }

  /** Returns the exclusive end of the offsets that this manifest describes. */
  public long endOffset() {
    return segments.isEmpty() ? 0 : segments.getLast().nextOffset();
  }

  /** Returns the start of the first leader epoch, or {@code Long.MAX_VALUE} if there is none. */
  public long firstEpochOffset() {
    return epochs.entries().isEmpty() ? Long.MAX_VALUE : epochs.entries().getFirst().startOffset();
  }

  /** Reads a file. Returns null if it is missing, corrupt, or written by a later release. */
  public static @Nullable LogManifest read(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(file));
    int end = in.limit() - Integer.BYTES;
    if (in.limit() < FIXED_BYTES || in.getInt(end) != crc(in, end)) {
      return null;
    }
    short version = in.getShort();
    if (version > VERSION) {
      return null;
    }
    Uuid topicId = new Uuid(in.getLong(), in.getLong());
    int partition = in.getInt();
    long logStartOffset = in.getLong();
    long firstLostOffset = in.getLong();
    CompactionState compaction =
        new CompactionState(
            in.getLong(), in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.getInt());
    List<LeaderEpochHistory.Entry> epochs = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      epochs.add(new LeaderEpochHistory.Entry(in.getInt(), in.getLong()));
    }
    Map<Long, Integer> snapshots = new TreeMap<>();
    for (int left = in.getInt(); left > 0; left--) {
      snapshots.put(in.getLong(), in.getInt());
    }
    List<SegmentSummary> segments = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      segments.add(
          new SegmentSummary(
              in.getLong(),
              in.getLong(),
              in.getInt(),
              in.getLong(),
              version == 0 ? SegmentSummary.UNKNOWN : in.getLong(),
              in.getLong(),
              new Entries(in.getInt(), in.getInt()),
              new Entries(in.getInt(), in.getInt()),
              new Entries(in.getInt(), in.getInt())));
    }
    List<LeaderEpochHistory.Entry> regressions = new ArrayList<>();
    while (in.position() < end) {
      regressions.add(new LeaderEpochHistory.Entry(in.getInt(), in.getLong()));
    }
    return new LogManifest(
        topicId,
        partition,
        logStartOffset,
        firstLostOffset,
        compaction,
        new LeaderEpochHistory(epochs, regressions),
        snapshots,
        segments);
  }

  /** Returns the content of the file. */
  public byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(
            FIXED_BYTES
                + PAIR_BYTES
                    * (epochs.entries().size() + epochs.regressions().size() + snapshots.size())
                + SEGMENT_BYTES * segments.size());
    out.putShort(VERSION)
        .putLong(topicId.getMostSignificantBits())
        .putLong(topicId.getLeastSignificantBits())
        .putInt(partition)
        .putLong(logStartOffset)
        .putLong(firstLostOffset)
        .putLong(compaction.cleanOffset())
        .putLong(compaction.compactedOffset())
        .putLong(compaction.purgedOffset())
        .putInt(compaction.purgeCount())
        .putInt(compaction.sourceEpoch())
        .putInt(compaction.sourcePurgeCount());
    out.putInt(epochs.entries().size());
    epochs.entries().forEach(entry -> out.putInt(entry.epoch()).putLong(entry.startOffset()));
    out.putInt(snapshots.size());
    new TreeMap<>(snapshots).forEach((offset, checksum) -> out.putLong(offset).putInt(checksum));
    out.putInt(segments.size());
    for (SegmentSummary segment : segments) {
      out.putLong(segment.baseOffset())
          .putLong(segment.nextOffset())
          .putInt(segment.sizeBytes())
          .putLong(segment.headerChecksum())
          .putLong(segment.firstBatchCrc())
          .putLong(segment.maxTimestampMs());
      for (Entries index : List.of(segment.offsets(), segment.times(), segment.aborted())) {
        out.putInt(index.count()).putInt(index.checksum());
      }
    }
    epochs.regressions().forEach(entry -> out.putInt(entry.epoch()).putLong(entry.startOffset()));
    return out.putInt(crc(out, out.position())).array();
  }

  private static int crc(ByteBuffer bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, length));
    return (int) crc.getValue();
  }
}
