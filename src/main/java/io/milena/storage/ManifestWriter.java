package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the {@link LogManifest} of a log, following two rules:
 *
 * <ul>
 *   <li>Bytes are added to the manifest only after they have been flushed. The flush does that, so
 *       appends do not wait for it.
 *   <li>Bytes are durably removed from the manifest before they are deleted or replaced.
 * </ul>
 *
 * <p>This class is confined to the log's owner thread, except for {@link Update#write}.
 */
final class ManifestWriter {

  private final LogState log;

  /** Null until it is needed, because most logs on a node with thousands of them are idle. */
  private @Nullable Uuid topicId;

  /** The content of the file, or null if there is none. */
  private volatile @Nullable LogManifest stored;

  /** The content of {@link LogManifest#RECENT_EPOCHS}, or null if there is no such file. */
  private @Nullable LeaderEpochHistory recentEpochs;

  /** The identity of the active segment in that file. */
  private long recentIdentity;

  /** Whether the next flush must update the manifest. */
  private volatile boolean isBehind;

  /** Guarded by this. Only an update with the latest number may replace the file. */
  private int latestUpdate;

  /** Guarded by this. See {@link #release}. */
  private boolean isReleased;

  ManifestWriter(LogState log, @Nullable LogManifest stored) {
    this.log = log;
    this.stored = stored;
    this.isBehind = stored == null;
  }

  /** A new manifest that has not been written yet. */
  final class Update {

    private final Path directory = log.directory;
    private final LogManifest manifest;
    private final int number;

    private Update(LogManifest manifest) {
      this.manifest = manifest;
      this.number = cancelUpdates();
    }

    /**
     * Replaces the file, unless the log has changed in the meantime or the disk is full. The
     * segments and their directory must have been synced. After a power failure, the log may still
     * have the previous manifest, which describes less. Any thread may call this.
     */
    void write() throws IOException {
      try {
        replaceFile();
      } catch (IOException e) {
        if (!LogFailedException.isShortage(e) && isLatest()) {
          throw e;
        }
      }
    }

    private boolean isLatest() {
      synchronized (ManifestWriter.this) {
        return number == latestUpdate;
      }
    }

    private void replaceFile() throws IOException {
      Path temporary = directory.resolve("manifest-" + number + AtomicFileWriter.TEMPORARY_SUFFIX);
      try {
        try (FileChannel channel = createIfLatest(temporary)) {
          if (channel == null) {
            return;
          }
          overwrite(channel, manifest);
          channel.force(true);
        }
        synchronized (ManifestWriter.this) {
          if (isLatest()) {
            Path file = directory.resolve(LogManifest.NAME);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            stored = manifest;
            isBehind = false;
            return;
          }
        }
      } catch (IOException e) {
        deleteUnlessReleased(temporary);
        throw e;
      }
      deleteUnlessReleased(temporary);
    }

    private @Nullable FileChannel createIfLatest(Path temporary) throws IOException {
      synchronized (ManifestWriter.this) {
        return isLatest() ? open(temporary) : null;
      }
    }

    private void deleteUnlessReleased(Path temporary) throws IOException {
      synchronized (ManifestWriter.this) {
        if (!isReleased) {
          Files.deleteIfExists(temporary);
        }
      }
    }
  }

  /**
   * Avoids truncating the file first, which makes ext4 start to write it back when it is closed.
   */
  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  private static void overwrite(FileChannel channel, LogManifest content) throws IOException {
    LogFiles.writeFully(channel, ByteBuffer.wrap(content.encode()));
    channel.truncate(channel.position());
  }

  /**
   * Prevents running flushes from creating, replacing or deleting any file. The log may be opened
   * again at once, and its new writer uses the same names. Opening removes any temporary file.
   */
  synchronized void release() {
    cancelUpdates();
    isReleased = true;
  }

  /** Prevents running flushes from replacing the file, and returns the next update's number. */
  private synchronized int cancelUpdates() {
    return ++latestUpdate;
  }

  /** Makes the next flush update the manifest, because a segment has a new summary. */
  synchronized void onNewSummary() {
    cancelUpdates();
    isBehind = true;
  }

  /** Leaves the next update to the caller, which is closing the log. */
  synchronized void skipInFlushes() {
    cancelUpdates();
    isBehind = false;
  }

  boolean isBehind() {
    return isBehind;
  }

  /**
   * Returns the update that follows a flush of every segment with an unflushed summary, or null if
   * the manifest would not change.
   */
  @Nullable Update afterFlush() throws IOException {
    LogManifest manifest =
        describe(summaries(0, log.segments.count(), Segment::summary), log.compaction);
    isBehind = !manifest.equals(stored);
    return isBehind ? new Update(manifest) : null;
  }

  /** Durably stores the current state of the log. */
  void store() throws IOException {
    storeOrDelete(flushed(0, log.segments.count()));
  }

  /** Durably stores a compaction state. Unlike the other methods, this fails on a full disk. */
  void store(CompactionState compaction) throws IOException {
    store(describe(flushed(0, log.segments.count()), compaction));
  }

  private void store(LogManifest manifest) throws IOException {
    Update update = new Update(manifest);
    AtomicFileWriter.syncDirectory(log.directory); // The listed files must exist after a crash.
    update.replaceFile();
    isBehind = true; // Segments may be waiting for their flush.
    AtomicFileWriter.syncDirectory(log.directory);
  }

