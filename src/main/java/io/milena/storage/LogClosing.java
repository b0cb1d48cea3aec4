package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/** Ends the use of a log's files, and either completes or deletes them. */
final class LogClosing {

  private LogClosing() {}

  /** See {@link PartitionLog#close}. */
  static void close(PartitionLog owner, LogState log) {
    try {
      Segment active = log.segments.active();
      if (active.sizeBytes() > 0) {
        active.beforeClosing();
      }
      log.journal = null;
      log.hasNewSummary = false; // The segments are listed below, after their indexes are written.
      owner.flush(log.logEndOffset);
      if (log.truncations > 0) {
        // A truncation may leave no record to flush, but a power failure must not undo it after a
        // clean shutdown. Recovery would take the restored batches for corruption.
        log.flushActive();
      }
      boolean hasData = log.logEndOffset > 0 || log.manifest.number() > 1;
      if (hasData) {
        log.flushSummaries();
      }
      log.takeSnapshot(true);
      log.snapshots.retain(log.segments.baseOffsets());
      owner.deleteExpiredFiles(Long.MAX_VALUE);
      for (Segment segment : log.segments.array()) {
        segment.close();
      }
      if (hasData) {
        List<ManifestEvent> events = new ArrayList<>(LogJournaling.leaving(log));
        events.addAll(log.unlistedSegments(log.manifest.state(), Long.MAX_VALUE));
        log.operation(
                "closing it",
                () ->
                    LogState.unlessShortage(
                        () -> log.manifest.persist(ManifestWrite.required(events))))
            .run();
        log.manifest.close();
      }
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "closing it", e);
    }
  }

  /** See {@link PartitionLog#renameForDeletion}. */
  static void rename(LogState log) {
    String name = LogFiles.deletedName(log.partition);
    Path target = log.directory.resolveSibling(name);
    try {
      Files.move(log.directory, target, StandardCopyOption.ATOMIC_MOVE);
      log.directory = target;
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "renaming it to " + name, e);
    }
  }

  static void forceParent(LogState log) {
    try {
      AtomicFileWriter.syncDirectory(log.directory.toAbsolutePath().getParent());
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "syncing its parent directory", e);
    }
  }

  /** See {@link PartitionLog#delete}. */
  static void delete(LogState log) {
    try {
      log.segments.closeQuietly();
      LogFiles.deleteRecursively(log.directory);
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "deleting it", e);
    }
  }
}
