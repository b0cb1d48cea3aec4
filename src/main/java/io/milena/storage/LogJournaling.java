package io.milena.storage;

import io.milena.storage.batch.LogConfig;
import io.milena.storage.journal.Journal;
import io.milena.storage.journal.JournalEntry;
import io.milena.storage.journal.JournalWriter;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.JournalIdChanged;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a log may use the {@link Journal} of its directory. The journal has only batches, so
 * everything else that they depend on must be durable first: the manifest with their leader epoch
 * and the journal ID, and the name of their segment. A flush of the log's own files does that.
 */
final class LogJournaling {

  private LogJournaling() {}

  /** Offers the journal the batches that end the active segment, before the log end moves. */
  static void onAppended(LogState log, ByteBuffer batches, long nextOffset) {
    JournalWriter writer = writer(log);
    if (writer == null) {
      return;
    }
    if (!isFsync(log)
        || !log.manifest.isDurable()
        || log.directoryChangesForced != log.directoryChanges) {
      writer.skip();
      return;
    }
    Segment active = log.segments.active();
    int sizeBytes = batches.remaining();
    writer.append(
        new JournalEntry(
            writer.journalId(),
            active.baseOffset(),
            active.sizeBytes() - sizeBytes,
            sizeBytes,
            log.logEndOffset,
            nextOffset,
            log.recoveryPoint),
        batches);
  }

  /** Returns the writer for the log's journal ID, or null if it has none. */
  static @Nullable JournalWriter writer(LogState log) {
    long journalId = log.manifest.state().journalId();
    JournalWriter writer = log.journalWriter;
    if (writer == null || writer.journalId() != journalId) {
      writer =
          log.journal == null || journalId == LogManifest.NO_JOURNAL_ID
              ? null
              : log.journal.writer(journalId, log.directory, log.syncs);
      log.journalWriter = writer;
    }
    return writer;
  }

  /** Returns the event that gives a log a journal ID, if it is being written and needs one. */
  static List<ManifestEvent> joining(LogState log) {
    boolean joins =
        log.journal != null
            && isFsync(log)
            && !hasId(log)
            && log.logEndOffset > log.reloadedOffset
            && log.journal.prepare();
    return joins ? List.of(new JournalIdChanged(Journal.newId())) : List.of();
  }

  /** Returns the event that removes the journal ID. All segments must have been synced. */
  static List<ManifestEvent> leaving(LogState log) {
    return hasId(log) ? List.of(new JournalIdChanged(LogManifest.NO_JOURNAL_ID)) : List.of();
  }

  /** Makes the log independent of the journal. This must precede the loss of its journal ID. */
  static void syncSegments(LogState log) throws IOException {
    if (log.journal != null && hasId(log)) {
      log.journal.syncSegments(log.directory);
    }
  }

  static boolean hasId(LogState log) {
    return log.manifest.state().journalId() != LogManifest.NO_JOURNAL_ID;
  }

  private static boolean isFsync(LogState log) {
    return log.config.durability() == LogConfig.Durability.FSYNC;
  }
}
