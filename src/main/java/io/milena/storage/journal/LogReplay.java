package io.milena.storage.journal;

import io.milena.common.files.PageCache;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes the entries of one log to its segments, and syncs them. Bytes that are readable are
 * written too, because a failed sync may have left them in the page cache only. A replay can be
 * repeated.
 */
final class LogReplay implements Closeable {

  /**
   * @param hasCorruptEntry whether the journal has lost batches of the log
   */
  record Result(Replayed replayed, boolean hasCorruptEntry) {}

  private final Path log;
  private final LogManifest manifest;
  private final Map<Long, FileChannel> segments = new LinkedHashMap<>();
  private @Nullable Path sourceFile;
  private @Nullable FileChannel source;
  private long flushedOffset;
  private boolean hasCorruptEntry;

  private LogReplay(Path log, LogManifest manifest) {
    this.log = log;
    this.manifest = manifest;
  }

  /** Replays the entries that have the journal ID of a log's manifest. */
  static Result run(Path log, LogManifest manifest, StoredJournal journal) throws IOException {
    try (LogReplay replay = new LogReplay(log, manifest)) {
      return replay.run(
          journal.entries().getOrDefault(manifest.journalId(), List.of()),
          journal.unknownSequence());
    }
  }

  private Result run(List<StoredJournal.Entry> entries, long unknownSequence) throws IOException {
    boolean isEndKnown = unknownSequence == 0;
    for (StoredJournal.Entry stored : entries) {
      JournalEntry entry = stored.item().entry();
      flushedOffset = Math.max(flushedOffset, entry.flushedOffset());
      if (!isEndKnown && stored.sequence() > unknownSequence) {
        isEndKnown = true; // The unknown entries end where this one begins.
        flushedOffset = Math.max(flushedOffset, entry.firstOffset());
      }
    }
    for (StoredJournal.Entry stored : entries) {
      apply(stored);
    }
    if (hasCorruptEntry || unknownSequence > 0) {
      markUnlistedAsDirty();
    }
    for (Map.Entry<Long, FileChannel> segment : segments.entrySet()) {
      try {
        segment.getValue().force(false);
      } catch (IOException e) {
        throw ForceFailedException.of(file(segment.getKey()), e);
      }
    }
    return new Result(new Replayed(flushedOffset, !isEndKnown), hasCorruptEntry);
  }

  private void apply(StoredJournal.Entry stored) throws IOException {
    JournalEntry entry = stored.item().entry();
    FileChannel segment = segment(entry.baseOffset());
    boolean followsFlushed = entry.firstOffset() <= flushedOffset;
    // After a gap, an entry has waited for a sync of the segment that has not completed.
    if (!followsFlushed && (segment == null || segment.size() < entry.position())) {
      return;
    }
    ByteBuffer batches = read(stored);
    if (batches == null && !stored.isSynced()) {
      return; // A torn write.
    }
    hasCorruptEntry |= batches == null;
    if (followsFlushed || batches == null) {
      flushedOffset = Math.max(flushedOffset, entry.nextOffset());
    }
    if (segment != null && batches != null) {
      for (long at = entry.position(); batches.hasRemaining(); ) {
        at += segment.write(batches, at);
      }
    }
  }

  /** Returns null if the segment is missing, or was sealed and synced. It may be compacted then. */
  private @Nullable FileChannel segment(long baseOffset) throws IOException {
    FileChannel segment = segments.get(baseOffset);
    if (segment == null && manifest.mayHaveGrown(baseOffset) && Files.exists(file(baseOffset))) {
      segment = FileChannel.open(file(baseOffset), StandardOpenOption.WRITE);
      segments.put(baseOffset, segment);
      // A log that is not being opened can be deleted, and another one can take its name.
      ManifestFile.Content now = ManifestFile.read(log);
      if (now == null || now.manifest().journalId() != manifest.journalId()) {
        throw new NoSuchFileException(log.toString());
      }
    }
    return segment;
  }

  private Path file(long baseOffset) {
    return LogFiles.file(log, baseOffset, LogFiles.LOG);
  }

  /** Returns the batches of an entry, or null if they are corrupt or unreadable. */
  private @Nullable ByteBuffer read(StoredJournal.Entry stored) throws IOException {
    Path file = stored.file();
    if (file == null) {
      return null;
    }
    StoredGroup.Item item = stored.item();
    try {
      if (source == null || !file.equals(sourceFile)) {
        closeSource();
        source = FileChannel.open(file, StandardOpenOption.READ);
        sourceFile = file;
      }
      ByteBuffer batches =
          SegmentReader.readFully(source, item.position(), item.entry().sizeBytes());
      return StoredGroup.crc(batches.duplicate()) == item.crc() ? batches : null;
    } catch (IOException e) {
      if (LogFailedException.isShortage(e)) {
        throw e;
      }
      return null;
    }
  }

  /** Makes the sync cover the batches that only the page cache still has. */
  private void markUnlistedAsDirty() throws IOException {
    for (String name : LogFiles.names(log).stream().sorted().toList()) {
      long baseOffset = LogFiles.offsetOf(name);
      if (baseOffset >= 0 && name.endsWith(LogFiles.LOG) && segment(baseOffset) != null) {
        PageCache.markDirty(file(baseOffset), 0);
      }
    }
  }

  private void closeSource() throws IOException {
    FileChannel open = source;
    source = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    closeSource();
    for (FileChannel segment : segments.values()) {
      segment.close();
    }
  }
}