  /** Must be called before retention deletes the given number of segments. */
  void beforeDeleting(int count) throws IOException {
    storeOrDelete(flushed(count, log.segments.count()));
  }

  /** Must be called before all segments are deleted. */
  void beforeDeletingAll() throws IOException {
    cancelUpdates();
    deleteRecentEpochs();
    if (exists()) {
      storeOrDelete(List.of());
    }
  }

  /**
   * Must be called before a segment is truncated, and later segments are deleted. This syncs
   * nothing if the manifest does not describe the affected bytes, as in a leader change.
   *
   * @param position the number of bytes of the segment that remain unchanged
   */
  void beforeTruncating(int index, int position) throws IOException {
    cancelUpdates();
    if (recentEpochs != null) {
      writeRecent(recentEpochs, SegmentSummary.UNKNOWN); // The identifying batch may be removed.
    }
    LogManifest manifest = stored;
    if (manifest == null || manifest.segments().isEmpty()) {
      return;
    }
    SegmentSummary last = manifest.segments().getLast();
    long baseOffset = log.segments.get(index).baseOffset();
    if (last.baseOffset() > baseOffset
        || (last.baseOffset() == baseOffset && last.sizeBytes() > position)) {
      List<SegmentSummary> summaries = flushed(0, index);
      if (areFlushed(index)) {
        summaries.add(SegmentSummary.empty(baseOffset));
      }
      storeOrDelete(summaries);
    }
  }

  /**
   * Commits the replacement of a range of segments (end exclusive) by a compacted one. Must be
   * called after the new files are on disk, and before the old ones are deleted.
   */
  void beforeReplacing(int from, int to, SegmentSummary compacted) throws IOException {
    List<SegmentSummary> summaries = flushed(0, from);
    if (areFlushed(from)) {
      summaries.add(compacted);
      summaries.addAll(flushed(to, log.segments.count()));
    }
    storeOrDelete(summaries);
  }

  boolean exists() {
    return stored != null;
  }

  /** Retention and truncation must work on a full disk, and a log without a manifest is scanned. */
  private void storeOrDelete(List<SegmentSummary> summaries) throws IOException {
    try {
      store(describe(summaries, log.compaction));
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) {
        throw e;
      }
      Files.deleteIfExists(log.directory.resolve(LogManifest.NAME));
      deleteRecentEpochs();
      stored = null;
      isBehind = true;
      AtomicFileWriter.syncDirectory(log.directory);
    }
  }

  private LogManifest describe(List<SegmentSummary> summaries, CompactionState compaction)
      throws IOException {
    long endOffset = summaries.isEmpty() ? 0 : summaries.getLast().nextOffset();
    return new LogManifest(
        topicId(),
        log.partition.partition(),
        summaries.isEmpty() ? 0 : log.logStartOffset,
        log.firstLostOffset,
        compaction,
        log.epochs.truncatedToEnd(endOffset),
        log.snapshots.checksumsUpTo(endOffset),
        summaries);
  }

  /** Returns what is on disk of a range of segments, up to the first that is not all flushed. */
  private List<SegmentSummary> flushed(int from, int to) {
    return summaries(from, to, Segment::flushedSummary);
  }

  private List<SegmentSummary> summaries(
      int from, int to, Function<Segment, @Nullable SegmentSummary> source) {
    List<SegmentSummary> summaries = new ArrayList<>();
    for (int i = from; i < to; i++) {
      Segment segment = log.segments.get(i);
      SegmentSummary summary = source.apply(segment);
      summaries.add(summary == null ? SegmentSummary.empty(segment.baseOffset()) : summary);
      if (summary == null || !summary.equals(segment.summary())) {
        break;
      }
    }
    return summaries;
  }

  /** Returns whether the first segments, which must be sealed, are completely flushed. */
  private boolean areFlushed(int count) {
    return IntStream.range(0, count).noneMatch(i -> log.segments.get(i).hasUnflushedSummary());
  }

  private Uuid topicId() throws IOException {
    Uuid known = topicId;
    if (known == null) {
      known = PartitionMetadataFile.read(log.directory).orElse(Uuid.ZERO_UUID);
      topicId = known;
    }
    return known;
  }

  /** Must be called before and after batches are appended, with the history that includes them. */
  void onAppend(LeaderEpochHistory epochs) throws IOException {
    writeRecent(epochs, log.segments.active().identity().crc());
  }

  private void writeRecent(LeaderEpochHistory epochs, long identity) throws IOException {
    if (epochs.equals(recentEpochs) && identity == recentIdentity) {
      return;
    }
    Path file = log.directory.resolve(LogManifest.RECENT_EPOCHS);
    try (FileChannel channel = open(file)) {
      overwrite(
          channel,
          LogManifest.ofEpochs(
              topicId(),
              log.partition.partition(),
              epochs,
              SegmentSummary.identifying(log.segments.active().baseOffset(), identity)));
    } catch (IOException e) {
      Files.deleteIfExists(file);
      if (!LogFailedException.isShortage(e)) {
        throw e;
      }
    }
    recentEpochs = epochs;
    recentIdentity = identity;
  }

  /** Deletes the recent epochs, until the next append. A closed log has them in its manifest. */
  void deleteRecentEpochs() throws IOException {
    if (recentEpochs != null) {
      Files.deleteIfExists(log.directory.resolve(LogManifest.RECENT_EPOCHS));
      recentEpochs = null;
    }
  }
}
