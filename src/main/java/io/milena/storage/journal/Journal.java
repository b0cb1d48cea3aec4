package io.milena.storage.journal;

import io.milena.storage.manifest.LogManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The journal of a log directory. A log appends to its segment and to the journal, and is durable
 * once either is synced. The journal only saves syncs: while it is full or has failed, every log
 * syncs its own segment.
 *
 * <p><b>An entry applies only to a log whose manifest has the entry's journal ID.</b> A log only
 * grows while it has an ID. Before it removes records, it {@linkplain #syncSegments syncs} the
 * others and gives up the ID, and a new copy of a log has none. A replay therefore never restores
 * what was truncated or deleted.
 *
 * <p>This class is thread-safe.
 */
public final class Journal {

  /** The name of the journal's directory in a log directory. */
  public static final String NAME = "journal";

  private static final SecureRandom RANDOM = new SecureRandom();

  private record Started(GroupCommit groups, JournalFiles files, JournalLimits limits) {}

  private final Path directory;
  private final JournalRecovery recovery;
  private final DirtySegments dirty = new DirtySegments();
  private volatile @Nullable Started started;

  /** Creates the journal of a log directory, without any I/O. It takes no entries yet. */
  public Journal(Path logDirectory) {
    this.directory = logDirectory.resolve(NAME);
    this.recovery = new JournalRecovery(logDirectory);
  }

  /** Returns a positive journal ID that no log has had. It has 63 bits and 19 digits. */
  public static long newId() {
    return RANDOM.nextLong() >>> 2 | 1L << 62;
  }

  /** Returns whether the segments of a log that is not open may be incomplete before a replay. */
  public static boolean mayHaveRecordsOf(Path log, LogManifest manifest) {
    return manifest.journalId() != LogManifest.NO_JOURNAL_ID
        && Files.exists(log.resolveSibling(NAME));
  }

  /**
   * Lets logs use the journal, which creates its first file when one does. Call it at most once.
   *
   * @param diskBytes the size of the disk, or 0 if it is unknown
   * @param hasRoomFor whether the disk can spare a number of bytes
   */
  public void start(JournalThreads threads, long diskBytes, LongPredicate hasRoomFor) {
    JournalLimits limits = JournalLimits.ofDisk(diskBytes);
    JournalFiles files = new JournalFiles(directory, limits.fileBytes());
    GroupCommit groups =
        new GroupCommit(
            limits, files, dirty, recovery, () -> hasRoomFor.test(limits.fileBytes()), threads);
    started = new Started(groups, files, limits);
    recovery.replayAhead(threads);
  }

  public boolean isStarted() {
    return started != null;
  }

  /**
   * Returns whether a log may take a journal ID, because the journal is on disk. Otherwise this
   * begins to create it. Does not block.
   */
  public boolean prepare() {
    Started running = started;
    return running != null && running.groups().prepare();
  }

  /**
   * Returns a writer for a log, or null if the journal has not been started.
   *
   * @param log the directory of the log
   */
  public @Nullable JournalWriter writer(long journalId, Path log, LogSyncs syncs) {
    Started running = started;
    return running == null
        ? null
        : new JournalWriter(
            running.groups(), running.limits().directBytes(), journalId, log, syncs);
  }

  /** Syncs the segments of a log that have batches which are durable only in the journal. */
  public void syncSegments(Path log) throws IOException {
    for (DirtySegments.SegmentFile segment : dirty.of(log)) {
      segment.sync();
    }
  }

  /**
   * Makes the segments of a log that is not open complete and durable. This must precede any other
   * use of its files. After a crash, it replays the journal of the previous process.
   *
   * @param log the directory of the log, which need not exist
   */
  public Replayed restore(Path log) throws IOException {
    releaseSegments(log);
    return recovery.replay(log);
  }

  /** Ends the journal's work for the logs that this process has had in a directory. */
  private void releaseSegments(Path log) throws IOException {
    List<DirtySegments.SegmentFile> segments = dirty.of(log);
    boolean isNeeded = !segments.isEmpty() && !Files.notExists(log);
    if (isNeeded) {
      syncSegments(log);
    }
    for (DirtySegments.SegmentFile segment : segments) {
      segment.syncs().onReplaced();
      if (isNeeded) {
        segment.syncs().check();
      }
      dirty.remove(segment);
    }
  }

  /** Closes and deletes the journal, because all logs of the directory have been closed. */
  public void delete() throws IOException {
    boolean isRecovered = recovery.deleteJournal();
    close();
    if (isRecovered) {
      JournalFiles.delete(directory);
    }
  }

  /** Stops writing, and leaves the files as a crash would. */
  public void close() throws IOException {
    recovery.close();
    Started running = started;
    if (running != null) {
      running.groups().end();
      running.files().close();
    }
  }
}
