package io.milena.storage.journal;

import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal that a previous process has left. Each log is replayed separately, so a file that
 * hangs or fails delays no other log. This class is thread-safe.
 */
final class JournalRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);

  /** The replay of one log. It runs once, because the log may change as soon as it is open. */
  private static final class Once {
    private volatile LogReplay.@Nullable Result result;

    synchronized LogReplay.Result run(Path log, LogManifest manifest, StoredJournal journal)
        throws IOException {
      LogReplay.Result known = result;
      if (known == null) {
        known = LogReplay.run(log, manifest, journal);
        if (known.hasCorruptEntry()) {
          LOG.warn("The journal has corrupt batches of {}. Check the disk", log);
        }
        result = known;
      }
      return known;
    }

    boolean isComplete() {
      LogReplay.Result known = result;
      return known != null && !known.hasCorruptEntry() && !known.replayed().mayLackEnd();
    }
  }

  private final Path logDirectory;
  private final Path directory;
  private final Map<Long, Once> replays = new ConcurrentHashMap<>();

  /** Guarded by this, like the next two fields. */
  private boolean isRead;

  /** Whether the directory has never had a journal, or has lost all of it. */
  private boolean isMissing;

  /** Null if there is no journal of a previous process. */
  private @Nullable StoredJournal stored;

  private volatile boolean isClosed;

  JournalRecovery(Path logDirectory) {
    this.logDirectory = logDirectory;
    this.directory = logDirectory.resolve(Journal.NAME);
  }

  private synchronized boolean isMissing() {
    return isMissing;
  }

  private synchronized @Nullable StoredJournal journal() throws IOException {
    if (!isRead) {
      stored = StoredJournal.read(directory);
      isMissing = stored == null && JournalState.read(directory) == null;
      if (stored != null && stored.fault() != null) {
        LOG.error(
            "The journal in {} is corrupt: {}. A log that has lost records with it is repaired from"
                + " another replica, or reported. Check the disk",
            directory,
            stored.fault());
      }
      if (stored != null && !stored.entries().isEmpty()) {
        LOG.info("Replaying the journal in {} into {} logs", directory, stored.entries().size());
      }
    }
    isRead = true;
    return stored;
  }

  /** Replays the entries of a log, if there are any. */
  Replayed replay(Path log) throws IOException {
    StoredJournal journal = journal();
    if (journal == null) {
      return new Replayed(0, isMissing());
    }
    ManifestFile.Content content = ManifestFile.read(log);
    return content == null || !concerns(journal, content.manifest().journalId())
        ? Replayed.NOTHING
        : replayOf(content.manifest()).run(log, content.manifest(), journal).replayed();
  }

  private static boolean concerns(StoredJournal journal, long journalId) {
    return journalId != LogManifest.NO_JOURNAL_ID
        && (journal.unknownSequence() > 0 || journal.entries().containsKey(journalId));
  }

  private Once replayOf(LogManifest manifest) {
    return replays.computeIfAbsent(manifest.journalId(), _ -> new Once());
  }

  /**
   * Replays the logs that have not been opened, and deletes the journal.
   *
   * @return false if it must remain as the only evidence of what such a log has lost
   */
  boolean deleteJournal() throws IOException {
    StoredJournal journal = journal();
    if (journal == null) {
      return true;
    }
    boolean isReplayed =
        journal.unknownSequence() == 0
            && journal.entries().keySet().stream()
                .allMatch(id -> replays.containsKey(id) && replays.get(id).isComplete());
    if (!isReplayed && !replayRemaining(journal)) {
      return false;
    }
    synchronized (this) {
      if (stored != null && !isClosed) {
        JournalFiles.delete(directory);
        stored = null;
      }
      return stored == null;
    }
  }

  /** A log that has been opened has recorded its loss, and given up its journal ID. */
  private boolean replayRemaining(StoredJournal journal) throws IOException {
    boolean isComplete = true;
    for (Path log : logs()) {
      isComplete &= replayUnopened(log, journal);
    }
    return isComplete;
  }

  private List<Path> logs() throws IOException {
    return LogFiles.names(logDirectory).stream()
        .filter(name -> LogFiles.partitionOf(name) != null)
        .sorted()
        .map(logDirectory::resolve)
        .toList();
  }

  /** Returns whether the log no longer needs the journal. */
  private boolean replayUnopened(Path log, StoredJournal journal) throws IOException {
    if (isClosed) {
      return false;
    }
    ManifestFile.Content content = Files.isDirectory(log) ? ManifestFile.read(log) : null;
    if (content == null || !concerns(journal, content.manifest().journalId())) {
      return true;
    }
    Once replay = replayOf(content.manifest());
    var _ = replay.run(log, content.manifest(), journal);
    return replay.isComplete();
  }

  /**
   * Begins to replay the logs before they are opened. Each replay waits for a sync, and the few
   * threads that open logs would wait for them one after the other.
   */
  void replayAhead(JournalThreads threads) {
    threads.inBackground(() -> {
      try {
        StoredJournal journal = journal();
        if (journal != null) {
          Queue<Path> left = new ConcurrentLinkedQueue<>(logs());
          for (int i = Math.min(JournalSpace.SYNCS_MAX, left.size()); i > 0; i--) {
            threads.inBackground(() -> replayAll(left, journal));
          }
        }
      } catch (IOException e) {
        LOG.debug("Failed to read {}; opening a log will report that", directory, e);
      }
    });
  }

  private void replayAll(Queue<Path> logs, StoredJournal journal) {
    for (Path log = logs.poll(); log != null; log = logs.poll()) {
      try {
        var _ = replayUnopened(log, journal);
      } catch (IOException e) {
        LOG.debug("Failed to replay {}; opening it will try again", log, e);
      }
    }
  }

  /** Changes no more files, because another process may use the directory next. */
  synchronized void close() {
    isClosed = true;
  }
}
