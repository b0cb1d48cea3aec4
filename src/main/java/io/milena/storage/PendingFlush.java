package io.milena.storage;

import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A flush that is prepared on the owner thread, run on any thread, and then completed on the owner
 * thread. {@link #isEmpty()} returns true if there is nothing to flush.
 */
public final class PendingFlush {
  final @Nullable Segment unsealed;
  final int truncationsBefore;
  final int directoryChanges;
  final long activeBaseOffset;

  private final boolean forceDirectory;
  final LogState log;
  private final List<Segment> flushed;
  private final List<Path> snapshots;

  private volatile long offset;

  PendingFlush(LogState log, List<Segment> flushed, List<Path> snapshots, long offset) {
    this.log = log;
    this.flushed = flushed;
    this.snapshots = snapshots;
    this.unsealed = flushed.contains(log.segments.active()) ? log.segments.active() : null;
    this.activeBaseOffset = log.segments.active().baseOffset();
    this.offset = offset;
    this.truncationsBefore = log.truncations;
    this.directoryChanges = log.directoryChanges;
    this.forceDirectory = log.directoryChangesForced != log.directoryChanges;
  }

  public boolean isEmpty() {
    return flushed.isEmpty();
  }

  /** Returns the offset below which all records are durable once this flush completes. */
  public long offset() {
    return offset;
  }

  /** Syncs the files, blocking until the disk is done. May be called from any thread. */
  public void run() {
    includeLaterAppends();
    try {
      log.syncs.run(this::sync);
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "flushing", e);
    }
  }

  private void sync() throws IOException {
    log.manifest.sync();
    for (Segment segment : flushed) {
      segment.flush();
    }
    for (Path snapshot : snapshots) {
      LogFiles.force(snapshot);
    }
    if (forceDirectory) {
      log.forceDirectory();
    }
  }

  /**
   * Extends the flush to the records that were appended while it waited for its turn. Syncing the
   * active segment covers them anyway, because a view is published only after its records are
   * written. A new segment needs other files to be synced, so it must wait for the next flush. A
   * truncation voids the whole flush when it is completed.
   */
  private void includeLaterAppends() {
    PublishedView now = log.view;
    Segment active = now.segments()[now.segments().length - 1];
    if (active.equals(unsealed)) {
      offset = now.logEndOffset();
    }
  }
}
