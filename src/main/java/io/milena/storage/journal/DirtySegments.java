package io.milena.storage.journal;

import static java.util.Objects.requireNonNull;

import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The segments whose newest batches are durable only in the journal, ordered by the first group
 * that each of them needs. The entries of the journal bound their number. This class is
 * thread-safe.
 */
final class DirtySegments {

  /**
   * A segment of a log.
   *
   * @param log the directory of the log
   */
  record SegmentFile(Path log, long baseOffset, LogSyncs syncs) {

    /** A file that no longer exists was deleted, or was synced before it was renamed. */
    void sync() throws IOException {
      Path path = LogFiles.file(log, baseOffset, LogFiles.LOG);
      syncs.runUnlessReplaced(() -> {
        try {
          LogFiles.force(path);
        } catch (IOException e) {
          throw ForceFailedException.of(path, e);
        }
      });
    }
  }

  /** A sync that has begun, which covers the entries of a segment from a group on. */
  record Sync(SegmentFile segment, long firstSequence) {}

  /** The entries of a segment since its last sync began. */
  private static final class Waiting {
    final long firstSequence;
    long sizeBytes;

    Waiting(long firstSequence) {
      this.firstSequence = firstSequence;
    }
  }

  private final LinkedHashMap<SegmentFile, Waiting> waiting = new LinkedHashMap<>();

  /** The waiting segments that have enough bytes for a sync. */
  private final LinkedHashSet<SegmentFile> large = new LinkedHashSet<>();

  /** The syncs that are running or have failed. */
  private final List<Sync> begun = new ArrayList<>();

  private final List<Sync> postponed = new ArrayList<>();

  /**
   * Records an entry whose batches have been written to their segment.
   *
   * @param syncBytes the unsynced bytes from which the segment is due, however empty the journal is
   */
  synchronized void add(SegmentFile segment, long sequence, int sizeBytes, int syncBytes) {
    Waiting entries = waiting.computeIfAbsent(segment, _ -> new Waiting(sequence));
    entries.sizeBytes += sizeBytes;
    if (entries.sizeBytes >= syncBytes) {
      large.add(segment);
    }
  }

  /**
   * Begins the sync of the oldest segment if it needs a group up to this one, or else of one that
   * has enough bytes. Returns null if there is neither.
   */
  synchronized @Nullable Sync begin(long upToSequence) {
    SegmentFile next;
    if (firstWaitingSequence() <= upToSequence) {
      next = waiting.firstEntry().getKey();
    } else if (!large.isEmpty()) {
      next = large.getFirst();
    } else {
      return null;
    }
    large.remove(next);
    begun.add(new Sync(next, requireNonNull(waiting.remove(next)).firstSequence));
    return begun.getLast();
  }

  private long firstWaitingSequence() {
    return waiting.isEmpty() ? Long.MAX_VALUE : waiting.firstEntry().getValue().firstSequence;
  }

  synchronized void onSynced(Sync sync) {
    begun.remove(sync);
  }

  /** Records a sync whose file could not be opened. */
  synchronized void postpone(Sync sync) {
    postponed.add(sync);
  }

  /** Returns the postponed syncs, which count as running again. */
  synchronized List<Sync> takePostponed() {
    List<Sync> taken = List.copyOf(postponed);
    postponed.clear();
    return taken;
  }

  /** Returns the first group that a segment needs, or {@code Long.MAX_VALUE} if there is none. */
  synchronized long firstNeededSequence() {
    long first = firstWaitingSequence();
    for (Sync sync : begun) {
      first = Math.min(first, sync.firstSequence());
    }
    return first;
  }

  /** Forgets a segment that has been synced or deleted, and that no log writes to. */
  synchronized void remove(SegmentFile segment) {
    waiting.remove(segment);
    large.remove(segment);
    begun.removeIf(sync -> sync.segment().equals(segment));
  }

  /** Returns the segments of one log. */
  synchronized List<SegmentFile> of(Path log) {
    if (begun.isEmpty() && waiting.isEmpty()) {
      return List.of(); // A starting node calls this for each log.
    }
    return Stream.concat(begun.stream().map(Sync::segment), waiting.keySet().stream())
        .filter(segment -> segment.log().equals(log))
        .toList();
  }
}
